/**
 * What the two kinds of gossip in `spread` have in common: forwarding once (Forward.ts), and rounds (Rounds.ts).
 */
import type { FastRng } from "../world/Rng.ts"
import type { Outcome } from "./Outcome.ts"
import type { Sampler } from "./Sampler.ts"

/** Decides who sends the current value, and when. */
export interface Mode {
  /** Gives the next value to its first node. */
  readonly begin: () => void
  /** Runs about `maxEvents` sends and deliveries, or fewer if the value ends. Returns how many it has run. */
  readonly advance: (maxEvents: number) => number
  readonly hasEnded: () => boolean
  /** Returns the outcome of a value that has ended. */
  readonly finish: () => Outcome
  /** How many of the finished values have ended only because a node may be active for `maxActiveRounds` at most. */
  readonly cappedCount: number
}

/** Chooses K peers for one node after another. */
export class PeerChoice {
  /** Begins with the peers of the latest choice. */
  readonly peers: Array<number> = []
  /** Does the same as {@link choose} without a sender, if K is exactly 1 and the sampler has this shortcut. */
  readonly chooseOne: Sampler["takeOne"]
  readonly #sampler: Sampler
  readonly #random: FastRng
  readonly #wholeFanout: number
  /** The probability that a node takes one peer more. */
  readonly #fraction: number

  constructor(sampler: Sampler, meanFanout: number, random: FastRng) {
    this.chooseOne = meanFanout === 1 ? sampler.takeOne : undefined
    this.#sampler = sampler
    this.#random = random
    this.#wholeFanout = Math.floor(meanFanout)
    this.#fraction = meanFanout - this.#wholeFanout
  }

  /** Chooses the peers of `node`, but not `sender`, which may be `noIndex`. Returns how many there are. */
  choose(node: number, sender: number, atMs: number): number {
    const fanout = this.#random.flipCoin(this.#fraction) ? this.#wholeFanout + 1 : this.#wholeFanout
    return this.#sampler.take(node, fanout, sender, atMs, this.peers)
  }
}
