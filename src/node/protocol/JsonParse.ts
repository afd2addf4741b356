/**
 * `JSON.parse` for texts with users' values. On a sound Node.js, {@link parse} is that very function.
 *
 * Node 26.0 to 26.10 can alter field names (nodejs/node#63785). V8 reuses the name of an earlier object's field if that
 * name matches the beginning of the new name's escaped text: after `{"\\":1}`, it reads `{"\n":1}` as the same object.
 * The earlier object may be anything that the process has parsed, such as a peer's value or the application's own data.
 * So on such a release, a text with an escape in a field name is parsed a second time, with its names percent-encoded.
 */
import type * as Schema from "effect/Schema"
import { codeOf, Scanner } from "./Scanner.ts"

/** V8 compares only objects whose earlier fields are the same. So the first field keeps other objects out of this. */
const altersFieldNames = (): boolean => {
  const first: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\\":1}`)
  const second: object = JSON.parse(String.raw`{"maelstrom-gossip probe":1,"\n":1}`)
  return Object.keys(first)[1] === Object.keys(second)[1]
}

const quote = codeOf('"')
const colon = codeOf(":")

/** Splits valid JSON into its quoted field names, at the odd indexes, and the texts around them. */
const splitAtNames = (text: string): ReadonlyArray<string> => {
  const scanner = new Scanner()
  const parts = new Array<string>()
  let partStart = 0
  let stringStart = 0
  for (let at = 0; at < text.length; at++) {
    const code = text.charCodeAt(at)
    if (!scanner.scan(code)) continue
    if (code === quote) stringStart = at
    if (code !== colon) continue
    parts.push(text.slice(partStart, stringStart), text.slice(stringStart, at))
    partStart = at
  }
  parts.push(text.slice(partStart))
  return parts
}

/** Percent-encodes the characters that JSON must escape. Equal names stay equal, so the last duplicate still wins. */
const encodeName = (name: string): string => name.replaceAll(/[\p{Control}"%\\]/gu, encodeURIComponent)

const decodeField = ([name, field]: [string, unknown]): [string, unknown] => [decodeURIComponent(name), field]

/** Decodes the names in a value that was just parsed. It does not recurse, because the depth is not yet checked. */
const decodeNames = (value: Schema.Json): Schema.Json => {
  const root = { value }
  const pending: Array<object> = [root]
  for (let parent = pending.pop(); parent !== undefined; parent = pending.pop()) {
    for (const [key, member] of Array.isArray(parent) ? parent.entries() : Object.entries(parent)) {
      if (typeof member !== "object" || member === null) continue
      const decoded = Array.isArray(member) ? member : Object.fromEntries(Object.entries(member).map(decodeField))
      Reflect.set(parent, key, decoded)
      pending.push(decoded)
    }
  }
  return root.value
}

/** Parses a text rightly, with the bug or without. */
export const parseAroundBug = (text: string): Schema.Json => {
  // This also rejects an invalid text, which could not be split.
  const parsed: Schema.Json = JSON.parse(text)
  if (!text.includes("\\")) return parsed
  const parts = splitAtNames(text)
  if (!parts.some((part, index) => index % 2 === 1 && part.includes("\\"))) return parsed
  const encoded = parts.map((part, index) => (index % 2 === 1 ? `"${encodeName(JSON.parse(part))}"` : part))
  return decodeNames(JSON.parse(encoded.join("")))
}

/** Parses JSON. It throws as `JSON.parse` does. */
export const parse: (text: string) => Schema.Json = altersFieldNames() ? parseAroundBug : JSON.parse
