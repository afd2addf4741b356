/**
 * What a program reads: messages as Maelstrom prints them. A shell script may take them apart by their letters, so there is no space
 * between members, and their order is Maelstrom's.
 */
import { print } from "../../../protocol/JsonText.ts"
import type { NodeId } from "../../../protocol/Message.ts"

/** Strings, and the spaces between them. */
const gaps = /("(?:[^"\\]|\\.)*")|\s+/g

/**
 * Prints a message that was sent as `text`. The body keeps its numbers as they were written, because JavaScript's own would lose
 * digits of large ones. Beside it a message has only names and numbers, which have no braces.
 */
export const line = (id: number, src: NodeId, dest: NodeId, text: string): string => {
  const compact = text.replace(gaps, "$1")
  const body = compact.slice(
    compact.indexOf('"body":') + '"body":'.length,
    compact.lastIndexOf("}", compact.length - 2) + 1
  )
  return `{"id":${id},"src":${print(src)},"dest":${print(dest)},"body":${body}}`
}
