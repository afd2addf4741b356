/**
 * The ideal network: no message waits for another. Each is delivered when it is due, unless its sender is cut off at that moment.
 *
 * A test can keep messages back, deliver them by hand, and lose them.
 */
import type { Transmission } from "../history/History.ts"
import type { Carrier, Post } from "./Network.ts"

/** A network on which no message waits for another. */
export class Ideal implements Post {
  readonly #carrier: Carrier
  /** The messages that have been neither delivered nor lost, in the order sent. */
  readonly #inFlight = new Set<Transmission>()
  /** Those of them that are due but kept back, in the order in which they arrived; undefined if none is kept back. */
  #held: Set<Transmission> | undefined

  constructor(carrier: Carrier) {
    this.#carrier = carrier
  }

  get inFlight(): ReadonlyArray<Transmission> {
    return [...this.#inFlight]
  }

  put(transmission: Transmission, deadline: number): void {
    this.#inFlight.add(transmission)
    this.#carrier.time.at(deadline, () => this.#arrive(transmission))
  }

  /** Delivers a message, whether it has arrived or not. */
  deliver(transmission: Transmission): void {
    this.lose(transmission)
    this.#carrier.deliver(transmission)
  }

  /** Takes a message out of the network. */
  lose(transmission: Transmission): void {
    this.#inFlight.delete(transmission)
    this.#held?.delete(transmission)
  }

  /** Keeps messages back from now on. */
  hold(): void {
    this.#held ??= new Set()
  }

  /** Delivers what was kept back, one after the other, and keeps nothing back any more. */
  release(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const transmission of held) this.#carrier.time.after(0, () => this.#arrive(transmission))
  }

  #arrive(transmission: Transmission): void {
    if (!this.#inFlight.has(transmission)) return
    if (this.#held !== undefined) this.#held.add(transmission)
    else if (this.#carrier.dropIfCut(transmission)) this.lose(transmission)
    else this.deliver(transmission)
  }
}
