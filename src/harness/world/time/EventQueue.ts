/**
 * The priority queue of scheduled events.
 */
import type { Event } from "./Time.ts"

/**
 * Orders events by time, and events of the same time by insertion.
 *
 * It is a binary heap in struct-of-arrays layout. A large cluster has thousands of pending events, and comparing
 * adjacent numbers is faster than chasing pointers to objects that are mostly not in the CPU cache.
 */
export class EventQueue {
  readonly #times: Array<number> = []
  /** The insertion sequence number of each event, which breaks ties. */
  readonly #sequences: Array<number> = []
  readonly #events: Array<Event> = []
  #count = 0

  /** The number of pending events. */
  get size(): number {
    return this.#events.length
  }

  /** The time of the next event; undefined if there is none. */
  get nextTime(): number | undefined {
    return this.#times[0]
  }

  /** Adds an event. */
  push(time: number, event: Event): void {
    const sequence = this.#count++
    let index = this.size
    while (index > 0) {
      const parent = (index - 1) >> 1
      if (this.#isBefore(parent, time, sequence)) break
      this.#move(parent, index)
      index = parent
    }
    this.#put(index, time, sequence, event)
  }

  /** Removes and returns the earliest event. */
  pop(): Event | undefined {
    const [next] = this.#events
    const time = this.#times.pop()
    const sequence = this.#sequences.pop()
    const event = this.#events.pop()
    const { size } = this
    if (time === undefined || sequence === undefined || event === undefined || size === 0) return next
    let index = 0
    for (let child = 1; child < size; child = 2 * index + 1) {
      if (child + 1 < size && this.#isBefore(child + 1, this.#timeAt(child), this.#sequenceAt(child))) child++
      if (!this.#isBefore(child, time, sequence)) break
      this.#move(child, index)
      index = child
    }
    this.#put(index, time, sequence, event)
    return next
  }

  #timeAt(index: number): number {
    return this.#times[index] ?? Infinity
  }

  #sequenceAt(index: number): number {
    return this.#sequences[index] ?? Infinity
  }

  /** Whether the event at `index` precedes one with this time and sequence number. */
  #isBefore(index: number, time: number, sequence: number): boolean {
    const timeAtIndex = this.#timeAt(index)
    return timeAtIndex < time || (timeAtIndex === time && this.#sequenceAt(index) < sequence)
  }

  #move(from: number, to: number): void {
    const event = this.#events[from]
    if (event !== undefined) this.#put(to, this.#timeAt(from), this.#sequenceAt(from), event)
  }

  #put(index: number, time: number, sequence: number, event: Event): void {
    this.#times[index] = time
    this.#sequences[index] = sequence
    this.#events[index] = event
  }
}
