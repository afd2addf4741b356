/**
 * The two places where messages wait inside the broker: a stalled route between its servers, and the queue of a slow
 * node. Both are FIFO.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { type Cut, overlapping, type Undo } from "../../faults/Injector.ts"
import type { Time } from "../time/Time.ts"

/** A stalled route: the links that it blocks, and the deliveries that wait for the stall to end. */
interface Hold {
  readonly isHeld: Cut
  readonly held: Array<() => void>
}

/** The queue of messages to a slow node. It delivers one message every `eachMs`. */
class Throttle {
  readonly #time: Time
  readonly #queue: Array<() => void> = []
  #eachMs = 0
  #isBusy = false

  constructor(time: Time) {
    this.#time = time
  }

  readonly set: (eachMs: number) => Undo = overlapping(0, (eachMs) => (this.#eachMs = eachMs))

  pass(deliver: () => void): void {
    this.#queue.push(deliver)
    this.#drain()
  }

  #drain(): void {
    while (!this.#isBusy && this.#queue.length > 0) {
      this.#isBusy = this.#eachMs > 0
      if (this.#isBusy) this.#time.after(this.#eachMs, this.#onIdle)
      this.#queue.shift()?.()
    }
  }

  readonly #onIdle = (): void => {
    this.#isBusy = false
    this.#drain()
  }
}

/** The backlogs of a broker. */
export class Backlogs {
  readonly #time: Time
  readonly #holds = new Set<Hold>()
  readonly #throttles = new Map<NodeId, Throttle>()

  constructor(time: Time) {
    this.#time = time
  }

  hold(isHeld: Cut): Undo {
    const hold: Hold = { isHeld, held: [] }
    this.#holds.add(hold)
    return () => {
      this.#holds.delete(hold)
      for (const release of hold.held.splice(0)) release()
    }
  }

  throttle(node: NodeId, eachMs: number): Undo {
    return this.#throttles.getOrInsertComputed(node, () => new Throttle(this.#time)).set(eachMs)
  }

  /**
   * Calls `deliver` once the message has passed all stalled routes and its receiver's queue. A pong (`src` equals
   * `dest`) comes from the node's own server, so stalled routes do not delay it.
   */
  pass(src: NodeId, dest: NodeId, deliver: () => void): void {
    for (const { held, isHeld } of this.#holds) {
      if (src !== dest && isHeld(src, dest)) return void held.push(() => this.pass(src, dest, deliver))
    }
    const throttle = this.#throttles.get(dest)
    return throttle === undefined ? deliver() : throttle.pass(deliver)
  }
}
