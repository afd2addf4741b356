/**
 * Long bodies. One is printed piece by piece as its client reads it, from the texts that the node has stored. So a
 * response that waits takes one piece of memory, however long it is.
 */
import type { Snapshot } from "../map/data/Views.ts"

/** A text in parts. */
export interface Text {
  /** Each call begins again. An empty part stands for work that has found nothing. */
  readonly parts: () => Iterable<string>
  /** What it keeps alive of the map; undefined if nothing. */
  readonly pin: Pin | undefined
}

/** A text keeps the values that it has yet to print, even if the map has replaced them. */
export interface Pin {
  /** The {@link garbageBytesOf} the map when it was read. */
  readonly sinceBytes: number
  /** The most that it can keep alive. */
  readonly maxBytes: number
}

/** What a change copies of the tree of keys. */
const treeBytesPerChange = 600

/** How much garbage all changes up to a snapshot have made. */
export const garbageBytesOf = ({ keys }: Snapshot): number =>
  keys.counts.releasedBytes + treeBytesPerChange * keys.changes.next

/** A text whose length is known. */
export interface Measured extends Text {
  readonly bytes: number
}

/** In UTF-16 code units. */
const pieceLength = 16 * 1024

/** A piece ends after this many parts, so that a long search for changes can be interrupted. */
const maxPartsPerPiece = 4096

/**
 * Counts the bytes of a text. A short one becomes a string. `snapshot` is that of the map, if the text is from there.
 */
export const measure = (parts: () => Iterable<string>, snapshot?: Snapshot): string | Measured => {
  let [short, bytes] = ["", 0]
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
  let [piece, count] = ["", 0]
  for (const part of parts) {
    let from = 0
    while (piece.length + part.length - from > pieceLength) {
      const end = from + pieceLength - piece.length
      const to = isHighSurrogate(part.charCodeAt(end - 1)) ? end + 1 : end
      yield piece + part.slice(from, to)
      ;[piece, from] = ["", to]
    }
    piece += part.slice(from)
    if (++count % maxPartsPerPiece !== 0) continue
    yield piece
    piece = ""
  }
  if (piece !== "") yield piece
}
