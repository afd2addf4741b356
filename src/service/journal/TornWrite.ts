/**
 * Distinguishes a torn write from corruption.
 *
 * A crash leaves traces of three kinds, and only in what was not yet synced: the file ends within a line; sectors that
 * never reached the disk read as zeros; or the file ends in stale blocks of another file. Everything else is damage,
 * such as a changed byte in a complete line, even in the last one. An ambiguous case counts as damage, because refusing
 * to start loses nothing.
 */
import type { Line } from "./Reader.ts"
import * as Records from "./Records.ts"

/** The smallest unit that a disk writes or loses as a whole. */
export const sectorBytes = 512

/**
 * Whether a line has a hole: zeros up to the end of a sector, from the start of a sector or of a write. JSON has no
 * zero byte.
 */
const hasHole = ({ bytes, offset }: Line): boolean => {
  const start = bytes.indexOf(0)
  if (start === -1) return false
  let end = start
  while (bytes[end] === 0) end++
  return (start === 0 || (offset + start) % sectorBytes === 0) && (offset + end) % sectorBytes === 0
}

const decoder = new TextDecoder()

/** Whether a bad line looks like a damaged record. One corrupted byte cannot remove all of these patterns. */
const resemblesRecord = ({ bytes }: Line): boolean => /^[\da-f]{8} \{|"(?:set|kind)":/.test(decoder.decode(bytes))

/**
 * Makes a function that is given the lines from the first bad one to the end of the file, in order, and says whether a
 * line proves damage. `mayHaveHoles` says whether intact records may follow a hole, as after a power cut during writes
 * that the disk had reordered.
 */
export const damageDetector = (mayHaveHoles: boolean): ((line: Line) => boolean) => {
  let recordsMayFollow = mayHaveHoles
  let checkpoints = 0
  return (line) => {
    if (!line.isComplete) return false
    // A sync marker proves that the bad line before it had been fsynced, so that line is not a torn write.
    if (line.bytes.length === 0) return true
    const record = Records.decode(line.bytes)
    if (record !== undefined) {
      if (!recordsMayFollow) return true
      if (!Records.isCheckpoint(record)) return false
      checkpoints++
      return checkpoints === 2
    }
    if (hasHole(line)) return false
    recordsMayFollow = false
    return resemblesRecord(line)
  }
}

/**
 * The intact record that a torn line begins with, if all that it lacks is its line feed. It may have been acknowledged,
 * so it stays.
 */
export const salvage = ({ bytes }: Line): Uint8Array | undefined => {
  const end = bytes.includes(0) ? bytes.indexOf(0) : bytes.length
  return [bytes.subarray(0, end), bytes.subarray(0, end - 1)].find(Records.isIntact)
}
