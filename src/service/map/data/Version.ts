/**
 * Versions: every write has an id that no other has, a dot `(writer, seq)`.
 *
 * A writer is a process. Its id is 64 random bits and is never stored: a node that resumed a counter from an old backup
 * would use ids twice.
 */
import type * as Random from "effect/Random"
import * as Digest from "../../../node/gossip/data/Digest.ts"
import type { Packed } from "../../../node/gossip/data/Packed.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { ascending } from "./SortedMap.ts"

/** The id of a write. */
export interface Dot {
  readonly writer: string
  /** Counts the writes of its writer, from 0. */
  readonly seq: number
}

/** The dots of one writer from `seq` up to but not including `end`. */
export interface DotRange extends Dot {
  readonly end: number
}

/** The sort key of a key's versions: a timestamp, with the dot to break ties. */
export interface Stamp extends Dot {
  /**
   * A hybrid logical timestamp, in ms. It decides which concurrent version readers get, but never removes a version.
   */
  readonly at: number
}

/** A value of a key. */
export interface Version extends Stamp {
  readonly key: string
  readonly packed: Packed
  /** When it expires, in ms of this node's uptime; absent for never. */
  readonly deadlineMs?: number | undefined
  /** The node that has announced it; absent for a replicated version. */
  readonly owner?: NodeId | undefined
}

/** A replicated version. It has no field that it does not need, because each takes 8 bytes of every key. */
export const make = (
  writer: string,
  seq: number,
  at: number,
  key: string,
  packed: Packed,
  deadlineMs: number | undefined
): Version =>
  deadlineMs === undefined ? { writer, seq, at, key, packed } : { writer, seq, at, key, packed, deadlineMs }

/**
 * No writer reaches this sequence number: it is 55 years at 10,000 writes a second. The bound keeps sums of counts
 * exact.
 */
export const maxSeq = 2 ** 44

/** Chooses a random id of 64 bits. */
export const drawWriter = (random: Random.Random): string =>
  [random.nextDoubleUnsafe(), random.nextDoubleUnsafe()]
    .map((fraction) => ((fraction * 2 ** 32) >>> 0).toString(36).padStart(7, "0"))
    .join("")

/** Orders by writer, and then by sequence number. */
export const compareDots = (a: Dot, b: Dot): number =>
  a.writer === b.writer ? a.seq - b.seq : ascending(a.writer, b.writer)

/** Orders versions from the oldest to the one that is shown. */
export const compareStamps = (a: Stamp, b: Stamp): number => a.at - b.at || compareDots(a, b)

/** The range of one dot. */
export const rangeOf = ({ seq, writer }: Dot): DotRange => ({ writer, seq, end: seq + 1 })

/** The fewest ranges that cover exactly these dots. */
export const coalesce = (dots: ReadonlyArray<Dot>): ReadonlyArray<DotRange> => {
  const ranges: Array<DotRange> = []
  for (const dot of dots.toSorted(compareDots)) {
    const last = ranges.at(-1)
    if (last?.writer === dot.writer && last.end >= dot.seq) ranges[ranges.length - 1] = { ...last, end: dot.seq + 1 }
    else ranges.push(rangeOf(dot))
  }
  return ranges
}

/**
 * Ties a version id to its key. Without it, a client that passed the version of another key in `replaces` would remove
 * that other key's value.
 */
const checksumOf = (key: string): string => (Digest.hashText(key) % 36 ** 4).toString(36)

/** A version as clients see it. An announced one begins with `~`. */
export const format = ({ key, owner, seq, writer }: Dot & Pick<Version, "key" | "owner">): string =>
  `${owner === undefined ? "" : "~"}${writer}-${seq}-${checksumOf(key)}`

/**
 * Parses a version id into its dot. Returns no dots for an announced version, and undefined if the text is not a
 * version of this key.
 */
export const parse = (text: string, key: string): ReadonlyArray<Dot> | undefined => {
  const [, tilde, writer, digits, checksum] = /^(~?)([0-9a-z]{14})-(\d{1,13})-([0-9a-z]+)$/.exec(text) ?? []
  if (writer === undefined || checksum !== checksumOf(key)) return undefined
  return tilde === "" ? [{ writer, seq: Number(digits) }] : []
}
