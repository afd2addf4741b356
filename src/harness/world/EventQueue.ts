/**
 * Events that are to come, in their order.
 */
import type { Event } from "./Time.ts"

/**
 * A queue of events. The earliest comes first, and events of the same time come in the order in which they were added.
 *
 * This is a binary heap with an array for each part of its entries. A large cluster has thousands of events waiting.
 * Comparing numbers that lie side by side in memory is faster than visiting as many objects, few of which are in the
 * processor's cache.
 */
export class EventQueue {
  readonly #times: Array<number> = []
  /** How many events had been added before each one. */
  readonly #orders: Array<number> = []
  readonly #events: Array<Event> = []
  #count = 0

  /** How many events are waiting. */
  get size(): number {
    return this.#events.length
  }

  /** The time of the next event; undefined if there is none. */
  get nextTime(): number | undefined {
    return this.#times[0]
  }

  /** Adds an event. */
  push(time: number, event: Event): void {
    const order = this.#count++
    let at = this.size
    while (at > 0) {
      const parent = (at - 1) >> 1
      if (this.#isBefore(parent, time, order)) break
      this.#move(parent, at)
      at = parent
    }
    this.#put(at, time, order, event)
  }

  /** Takes the next event. */
  pop(): Event | undefined {
    const [next] = this.#events
    const time = this.#times.pop()
    const order = this.#orders.pop()
    const event = this.#events.pop()
    const { size } = this
    if (time === undefined || order === undefined || event === undefined || size === 0) return next
    let at = 0
    for (let child = 1; child < size; child = 2 * at + 1) {
      if (child + 1 < size && this.#isBefore(child + 1, this.#timeAt(child), this.#orderAt(child))) child++
      if (!this.#isBefore(child, time, order)) break
      this.#move(child, at)
      at = child
    }
    this.#put(at, time, order, event)
    return next
  }

  #timeAt(at: number): number {
    return this.#times[at] ?? Infinity
  }

  #orderAt(at: number): number {
    return this.#orders[at] ?? Infinity
  }

  /** Whether the event in this place comes before one of this time and order. */
  #isBefore(at: number, time: number, order: number): boolean {
    const ours = this.#timeAt(at)
    return ours < time || (ours === time && this.#orderAt(at) < order)
  }

  #move(from: number, to: number): void {
    const event = this.#events[from]
    if (event !== undefined) this.#put(to, this.#timeAt(from), this.#orderAt(from), event)
  }

  #put(at: number, time: number, order: number, event: Event): void {
    this.#times[at] = time
    this.#orders[at] = order
    this.#events[at] = event
  }
}
