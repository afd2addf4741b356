/**
 * The ideal network, without head-of-line blocking: each message is delivered when it is due, unless its link is cut at
 * that moment.
 *
 * A test can also hold messages, deliver them manually, and drop them.
 */
import type { Transmission } from "../../history/History.ts"
import type { Router, DeliveryQueue } from "./Network.ts"

/** A delivery queue in which no message waits for another. */
export class Ideal implements DeliveryQueue {
  readonly #router: Router
  /** The messages that have been neither delivered nor lost, in send order. */
  readonly #inFlight = new Set<Transmission>()
  /** The messages that are due but held, in arrival order; undefined unless the network is on hold. */
  #held: Set<Transmission> | undefined

  constructor(router: Router) {
    this.#router = router
  }

  get inFlight(): ReadonlyArray<Transmission> {
    return [...this.#inFlight]
  }

  put(transmission: Transmission, deadline: number): void {
    this.#inFlight.add(transmission)
    this.#router.time.at(deadline, () => this.#arrive(transmission))
  }

  /** Delivers a message now, even if it is not due yet. */
  deliver(transmission: Transmission): void {
    this.lose(transmission)
    this.#router.deliver(transmission)
  }

  /** Removes a message without delivering it. */
  lose(transmission: Transmission): void {
    this.#inFlight.delete(transmission)
    this.#held?.delete(transmission)
  }

  /** Holds all messages from now on, instead of delivering them. */
  hold(): void {
    this.#held ??= new Set()
  }

  /** Ends the hold, and delivers the held messages one at a time. */
  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const transmission of held) this.#router.time.after(0, () => this.#arrive(transmission))
  }

  #arrive(transmission: Transmission): void {
    if (!this.#inFlight.has(transmission)) return
    if (this.#held !== undefined) this.#held.add(transmission)
    else if (this.#router.dropIfCut(transmission)) this.lose(transmission)
    else this.deliver(transmission)
  }
}
