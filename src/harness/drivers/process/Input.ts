/**
 * Formats messages for a node's stdin exactly as Maelstrom does. Shell scripts may parse them as plain text, so there
 * is no whitespace between members, and the member order is Maelstrom's.
 */
import { print } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"

/** Matches JSON strings, which are kept, and the whitespace outside them. */
const stringsAndWhitespace = /("(?:[^"\\]|\\.)*")|\s+/g

/**
 * Reformats a message that was sent as `text`. The body is cut out of the text instead of parsed, because JavaScript
 * would round large numbers. That is safe, because the other members are names and numbers, which contain no braces.
 */
export const formatLine = (id: number, src: NodeId, dest: NodeId, text: string): string => {
  const compact = text.replace(stringsAndWhitespace, "$1")
  const body = compact.slice(
    compact.indexOf('"body":') + '"body":'.length,
    compact.lastIndexOf("}", compact.length - 2) + 1
  )
  return `{"id":${id},"src":${print(src)},"dest":${print(dest)},"body":${body}}`
}
