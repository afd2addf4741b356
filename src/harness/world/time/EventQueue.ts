/**
 * The priority queue of scheduled events.
 */

/** Events of one time, in the order of their insertion. Those before `head` have been removed. */
interface Bucket<Event> {
  readonly time: number
  /** Orders the buckets of one time by their creation. */
  readonly sequence: number
  readonly events: Array<Event>
  head: number
}

const isBefore = (a: Bucket<unknown>, b: Bucket<unknown>): boolean =>
  a.time < b.time || (a.time === b.time && a.sequence < b.sequence)

const slotCount = 1024

const slotOf = (time: number): number => time & (slotCount - 1)

/**
 * Orders events by time, and events of the same time by insertion.
 *
 * It is a binary heap of buckets. Latencies are whole ms, so the many pending events of a large cluster share few
 * times, and most operations touch no heap. A new event joins the newest bucket of its slot, as in a timing wheel, if
 * that bucket has the same time.
 */
export class EventQueue<Event> {
  readonly #heap: Array<Bucket<Event>> = []
  readonly #slots: Array<Bucket<Event> | undefined> = Array.from({ length: slotCount })
  #bucketCount = 0
  #size = 0

  /** The number of pending events. */
  get size(): number {
    return this.#size
  }

  /** The time of the next event; undefined if there is none. */
  get nextTime(): number | undefined {
    return this.#heap[0]?.time
  }

  /** The next event, which stays in the queue; undefined if there is none. */
  get nextEvent(): Event | undefined {
    const bucket = this.#heap[0]
    return bucket?.events[bucket.head]
  }

  /** Adds an event. */
  push(time: number, event: Event): void {
    const bucket = this.#slots[slotOf(time)]
    if (bucket !== undefined && bucket.time === time) bucket.events.push(event)
    else this.#insert({ time, sequence: this.#bucketCount++, events: [event], head: 0 })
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
    this.#slots[slotOf(bucket.time)] = bucket
    let index = heap.length
    while (index > 0) {
      const parentIndex = (index - 1) >> 1
      const parent = heap[parentIndex]
      if (parent === undefined || isBefore(parent, bucket)) break
      heap[index] = parent
      index = parentIndex
    }
    heap[index] = bucket
  }

  #removeRoot(root: Bucket<Event>): void {
    const heap = this.#heap
    if (this.#slots[slotOf(root.time)] === root) this.#slots[slotOf(root.time)] = undefined
    const last = heap.pop()
    if (last === undefined || last === root) return
    let index = 0
    for (let left = 1; left < heap.length; left = 2 * index + 1) {
      const leftChild = heap[left] ?? last
      const rightChild = heap[left + 1]
      const isRight = rightChild !== undefined && isBefore(rightChild, leftChild)
      const child = isRight ? rightChild : leftChild
      if (isBefore(last, child)) break
      heap[index] = child
      index = isRight ? left + 1 : left
    }
    heap[index] = last
  }
}
