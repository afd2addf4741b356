/**
 * The names of all nodes, as every `init` lists them.
 *
 * In a simulation, each of 10,000 nodes gets the same 10,000 names. To read and keep a list for each would take a minute and a gigabyte.
 * So equal lists are one, and an `init` that has the latest list again is read without it.
 */
import { print } from "./JsonText.ts"
import type { NodeId } from "./Message.ts"

/** Shorter lists are read and kept as they are. */
const many = 1000

/** No shorter text has a long list. */
export const leastLength = 4 * many

/** The latest long list, and its text. */
let latest: { readonly names: ReadonlyArray<NodeId>; readonly text: string } | undefined

/** These names. Equal lists are one. */
export const share = (names: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> => {
  if (names.length < many) return names
  const isLatest = names.length === latest?.names.length && names.every((name, place) => name === latest?.names[place])
  if (latest === undefined || !isLatest) latest = { names, text: print(names) }
  return latest.names
}

/** What an `init` has before the list, as the simulator prints it. */
const opening = /^\{"src": "[^"\\]*", "dest": "[^"\\]*", "body": \{"type": "init", "node_id": "[^"\\]*", "node_ids": $/

/** What it has behind the list. */
const closing = /^, "msg_id": \d+\}\}$/

/** The text of an `init` with an empty list in the place of the latest one, and the names in that; undefined for any other text. */
export const split = (text: string): readonly [rest: string, names: ReadonlyArray<NodeId>] | undefined => {
  if (latest === undefined || text.length < latest.text.length) return undefined
  const from = text.indexOf("[")
  const to = from + latest.text.length
  const [head, tail] = [text.slice(0, from), text.slice(to)]
  if (text.slice(from, to) !== latest.text || !opening.test(head) || !closing.test(tail)) return undefined
  return [`${head}[]${tail}`, latest.names]
}
