/**
 * An axis of time on which long stretches without events are folded.
 *
 * A value may take 50 ms from node to node and wait 4 s for a partition to end. Drawn to scale, all that happens to it would be a
 * hair's breadth. So a stretch in which nothing happens takes little room, however long it is.
 */

/** A stretch of time. Nothing happens in a folded one. */
export interface Stretch {
  readonly from: number
  readonly to: number
  readonly isFolded: boolean
}

/** Without events, this many units of time are folded. What is next to an event stays: half a unit on each side. */
const foldedFrom = 3

/** More folds than this would hide what they are to show, so only the longest are made. */
const maxFolds = 8

/**
 * The time around some events as stretches. `unit` is a time in which something happens, such as that of a message from node to
 * node.
 */
export const stretches = (events: ReadonlyArray<number>, unit: number): ReadonlyArray<Stretch> => {
  const times = events.toSorted((a, b) => a - b)
  const [first = 0] = times
  const gaps = times
    .flatMap((to, place) => {
      const from = times[place - 1] ?? to
      return to - from > foldedFrom * unit ? [{ from: from + unit / 2, to: to - unit / 2 }] : []
    })
    .toSorted((a, b) => b.to - b.from - (a.to - a.from))
    .slice(0, maxFolds)
    .toSorted((a, b) => a.from - b.from)
  const open = (from: number, to: number): Stretch => ({ from, to, isFolded: false })
  // Nothing is before the start of the run.
  const start = Math.max(0, first - unit / 2)
  return [
    ...gaps.flatMap(({ from, to }, place) => [open(gaps[place - 1]?.to ?? start, from), { from, to, isFolded: true }]),
    open(gaps.at(-1)?.to ?? start, (times.at(-1) ?? first) + unit / 2)
  ]
}

/** A stretch and its place on an axis. */
export interface Placed extends Stretch {
  readonly left: number
  readonly right: number
}

/** An axis: stretches side by side. */
export type Axis = ReadonlyArray<Placed>

/** Puts stretches side by side: folded ones are `fold` long, the others `scale` for each unit of time. */
export const axis = (all: ReadonlyArray<Stretch>, scale: number, fold: number): Axis => {
  let left = 0
  return all.map((stretch) => {
    const right = left + (stretch.isFolded ? fold : scale * (stretch.to - stretch.from))
    const placed = { ...stretch, left, right }
    left = right
    return placed
  })
}

/** Puts stretches side by side so that they fill this width. A fold is `fold` wide if there is room. */
export const fitted = (all: ReadonlyArray<Stretch>, width: number, fold: number): Axis => {
  const folds = all.filter(({ isFolded }) => isFolded).length
  const narrow = Math.min(fold, width / 3 / Math.max(1, folds))
  const open = all.reduce((sum, { from, isFolded, to }) => (isFolded ? sum : sum + to - from), 0)
  return axis(all, (width - folds * narrow) / open, narrow)
}

/** The value of `to…` where `at` is on the way from `from` to `to`; not beyond either. */
const between = (at: number, from: number, to: number, low: number, high: number): number =>
  to === from ? low : low + (high - low) * Math.min(1, Math.max(0, (at - from) / (to - from)))

/** Where a time is on the axis. A time before or after it is at its beginning or end. */
export const placeOf = (on: Axis, time: number): number => {
  const found = on.find(({ to }) => time <= to) ?? on.at(-1)
  return found === undefined ? 0 : between(time, found.from, found.to, found.left, found.right)
}

/** The time at a place on the axis. */
export const timeAt = (on: Axis, place: number): number => {
  const found = on.find(({ right }) => place <= right) ?? on.at(-1)
  return found === undefined ? 0 : between(place, found.left, found.right, found.from, found.to)
}

const steps = Array.from({ length: 12 }, (_, power) => [1, 2, 5].map((digit) => digit * 10 ** power)).flat()

/** A time that is marked on an axis. */
interface Mark {
  readonly time: number
  readonly place: number
  /** How far the next one is away, if no fold is between them: the text of a mark tells it from that one. */
  readonly step: number
}

/** The times to mark on an axis: round ones, at least `apart` from one another, and none in a fold. */
export const marks = (on: Axis, apart: number): ReadonlyArray<Mark> => {
  const open = on.filter(({ isFolded }) => !isFolded)
  const widest = open.reduce((one, other) => (other.right - other.left > one.right - one.left ? other : one), {
    ...(open[0] ?? { from: 0, to: 1, left: 0, right: 1 })
  })
  const scale = (widest.right - widest.left) / (widest.to - widest.from)
  const step = steps.find((size) => size * scale >= apart) ?? Infinity
  return open.flatMap(({ from, to }) => {
    const first = Math.ceil(from / step)
    const count = Math.max(0, Math.floor(to / step) - first + 1)
    return Array.from({ length: count }, (_, more) => {
      const time = (first + more) * step
      return { time, place: placeOf(on, time), step }
    })
  })
}
