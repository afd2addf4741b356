/**
 * Measures the values of `spread` as they arrive at the nodes. The arrivals of a value come in the order of their
 * times, so a quantile needs no sorting.
 */
import { Arrivals, type Curve } from "../checker/propagation/Curve.ts"
import type { Outcome } from "./Outcome.ts"

/** The arrivals of the current value, and the curve of the values that are finished. */
export class Tally {
  /** How many nodes have got the current value. */
  reached = 0
  #hops = 0

  readonly #live: number
  /** The times of the current value. They join the curve only when the value is finished. */
  readonly #timesMs: Float64Array
  readonly #arrivals = new Arrivals()
  #finishedCount = 0

  constructor(live: number) {
    this.#live = live
    this.#timesMs = new Float64Array(live)
  }

  /** Counts the value's first arrival at a node. */
  addArrival(atMs: number, hop: number): void {
    this.#timesMs[this.reached++] = atMs
    this.#hops = Math.max(this.#hops, hop)
  }

  /** Returns the outcome of the current value, and begins the next. */
  finishValue(value: number, messages: number, lastRound: number | undefined): Outcome {
    const timesMs = this.#timesMs.subarray(0, this.reached)
    let sumMs = 0
    // Many arrivals share their time, so each run of equal times is added at once.
    for (let start = 0, end = 1; start < timesMs.length; end++) {
      const atMs = timesMs[start] ?? 0
      if (end < timesMs.length && timesMs[end] === atMs) continue
      sumMs += (end - start) * atMs
      this.#arrivals.add(atMs, end - start)
      start = end
    }
    const to50Ms = this.#timeUntil(500)
    const to99Ms = this.#timeUntil(990)
    const to999Ms = this.#timeUntil(999)
    const outcome: Outcome = {
      value,
      live: this.#live,
      reached: this.reached,
      messages,
      mean_ms: sumMs / this.reached,
      last_ms: timesMs.at(-1) ?? 0,
      hops: this.#hops,
      ...(lastRound !== undefined && { last_round: lastRound }),
      ...(to50Ms !== undefined && { to_50_ms: to50Ms }),
      ...(to99Ms !== undefined && { to_99_ms: to99Ms }),
      ...(to999Ms !== undefined && { to_99_9_ms: to999Ms })
    }
    this.reached = 0
    this.#hops = 0
    this.#finishedCount++
    return outcome
  }

  /** The mean curve of the values that are finished. */
  toCurve(): Curve {
    return this.#arrivals.toCurve(this.#finishedCount * this.#live)
  }

  /** When this share of the live nodes had the value; undefined if it never had. An integer keeps the rank exact. */
  #timeUntil(perMille: number): number | undefined {
    const rank = Math.ceil((perMille * this.#live) / 1000)
    return rank <= this.reached ? this.#timesMs[rank - 1] : undefined
  }
}
