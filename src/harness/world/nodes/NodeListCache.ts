/**
 * Shares one node list among all nodes of a simulated cluster.
 *
 * Every `init` lists all nodes. Parsing and storing that list for each of 10,000 nodes would take a minute and a
 * gigabyte. So an `init` with the cluster's own list is parsed without it, and gets the shared array.
 *
 * The list of every `init` is frozen, so that a node that changes `env.nodes` throws, and does not change its peers'.
 */
import { flow } from "effect/Function"
import { print } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Wire from "../../../node/protocol/Wire.ts"

/** What precedes and follows the list in an `init`, as the world prints it. */
const prefix = /^\{"src": "[^"\\]*", "dest": "[^"\\]*", "body": \{"type": "init", "node_id": "[^"\\]*", "node_ids": $/
const suffix = /^, "msg_id": \d+\}\}$/

/** Freezes the node list of an `init`. */
export const freezeList = (read: Wire.Reading): Wire.Reading => {
  if (read._tag === "Received" && read.message.type === "init") Object.freeze(Reflect.get(read.message, "node_ids"))
  return read
}

/** A `Wire.reader` for the nodes of this cluster. It returns the same results as the plain reader. */
export const reader = (names: ReadonlyArray<NodeId>): typeof Wire.reader => {
  const nodes = Object.freeze([...names])
  const list = print(nodes)
  /**
   * If the line is an `init` that lists this cluster's nodes, returns it with `node_ids` emptied; otherwise undefined.
   */
  const stripList = (line: string): string | undefined => {
    if (line.length < list.length) return undefined
    const start = line.indexOf("[")
    const end = start + list.length
    if (start === -1 || line.slice(start, end) !== list) return undefined
    const head = line.slice(0, start)
    const tail = line.slice(end)
    return prefix.test(head) && suffix.test(tail) ? `${head}[]${tail}` : undefined
  }
  return (cases) => {
    const read = flow(Wire.reader(cases), freezeList)
    return (line) => {
      const stripped = typeof line === "string" ? stripList(line) : undefined
      if (stripped === undefined) return read(line)
      const init = read(stripped)
      return init._tag === "Received" ? { ...init, message: { ...init.message, node_ids: nodes } } : read(line)
    }
  }
}
