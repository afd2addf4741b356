/**
 * A time axis that folds long idle intervals.
 *
 * A value may take 50 ms from node to node and wait 4 s for a partition to end. Drawn to scale, its messages would be
 * too narrow to see. So an interval without events gets a small fixed width, however long it is.
 */

/** A segment of the axis. A folded one has no events. */
export interface Segment {
  readonly from: number
  readonly to: number
  readonly isFolded: boolean
}

/** A gap between events is folded if it is longer than this many units. Half a unit on each side stays unfolded. */
const minFoldUnits = 3

/** Too many folds would obscure the diagram, so only the longest gaps are folded. */
const maxFolds = 8

/**
 * Splits the time around some events into open and folded segments. `unit` is a typical duration, such as the latency
 * of a message.
 */
export const toSegments = (events: ReadonlyArray<number>, unit: number): ReadonlyArray<Segment> => {
  const times = events.toSorted((a, b) => a - b)
  const [first = 0] = times
  const gaps = times
    .flatMap((to, index) => {
      const from = times[index - 1] ?? to
      return to - from > minFoldUnits * unit ? [{ from: from + unit / 2, to: to - unit / 2 }] : []
    })
    .toSorted((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, maxFolds)
    .toSorted((a, b) => a.from - b.from)
  const open = (from: number, to: number): Segment => ({ from, to, isFolded: false })
  // The axis does not extend before the start of the run.
  const start = Math.max(0, first - unit / 2)
  return [
    ...gaps.flatMap(({ from, to }, index) => [open(gaps[index - 1]?.to ?? start, from), { from, to, isFolded: true }]),
    open(gaps.at(-1)?.to ?? start, (times.at(-1) ?? first) + unit / 2)
  ]
}

/** A segment with its position on the axis. */
export interface Placed extends Segment {
  readonly left: number
  readonly right: number
}

/** An axis: adjacent segments. */
export type Axis = ReadonlyArray<Placed>

/** Lays out segments: folded ones are `fold` wide, the others `scale` per unit of time. */
export const axis = (all: ReadonlyArray<Segment>, scale: number, fold: number): Axis => {
  let left = 0
  return all.map((segment) => {
    const right = left + (segment.isFolded ? fold : scale * (segment.to - segment.from))
    const placed = { ...segment, left, right }
    left = right
    return placed
  })
}

/** Lays out segments to fill `width`. A fold is `fold` wide if there is room. */
export const fitAxis = (all: ReadonlyArray<Segment>, width: number, fold: number): Axis => {
  const folds = all.filter(({ isFolded }) => isFolded).length
  const narrow = Math.min(fold, width / 3 / Math.max(1, folds))
  const open = all.reduce((sum, { from, isFolded, to }) => (isFolded ? sum : sum + to - from), 0)
  return axis(all, (width - folds * narrow) / open, narrow)
}

/** Maps `at` linearly from the range `from`..`to` to the range `low`..`high`, clamped to it. */
const interpolate = (at: number, from: number, to: number, low: number, high: number): number =>
  to === from ? low : low + (high - low) * Math.min(1, Math.max(0, (at - from) / (to - from)))

/** The position of a time on the axis, clamped to its ends. */
export const positionOf = (on: Axis, time: number): number => {
  const found = on.find(({ to }) => time <= to) ?? on.at(-1)
  return found === undefined ? 0 : interpolate(time, found.from, found.to, found.left, found.right)
}

/** The time at a position on the axis. */
export const timeAt = (on: Axis, position: number): number => {
  const found = on.find(({ right }) => position <= right) ?? on.at(-1)
  return found === undefined ? 0 : interpolate(position, found.left, found.right, found.from, found.to)
}

const steps = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()

/** A tick on an axis. */
interface Tick {
  readonly time: number
  readonly position: number
  /** The spacing of the ticks, which determines how many decimals a label needs. */
  readonly step: number
}

/** Chooses ticks at round times, at least `apart` pixels from each other, and none in a fold. */
export const ticksOf = (on: Axis, apart: number): ReadonlyArray<Tick> => {
  const open = on.filter(({ isFolded }) => !isFolded)
  const widest = open.reduce((one, other) => (other.right - other.left > one.right - one.left ? other : one), {
    ...(open[0] ?? { from: 0, to: 1, left: 0, right: 1 })
  })
  const scale = (widest.right - widest.left) / (widest.to - widest.from)
  const step = steps.find((size) => size * scale >= apart) ?? Infinity
  return open.flatMap(({ from, to }) => {
    const first = Math.ceil(from / step)
    const count = Math.max(0, Math.floor(to / step) - first + 1)
    return Array.from({ length: count }, (_, offset) => {
      const time = (first + offset) * step
      return { time, position: positionOf(on, time), step }
    })
  })
}
