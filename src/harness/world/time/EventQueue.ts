/**
 * The priority queue of scheduled events.
 */

/** The events of one time, in the order of their insertion. Those before `head` have been removed. */
interface Bucket<Event> {
  readonly time: number
  readonly events: Array<Event>
  head: number
}

/**
 * Orders events by time, and events of the same time by insertion.
 *
 * It is a binary heap of buckets, one for each distinct time. Latencies are whole ms, so the many pending events of a
 * large cluster share few times, and most operations touch no heap.
 */
export class EventQueue<Event> {
  readonly #heap: Array<Bucket<Event>> = []
  readonly #buckets = new Map<number, Bucket<Event>>()
  #size = 0

  /** The number of pending events. */
  get size(): number {
    return this.#size
  }

  /** The time of the next event; undefined if there is none. */
  get nextTime(): number | undefined {
    return this.#heap[0]?.time
  }

  /** Adds an event. */
  push(time: number, event: Event): void {
    const bucket = this.#buckets.get(time)
    if (bucket === undefined) this.#insert({ time, events: [event], head: 0 })
    else bucket.events.push(event)
    this.#size++
  }

  /** Removes and returns the earliest event. */
  pop(): Event | undefined {
    const bucket = this.#heap[0]
    if (bucket === undefined) return undefined
    const event = bucket.events[bucket.head++]
    if (bucket.head === bucket.events.length) this.#removeRoot(bucket)
    this.#size--
    return event
  }

  #insert(bucket: Bucket<Event>): void {
    const heap = this.#heap
    this.#buckets.set(bucket.time, bucket)
    let index = heap.length
    while (index > 0) {
      const parentIndex = (index - 1) >> 1
      const parent = heap[parentIndex]
      if (parent === undefined || parent.time < bucket.time) break
      heap[index] = parent
      index = parentIndex
    }
    heap[index] = bucket
  }

  #removeRoot(root: Bucket<Event>): void {
    const heap = this.#heap
    this.#buckets.delete(root.time)
    const last = heap.pop()
    if (last === undefined || last === root) return
    let index = 0
    for (let left = 1; left < heap.length; left = 2 * index + 1) {
      const childIndex = (heap[left + 1]?.time ?? Infinity) < (heap[left]?.time ?? Infinity) ? left + 1 : left
      const child = heap[childIndex]
      if (child === undefined || last.time < child.time) break
      heap[index] = child
      index = childIndex
    }
    heap[index] = last
  }
}
