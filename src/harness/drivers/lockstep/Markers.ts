/**
 * Separates the markers of the lock-step protocol from the rest of a process's stdout.
 */
import { markerByte, parseMarker } from "./Protocol.ts"

const lineFeed = 0x0a

/** Anything longer is not a marker. */
const maxMarkerBytes = 64

/** The result of feeding a chunk. */
export interface Split {
  /** What the process itself printed. */
  readonly output: Buffer
  /** The time in the marker that follows `output`; undefined if the step goes on. */
  readonly untilNs: number | undefined
  /** The bytes to put before the next chunk: what follows the marker, or what may be the beginning of one. */
  readonly rest: Buffer
}

/** Splits bytes at their first marker. What only begins like a marker is output, and so an invalid message. */
export const split = (bytes: Buffer): Split => {
  for (let start = bytes.indexOf(markerByte); start !== -1; start = bytes.indexOf(markerByte, start + 1)) {
    const output = bytes.subarray(0, start)
    const candidate = bytes.subarray(start, start + maxMarkerBytes)
    const end = candidate.indexOf(lineFeed)
    if (end === -1 && candidate.length < maxMarkerBytes) return { output, untilNs: undefined, rest: candidate }
    const untilNs = end === -1 ? undefined : parseMarker(candidate.toString("latin1", 1, end))
    if (untilNs !== undefined) return { output, untilNs, rest: bytes.subarray(start + end + 1) }
  }
  return { output: bytes, untilNs: undefined, rest: bytes.subarray(bytes.length) }
}
