/**
 * Reads a file block by block, so that neither memory nor any one step grows with its size.
 */
import * as Effect from "effect/Effect"
import { FileChanged, type IoError } from "./JournalError.ts"
import { lineFeed } from "./Records.ts"

/** How much is read or written at once, unless a line is longer. */
export const blockBytes = 128 * 1024

/** Reads bytes at a position of a file. It returns fewer than `length` at the end of the file. */
export type Source = (position: number, length: number) => Effect.Effect<Uint8Array, IoError>

/** A line of a file. */
export interface Line {
  /** Without the line feed. */
  readonly bytes: Uint8Array
  readonly offset: number
  /** The offset of the next line. */
  readonly end: number
  /** Whether it has its line feed. Only the last line may lack it. */
  readonly isComplete: boolean
}

/** Reads the bytes in a range, which must be there. */
export const read = Effect.fnUntraced(function* (source: Source, from: number, to: number) {
  const bytes = yield* source(from, to - from)
  if (bytes.length < to - from) return yield* new FileChanged({ message: "another program has truncated it" })
  // Not a Buffer, whose `subarray` is slower.
  return new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)
})

/** Reads about one block of lines from the start of a non-empty range. It returns at least one line, however long. */
export const readLines = Effect.fnUntraced(function* (source: Source, from: number, to: number) {
  const lines: Array<Line> = []
  for (let size = blockBytes; lines.length === 0; size *= 2) {
    const block = yield* read(source, from, Math.min(to, from + size))
    let start = 0
    for (let end = block.indexOf(lineFeed); end !== -1; end = block.indexOf(lineFeed, start)) {
      lines.push({ bytes: block.subarray(start, end), offset: from + start, end: from + end + 1, isComplete: true })
      start = end + 1
    }
    if (lines.length === 0 && from + size >= to) lines.push({ bytes: block, offset: from, end: to, isComplete: false })
  }
  return lines
})

/** Hands a range of a file to `write`. */
export const copy = Effect.fnUntraced(function* <E>(
  source: Source,
  from: number,
  to: number,
  write: (bytes: Uint8Array) => Effect.Effect<void, E>
) {
  for (let offset = from; offset < to; offset += blockBytes) {
    yield* write(yield* read(source, offset, Math.min(to, offset + blockBytes)))
  }
})
