/**
 * Keeps the messages from one node to another in order, as a TCP connection does. One that is due waits for those
 * before it.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

interface Parcel {
  /** What happens when it leaves its lane; undefined until it is due. */
  arrive: (() => void) | undefined
}

/** Says that a message is due. `arrive` is called once all earlier ones have left the lane. */
export type Release = (arrive: () => void) => void

/** The lanes between all nodes. */
export class Lanes {
  readonly #isBlocked: (node: NodeId) => boolean
  /** By receiver, and then by sender. */
  readonly #lanes = new Map<NodeId, Map<NodeId, Array<Parcel>>>()

  /** Nothing leaves a lane while `isBlocked` holds for one of its ends. */
  constructor(isBlocked: (node: NodeId) => boolean) {
    this.#isBlocked = isBlocked
  }

  /** Takes the next place in a lane. */
  enter(src: NodeId, dest: NodeId): Release {
    const bySender = this.#lanes.get(dest) ?? new Map<NodeId, Array<Parcel>>()
    const lane = bySender.get(src) ?? []
    const parcel: Parcel = { arrive: undefined }
    lane.push(parcel)
    this.#lanes.set(dest, bySender.set(src, lane))
    return (arrive) => {
      parcel.arrive = arrive
      this.#drain(src, dest, lane)
    }
  }

  /** Lets the messages go on that have waited for a node that is no longer blocked. */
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
