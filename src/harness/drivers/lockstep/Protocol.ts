/**
 * The lock-step protocol, which docs/reference/LOCKSTEP.md specifies: the harness writes one line for each step, and
 * the process ends the step by printing a marker line after its output.
 *
 * The Node.js shim bundles this module, so it imports nothing.
 */

/** The environment variable with the seed of a process. Its presence says that the process runs in lock-step. */
export const seedVariable = "MAELSTROM_LOCKSTEP_SEED"

/** The environment variable that tells a shim how long it may wait for a child process, a worker or a connection. */
export const maxWaitVariable = "MAELSTROM_LOCKSTEP_MAX_WAIT_MS"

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

/** The marker of a process that cannot go on in virtual time. `reason` is phrased to follow the node's name. */
export const formatRefusal = (reason: string): string => `${String.fromCharCode(markerByte)}!${reason}\n`

/** How a process ends a step. */
export type Marker =
  /** It waits for a message, or until this time on the monotonic clock, which may be infinite. */
  | { readonly _tag: "Idle"; readonly untilNs: number }
  /** It has done something that virtual time does not support. `reason` is phrased to follow the node's name. */
  | { readonly _tag: "Refused"; readonly reason: string }

/** Parses the text between a marker's first byte and its line feed; undefined if it is no marker. */
const parseMarker = (text: string): Marker | undefined => {
  if (text.startsWith("!"))
    return {
      _tag: "Refused",
      reason: text
        .slice(1)
        .replaceAll(/\p{Cc}/gu, " ")
        .trim()
    }
  const digits = text.trim()
  return /^\d*$/.test(digits) ? { _tag: "Idle", untilNs: digits === "" ? Infinity : Number(digits) } : undefined
}

const lineFeed = 0x0a

/** Anything longer is not a marker. */
const maxMarkerBytes = 256

/** A process's stdout, split at its first marker. */
export interface Split {
  /** What the process itself printed. */
  readonly output: Buffer
  /** The marker that follows `output`; undefined if the step goes on. */
  readonly marker: Marker | undefined
  /**
   * The bytes to prepend to the next chunk: those after the marker, or the start of a marker that may be incomplete.
   */
  readonly rest: Buffer
}

/**
 * Splits bytes at their first marker. Text that starts with the marker byte but is no valid marker counts as output,
 * and is later rejected as an invalid message.
 */
export const splitAtMarker = (bytes: Buffer): Split => {
  for (let start = bytes.indexOf(markerByte); start !== -1; start = bytes.indexOf(markerByte, start + 1)) {
    const output = bytes.subarray(0, start)
    const candidate = bytes.subarray(start, start + maxMarkerBytes)
    const end = candidate.indexOf(lineFeed)
    if (end === -1 && candidate.length < maxMarkerBytes) return { output, marker: undefined, rest: candidate }
    const marker = end === -1 ? undefined : parseMarker(candidate.toString("utf8", 1, end))
    if (marker !== undefined) return { output, marker, rest: bytes.subarray(start + end + 1) }
  }
  return { output: bytes, marker: undefined, rest: bytes.subarray(bytes.length) }
}

/**
 * How far a process's clocks advance whenever it reads one. Without this, two readings in one step would be equal, and
 * a loop that waits for the next millisecond would never end.
 */
export const clockReadNs = 1000
