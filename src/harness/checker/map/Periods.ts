/**
 * Sets of time intervals that answer overlap queries in O(log n).
 */
import * as Arr from "effect/Array"
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"

/** A closed interval, in ms since the start. */
export interface Period {
  readonly from: number
  readonly to: number
}

/** Periods, which may overlap each other. */
export class Periods<P extends Period = Period> {
  readonly #byStart: ReadonlyArray<P>
  readonly #byEnd: ReadonlyArray<P>
  /** Prefix sums of the weights, in both orders. */
  readonly #weightStarted: ReadonlyArray<number>
  readonly #weightEnded: ReadonlyArray<number>
  /** For each period in the order of ends, the earliest start of it and all later ones. */
  readonly #earliestStarts: ReadonlyArray<number>

  /** `weightOf` gives the numbers that {@link weight} sums. Default: the length of each period. */
  constructor(periods: ReadonlyArray<P>, weightOf = ({ from, to }: P) => to - from) {
    this.#byStart = periods.toSorted((a, b) => a.from - b.from)
    this.#byEnd = periods.toSorted((a, b) => a.to - b.to)
    this.#weightStarted = Arr.scan(this.#byStart, 0, (sum, period) => sum + weightOf(period))
    this.#weightEnded = Arr.scan(this.#byEnd, 0, (sum, period) => sum + weightOf(period))
    this.#earliestStarts = Arr.scanRight(this.#byEnd, Infinity, (earliest, { from }) => Math.min(earliest, from))
  }

  #countEndedBefore(atMs: number): number {
    return firstIndexWhere(this.#byEnd, ({ to }) => to >= atMs)
  }

  /** The earliest start of a period that has not ended before this time; infinite if there is none. */
  nextStart(atMs: number): number {
    return this.#earliestStarts[this.#countEndedBefore(atMs)] ?? Infinity
  }

  /** Whether any period overlaps this interval. */
  overlaps(fromMs: number, toMs: number): boolean {
    return this.nextStart(fromMs) <= toMs
  }

  /** The sum of the weights of the periods that overlap this interval. */
  weight(fromMs: number, toMs: number): number {
    const started = firstIndexWhere(this.#byStart, ({ from }) => from > toMs)
    return (this.#weightStarted[started] ?? 0) - (this.#weightEnded[this.#countEndedBefore(fromMs)] ?? 0)
  }

  /** The periods that overlap this interval. */
  overlapping(fromMs: number, toMs: number): ReadonlyArray<P> {
    return this.#byEnd.slice(this.#countEndedBefore(fromMs)).filter(({ from }) => from <= toMs)
  }

  /** Since when periods have covered all time up to `atMs` without a gap; infinite if none lasts beyond `atMs`. */
  coveredSince(atMs: number): number {
    // If one period ends just as the next begins, a message may slip through. So a period does not cover its own end.
    const startOfCover = (ms: number) =>
      this.#earliestStarts[firstIndexWhere(this.#byEnd, ({ to }) => to > ms)] ?? Infinity
    let sinceMs = startOfCover(atMs)
    if (sinceMs > atMs) return Infinity
    while (startOfCover(sinceMs) < sinceMs) sinceMs = startOfCover(sinceMs)
    return sinceMs
  }

  /** The periods that end within this interval. */
  endingIn(fromMs: number, toMs: number): ReadonlyArray<P> {
    const end = firstIndexWhere(this.#byEnd, ({ to }) => to > toMs)
    return this.#byEnd.slice(this.#countEndedBefore(fromMs), end)
  }
}
