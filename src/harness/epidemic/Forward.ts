/**
 * The mode `forward`, which is the node's own: a node sends a new value on at once, and only once (infect and die).
 */
import type { Infection } from "./Infection.ts"
import type { Mode, PeerChoice } from "./Mode.ts"
import type { Outcome } from "./Outcome.ts"

/** Each node forwards the value to K peers, but not back to its sender. */
export class Forward implements Mode {
  readonly cappedCount = 0
  readonly #infection: Infection
  readonly #choice: PeerChoice
  #messages = 0
  #nowMs = 0

  constructor(infection: Infection, choice: PeerChoice) {
    this.#infection = infection
    this.#choice = choice
  }

  begin(): void {
    this.#messages = 0
    this.#infection.begin()
  }

  advance(maxEvents: number): number {
    const infection = this.#infection
    const { peers } = this.#choice
    let events = 0
    while (events < maxEvents) {
      const nowMs = infection.nextArrivalMs()
      if (nowMs === Infinity) break
      const node = infection.deliver()
      const peerCount = this.#choice.choose(node, infection.senderOf(node), nowMs)
      for (let at = 0; at < peerCount; at++) infection.send(node, peers[at] ?? 0, nowMs)
      this.#nowMs = nowMs
      this.#messages += peerCount
      events += 1 + peerCount
    }
    return events
  }

  hasEnded(): boolean {
    return this.#infection.nextArrivalMs() === Infinity
  }

  finish(): Outcome {
    return this.#infection.finish(this.#nowMs, this.#messages)
  }
}
