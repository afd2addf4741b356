/**
 * Set reconciliation by IBLT (see Iblt.ts). It finds a small difference in one round trip.
 * 1. Node A sends node B an IBLT of the hashes of its listed values.
 * 2. B decodes the difference, sends the values that A lacks, and asks by hash for the values that B lacks.
 * 3. If the IBLT is too small to decode, B instead answers with a larger IBLT of its own, and the roles are swapped.
 * 4. If that IBLT is too small as well, A sends all its hashes. If they are very many, A splits them into 32 parts, and
 *    sends an IBLT of each part.
 *
 * Every message can be handled on its own, so a lost message costs only the time until the next comparison.
 */
import * as Digest from "./Digest.ts"
import * as HashTrie from "./HashTrie.ts"
import * as Iblt from "./Iblt.ts"
import type { Replica } from "./Replica.ts"

/** A part of the hash space: the hashes for which `hash % parts === part`. */
interface Part {
  readonly part: number
  readonly parts: number
}

/** A node's hashes in one part, as an IBLT or, if they are few, as a list. */
export type Summary = Part &
  (
    | { readonly kind: "sketch"; readonly cells: Iblt.Cells }
    | { readonly kind: "hashes"; readonly hashes: ReadonlyArray<number> }
  )

/** One side of a reconciliation: the hashes of a replica, except those still in flight. */
export interface Side {
  readonly replica: Replica
  readonly excluded: ReadonlySet<number>
}

const bytesPerCell = 42
/** This many hashes take no more bytes than one cell. */
const hashesPerCell = 2
/** Into how many parts a part is split if its difference is too large for one message. */
const partsPerSplit = 32
/**
 * The share of a message that is planned to be filled with hashes. The rest is a margin, because parts are of equal
 * size only on average.
 */
const fillFactor = 0.8

const everything: Part = { part: 0, parts: 1 }

/** How many hashes a side has. */
export const sizeOf = ({ excluded, replica }: Side): number => replica.size - excluded.size

/** How many hashes a summary stands for. */
export const hashCount = (summary: Summary): number =>
  summary.kind === "hashes" ? summary.hashes.length : Iblt.hashCount(summary.cells)

const hashesIn = ({ excluded, replica }: Side, { part, parts }: Part): ReadonlyArray<number> => {
  // The smallest bucket that has all of the part.
  let modulus = 1
  while (parts % (modulus * HashTrie.arity) === 0) modulus *= HashTrie.arity
  return replica.hashesIn(modulus + (part % modulus)).filter((hash) => hash % parts === part && !excluded.has(hash))
}

const ibltOf = (side: Side, part: Part, cellCount: number): Iblt.Cells => {
  const kept = part.parts === 1 && part.part === 0 ? side.replica.iblt?.(cellCount) : undefined
  return kept === undefined ? Iblt.make(hashesIn(side, part), cellCount) : Iblt.without(kept, side.excluded)
}

const summarise = (side: Side, { part, parts }: Part, cellCount: number): Summary => {
  const cells = ibltOf(side, { part, parts }, cellCount)
  return Iblt.hashCount(cells) <= hashesPerCell * cellCount
    ? { kind: "hashes", part, parts, hashes: hashesIn(side, { part, parts }) }
    : { kind: "sketch", part, parts, cells }
}

/**
 * How many cells the largest IBLT in a message has. The number is a multiple of three, because `Iblt.make` rounds down
 * to such a multiple. If an IBLT came out smaller than this number, `canGrow` would always hold, and two nodes would
 * answer each other's IBLTs for ever.
 */
const maxCellCount = (messageBytes: number): number =>
  Math.max(Iblt.smallCellCount, Math.min(Iblt.largeCellCount, 3 * Math.floor(messageBytes / (3 * bytesPerCell))))

/**
 * The first summary, for a peer whose set differs by at least `minDifference` values. It takes at most `messageBytes`,
 * unless not even the smallest IBLT fits.
 */
export const begin = (side: Side, minDifference: number, messageBytes: number): Summary =>
  summarise(
    side,
    everything,
    2 * minDifference <= Iblt.smallCellCount ? Iblt.smallCellCount : maxCellCount(messageBytes)
  )

/** The difference to a peer's summary. Undefined if its IBLT is too small. */
export const difference = (side: Side, summary: Summary): Iblt.Difference | undefined => {
  if (summary.kind === "sketch") {
    return Iblt.difference(ibltOf(side, summary, Iblt.cellCount(summary.cells)), summary.cells)
  }
  const unmatched = new Set(summary.hashes)
  const ours = hashesIn(side, summary).filter((hash) => !unmatched.delete(hash))
  return { ours, theirs: [...unmatched] }
}

/** Whether a larger IBLT would fit into a message. */
export const canGrow = (summary: Summary, messageBytes: number): boolean =>
  summary.kind === "sketch" && Iblt.cellCount(summary.cells) < maxCellCount(messageBytes)

const split = (count: number, { part, parts }: Part): ReadonlyArray<Part> =>
  Array.from({ length: count }, (_, index) => ({ part: part + index * parts, parts: parts * count }))

/**
 * The answer to an IBLT that was too small to decode. It is a larger IBLT, if one fits into a message. Otherwise it is
 * either all hashes of that IBLT's part, or IBLTs of smaller parts, whichever takes fewer bytes.
 */
export const refine = (side: Side, summary: Summary, messageBytes: number): ReadonlyArray<Summary> => {
  const cellCount = maxCellCount(messageBytes)
  if (canGrow(summary, messageBytes)) return [summarise(side, summary, cellCount)]
  // No correct node sends an IBLT of a part that does not exist, or that is too small to be split. Ignore it.
  if (summary.part >= summary.parts || summary.parts * partsPerSplit > Digest.modulus) return []
  const hashes = hashesIn(side, summary)
  const bytes = (hashes.length * bytesPerCell) / hashesPerCell
  if (bytes > partsPerSplit * cellCount * bytesPerCell) {
    return split(partsPerSplit, summary).map((part) => summarise(side, part, cellCount))
  }
  return split(Math.max(1, Math.ceil(bytes / (fillFactor * messageBytes))), summary).map(({ part, parts }) => ({
    kind: "hashes",
    part,
    parts,
    hashes: hashes.filter((hash) => hash % parts === part)
  }))
}
