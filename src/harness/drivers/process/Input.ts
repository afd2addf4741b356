/**
 * Formats messages for a node's stdin exactly as Maelstrom does. Shell scripts may parse them as plain text, so there
 * is no whitespace between members, and the member order is Maelstrom's.
 */
import * as Result from "effect/Result"
import * as JsonKeys from "../../../node/protocol/JsonKeys.ts"
import { print } from "../../../node/protocol/JsonText.ts"
import { sealNumbers, unseal } from "../../../node/protocol/Literals.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"

/** Matches JSON strings, which are kept, and the whitespace outside them. */
const stringsAndWhitespace = /("[^"\\]*(?:\\.[^"\\]*)*")|\s+/g

/**
 * Keeps only the last value of a duplicate JSON key, as Maelstrom does. Rust's serde (with `flatten`) and Java's
 * Jackson (with type tags) can print duplicate keys, and serde refuses to parse them. A message that is nested too
 * deeply to be serialized again is left unchanged.
 */
const withoutRepeatedKeys = (text: string): string =>
  JsonKeys.findRepeated(text) === undefined
    ? text
    : Result.getOrElse(
        Result.try(() => unseal(JSON.stringify(JSON.parse(sealNumbers(text))))),
        () => text
      )

/**
 * Reformats a message that was sent as `text`. The body is cut out of the text instead of parsed, because JavaScript
 * would round large numbers. That is safe, because the other members are names and numbers, which contain no braces.
 */
export const formatLine = (id: number, src: NodeId, dest: NodeId, text: string): string => {
  const compact = withoutRepeatedKeys(text).replace(stringsAndWhitespace, "$1")
  const body = compact.slice(
    compact.indexOf('"body":') + '"body":'.length,
    compact.lastIndexOf("}", compact.length - 2) + 1
  )
  return `{"id":${id},"src":${print(src)},"dest":${print(dest)},"body":${body}}`
}
