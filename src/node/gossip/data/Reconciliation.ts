/**
 * Set reconciliation by IBLTs: it finds a small difference in one round trip, and it is all that nodes before 0.3.0 speak.
 *
 * One node sends an IBLT of the hashes of its listed values. The other decodes the difference, sends what the first lacks and asks
 * for the rest by hash. If the IBLT is too small, the other answers with a larger one of its own. If that is too small as well, all
 * hashes are listed or, if they are very many, IBLTs of 32 parts follow. Every message stands alone, so a lost one only costs the
 * time until the next comparison.
 */
import * as Digest from "./Digest.ts"
import * as HashTrie from "./HashTrie.ts"
import * as Iblt from "./Iblt.ts"
import type { Replica } from "./Replica.ts"

/** The hashes with the remainder `part` modulo `parts`. */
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
/** The share of a message that is filled with hashes: parts are of equal size only on average. */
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
 * How many cells fit into a message. It is a multiple of the three tables, so that an IBLT has exactly as many: one that came out
 * smaller would be answered with a larger one for ever.
 */
const maxCellCount = (messageBytes: number): number =>
  Math.max(Iblt.smallCellCount, Math.min(Iblt.largeCellCount, 3 * Math.floor(messageBytes / (3 * bytesPerCell))))

/**
 * The first summary, for a peer whose set differs by at least `minDifference` values. It takes at most `messageBytes`, unless not even
 * the smallest IBLT fits.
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
 * The answer to an IBLT that was too small: a larger one; or else all hashes of its part, or IBLTs of smaller parts if those take fewer
 * bytes.
 */
export const refine = (side: Side, summary: Summary, messageBytes: number): ReadonlyArray<Summary> => {
  const cellCount = maxCellCount(messageBytes)
  if (canGrow(summary, messageBytes)) return [summarise(side, summary, cellCount)]
  // No node sends an IBLT of a part that does not exist, or that is too small to be split.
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
