/**
 * Keeps the messages from one node to another in order, as a TCP connection does. Each pair of sender and receiver has
 * a FIFO queue, called a lane. A message whose latency has elapsed still waits for the earlier messages in its lane.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

interface Parcel {
  /** Delivers the message; undefined until its latency has elapsed. */
  arrive: (() => void) | undefined
}

/** Marks a message's latency as elapsed. `arrive` is called once all earlier messages have left the lane. */
export type Release = (arrive: () => void) => void

/** The lanes between all nodes. */
export class Lanes {
  readonly #isBlocked: (node: NodeId) => boolean
  /** By receiver, and then by sender. */
  readonly #lanes = new Map<NodeId, Map<NodeId, Array<Parcel>>>()

  /** A lane delivers nothing while `isBlocked` is true for its sender or its receiver. */
  constructor(isBlocked: (node: NodeId) => boolean) {
    this.#isBlocked = isBlocked
  }

  /** Appends a message to the lane from `src` to `dest`. Call the result when the message's latency has elapsed. */
  enter(src: NodeId, dest: NodeId): Release {
    const bySender = this.#lanes.getOrInsertComputed(dest, () => new Map())
    const lane = bySender.getOrInsert(src, [])
    const parcel: Parcel = { arrive: undefined }
    lane.push(parcel)
    return (arrive) => {
      parcel.arrive = arrive
      this.#drain(src, dest, lane)
    }
  }

  /** Delivers the waiting messages of every lane that is no longer blocked. */
  unblock(): void {
    for (const [dest, bySender] of this.#lanes) for (const [src, lane] of bySender) this.#drain(src, dest, lane)
  }

  #drain(src: NodeId, dest: NodeId, lane: Array<Parcel>): void {
    if (this.#isBlocked(src) || this.#isBlocked(dest)) return
    for (let arrive = lane[0]?.arrive; arrive !== undefined; arrive = lane[0]?.arrive) {
      lane.shift()
      arrive()
    }
  }
}
