/**
 * The pending timers of one process, ordered by deadline and then by insertion. Unlike the world's `EventQueue`, it can
 * remove a timer, so that a cancelled timer does not wake the process for a needless step.
 *
 * The Node.js shim bundles this module, so it must not import Effect.
 */
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"

/** A timer. Its deadline must not change while it is queued. */
export interface Timer {
  readonly deadlineNs: number
}

/** A sorted array. Most timers are added at its end. */
export class TimerQueue<T extends Timer> {
  readonly #timers: Array<T> = []

  /** The timer that is due first. */
  get first(): T | undefined {
    return this.#timers[0]
  }

  add(timer: T): void {
    this.#timers.splice(this.#countUntil(timer.deadlineNs), 0, timer)
  }

  /** Removes a timer, and returns whether it was queued. */
  remove(timer: T): boolean {
    const index = this.#timers.lastIndexOf(timer, this.#countUntil(timer.deadlineNs) - 1)
    if (index !== -1) this.#timers.splice(index, 1)
    return index !== -1
  }

  /** The number of timers that are due by this time. */
  #countUntil(deadlineNs: number): number {
    return firstIndexWhere(this.#timers, (timer) => timer.deadlineNs > deadlineNs)
  }
}
