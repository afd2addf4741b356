/**
 * Long response bodies. A body is serialized piece by piece as its client reads it, from the JSON texts that the node
 * has stored. So a waiting response buffers only one piece, however long the body is.
 */
import type { Snapshot } from "../map/data/Views.ts"

/** A text that is produced lazily, as a sequence of strings. */
export interface Text {
  /** Each call starts from the beginning. An empty part marks a skipped key, so that a long scan can be interrupted. */
  readonly parts: () => Iterable<string>
  /** The memory of the map that this text retains; undefined if none. */
  readonly pin: Pin | undefined
}

/** The memory that a text retains: it keeps the values that it has yet to send, even if they are overwritten. */
export interface Pin {
  /** The {@link garbageBytesOf} the map when it was read. */
  readonly sinceBytes: number
  /** The most that it can keep alive. */
  readonly maxBytes: number
}

/** About how many bytes of the copy-on-write tree of keys one change copies. */
const treeBytesPerChange = 600

/** How much garbage all changes up to a snapshot have made. */
export const garbageBytesOf = ({ keys }: Snapshot): number =>
  keys.counts.releasedBytes + treeBytesPerChange * keys.changes.next

/** A text whose length is known. */
export interface Measured extends Text {
  readonly bytes: number
}

/** The length of the pieces that are written to the socket, in UTF-16 code units. */
const pieceLength = 16 * 1024

/** A piece ends after this many parts, so that a long search for changes can be interrupted. */
const maxPartsPerPiece = 4096

/**
 * Counts the bytes of a text. A short text is returned as a string. Pass `snapshot` if the text has values of the map,
 * so that the memory that it retains is tracked.
 */
export const measure = (parts: () => Iterable<string>, snapshot?: Snapshot): string | Measured => {
  let short = ""
  let bytes = 0
  for (const part of parts()) {
    bytes += Buffer.byteLength(part)
    if (bytes <= pieceLength / 4) short += part
  }
  if (bytes <= pieceLength / 4) return short
  // V8 may take two bytes for a character.
  return { parts, bytes, pin: snapshot && { sinceBytes: garbageBytesOf(snapshot), maxBytes: 2 * bytes } }
}

const isHighSurrogate = (code: number): boolean => code >= 0xd800 && code < 0xdc00

/** Joins and cuts parts into pieces, of which each is valid Unicode. A piece may be empty. */
export function* piecesOf(parts: Iterable<string>): Iterable<string> {
  let piece = ""
  let count = 0
  for (const part of parts) {
    let from = 0
    while (piece.length + part.length - from > pieceLength) {
      const end = from + pieceLength - piece.length
      const to = isHighSurrogate(part.charCodeAt(end - 1)) ? end + 1 : end
      yield piece + part.slice(from, to)
      piece = ""
      from = to
    }
    piece += part.slice(from)
    count++
    if (count % maxPartsPerPiece !== 0) continue
    yield piece
    piece = ""
  }
  if (piece !== "") yield piece
}
