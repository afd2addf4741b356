/**
 * An invertible Bloom lookup table (IBLT) of a set of hashes. Messages call it a sketch. The difference of two IBLTs
 * decodes to the difference of the two sets. So the size that an IBLT needs depends on how much the sets differ, not on
 * how large they are.
 *
 * Every hash is added to one cell in each of three tables. When one IBLT is subtracted from another, the hashes that
 * both sets have cancel out. A cell that then holds a single hash reveals that hash, and removing the hash from its
 * other two cells reveals further hashes.
 *
 * See Eppstein, Goodrich, Uyeda, Varghese: What's the Difference? Efficient Set Reconciliation without Prior Context
 * (2011).
 */
import { minus, plus } from "./Digest.ts"

/** One cell after the other, three numbers each: the count of its hashes, their sum, the sum of their checksums. */
export type Cells = ReadonlyArray<number>

/** The hashes that only one of two sets has. */
export interface Difference {
  readonly ours: ReadonlyArray<number>
  readonly theirs: ReadonlyArray<number>
}

/** An IBLT of this size decodes a difference of 30 hashes in 19 of 20 cases. */
export const smallCellCount = 60
/** An IBLT of this size nearly always decodes a difference of 1,000 hashes. It takes 80 kB as JSON. */
export const largeCellCount = 1920
/** The sizes of the IBLTs that nodes send, unless the size limit of a message is too low for the large IBLT. */
export const cellCounts: ReadonlyArray<number> = [smallCellCount, largeCellCount]

const tables = 3
const numbersPerCell = 3

const mix = (bits: number): number => {
  let mixed = Math.imul(bits ^ (bits >>> 16), 2246822507)
  mixed = Math.imul(mixed ^ (mixed >>> 13), 3266489909)
  return (mixed ^ (mixed >>> 16)) >>> 0
}

const highBits = (hash: number): number => Math.floor(hash / 2 ** 32)

/** Distinguishes a single hash from a sum of several that looks like one. */
const checksum = (hash: number): number => mix(hash ^ Math.imul(highBits(hash), 1597334677))

/** The offset of the cell that a hash belongs to in a table. */
const offsetOf = (cells: Cells, hash: number, table: number): number => {
  const cellsPerTable = cells.length / (tables * numbersPerCell)
  const cell = mix((hash ^ Math.imul(highBits(hash) + table, 2654435761)) | 0) % cellsPerTable
  return numbersPerCell * (table * cellsPerTable + cell)
}

const at = (cells: Cells, offset: number): number => cells[offset] ?? 0

const add = (cells: Array<number>, offset: number, count: number, sum: number, check: number): void => {
  cells[offset] = at(cells, offset) + count
  cells[offset + 1] = plus(at(cells, offset + 1), sum)
  cells[offset + 2] = plus(at(cells, offset + 2), check)
}

const change = (cells: Array<number>, hash: number, sign: 1 | -1): void => {
  const sum = sign === 1 ? hash : minus(0, hash)
  const check = sign === 1 ? checksum(hash) : minus(0, checksum(hash))
  for (let table = 0; table < tables; table++) add(cells, offsetOf(cells, hash, table), sign, sum, check)
}

/** Adds hashes, in place. */
export const insertAll = (cells: Array<number>, hashes: ArrayLike<number>): void => {
  for (let index = 0; index < hashes.length; index++) change(cells, hashes[index] ?? 0, 1)
}

/**
 * The IBLT of a set of hashes. `cellCount` is rounded down to a multiple of three, the number of tables, and is at
 * least three.
 */
export const make = (hashes: ArrayLike<number>, cellCount: number): Array<number> => {
  const cells = Array.from({ length: Math.max(1, Math.floor(cellCount / tables)) * tables * numbersPerCell }, () => 0)
  insertAll(cells, hashes)
  return cells
}

/**
 * Shrinks an IBLT to `cellCount` cells, which must be a multiple of three and divide the present number of cells. A
 * hash's cell is chosen modulo the size of its table, so the cells with equal remainders are simply added up.
 */
export const fold = (cells: Cells, cellCount: number): Cells => {
  const folded = make([], cellCount)
  const tableLength = cells.length / tables
  const foldedLength = folded.length / tables
  for (let offset = 0; offset < cells.length; offset += numbersPerCell) {
    const target = Math.floor(offset / tableLength) * foldedLength + (offset % foldedLength)
    add(folded, target, at(cells, offset), at(cells, offset + 1), at(cells, offset + 2))
  }
  return folded
}

/** The IBLT of a set without some of its hashes. */
export const without = (cells: Cells, hashes: Iterable<number>): Cells => {
  const rest = cells.slice()
  for (const hash of hashes) change(rest, hash, -1)
  return rest
}

/** How many cells an IBLT has. */
export const cellCount = (cells: Cells): number => cells.length / numbersPerCell

/** How many hashes are in an IBLT. */
export const hashCount = (cells: Cells): number =>
  cells.reduce((sum, number, offset) => (offset % numbersPerCell === 0 ? sum + number : sum), 0) / tables

/**
 * The difference of two sets, from IBLTs with equally many cells. Undefined if there are too few cells: about two
 * thirds as many hashes as cells can be decoded.
 */
export const difference = (ours: Cells, theirs: Cells): Difference | undefined => {
  const cells = ours.map((number, offset) =>
    offset % numbersPerCell === 0 ? number - at(theirs, offset) : minus(number, at(theirs, offset))
  )
  const found = { ours: new Array<number>(), theirs: new Array<number>() }
  const pending = Array.from({ length: cellCount(cells) }, (_, cell) => cell * numbersPerCell)
  // No IBLT decodes to more hashes than it has cells. Malformed cells might go on for ever.
  let budget = pending.length
  for (let offset = pending.pop(); offset !== undefined; offset = pending.pop()) {
    const count = at(cells, offset)
    if (count !== 1 && count !== -1) continue
    const signed = (number: number) => (count === 1 ? number : minus(0, number))
    const hash = signed(at(cells, offset + 1))
    if (checksum(hash) !== signed(at(cells, offset + 2))) continue
    if (budget === 0) return undefined
    budget--
    found[count === 1 ? "ours" : "theirs"].push(hash)
    change(cells, hash, count === 1 ? -1 : 1)
    for (let table = 0; table < tables; table++) pending.push(offsetOf(cells, hash, table))
  }
  return cells.every((number) => number === 0) ? found : undefined
}
