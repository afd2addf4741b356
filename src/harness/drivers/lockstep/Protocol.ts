/**
 * The lock-step protocol, which docs/LOCKSTEP.md specifies: the harness writes one line for each step, and the process
 * ends the step with a marker behind its output.
 *
 * The Node.js shim bundles this module, so it imports nothing.
 */

/** The environment variable with the seed of a process. Its presence says that the process runs in lock-step. */
export const seedVariable = "MAELSTROM_LOCKSTEP_SEED"

/** What a process is given in one step. */
export interface StepInput {
  /** The monotonic clock, in ns. */
  readonly nowNs: number
  /** The wall clock, in ns since the Unix epoch. */
  readonly wallNs: bigint
  /** A message, without its line feed; undefined if only time has passed. */
  readonly line: string | undefined
}

/** The line that begins a step. */
export const formatStep = ({ line, nowNs, wallNs }: StepInput): string =>
  `${BigInt(nowNs)} ${wallNs}${line === undefined ? "" : ` ${line}`}\n`

/** Parses the line that begins a step. */
export const parseStep = (text: string): StepInput => {
  const [, now = "", wall = "", line] = /^(\d+) (-?\d+)(?: (.*))?\n$/s.exec(text) ?? []
  return { nowNs: Number(now), wallNs: BigInt(wall), line }
}

/** The first byte of a marker: ASCII's record separator, which JSON cannot contain. */
const markerByte = 0x1e

/** The marker of a process that is idle until `untilNs` on the monotonic clock, which may be infinite. */
export const formatMarker = (untilNs: number): string =>
  `${String.fromCharCode(markerByte)}${untilNs === Infinity ? "" : BigInt(Math.ceil(untilNs))}\n`

/** The time in a marker, given the text between its first byte and its line feed; undefined if it is no marker. */
const parseMarker = (text: string): number | undefined => {
  const trimmed = text.trim()
  if (trimmed === "") return Infinity
  return /^\d+$/.test(trimmed) ? Number(trimmed) : undefined
}

const lineFeed = 0x0a

/** Anything longer is not a marker. */
const maxMarkerBytes = 64

/** A process's stdout, split at its first marker. */
export interface Split {
  /** What the process itself printed. */
  readonly output: Buffer
  /** The time in the marker that follows `output`; undefined if the step goes on. */
  readonly untilNs: number | undefined
  /** The bytes to put before the next chunk: what follows the marker, or what may be the beginning of one. */
  readonly rest: Buffer
}

/** Splits bytes at their first marker. What only begins like a marker is output, and so an invalid message. */
export const splitAtMarker = (bytes: Buffer): Split => {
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

/**
 * How far a process's clocks advance whenever it reads one. Without this, two readings in one step would be equal, and
 * a loop that waits for the next millisecond would never end.
 */
export const clockReadNs = 1000
