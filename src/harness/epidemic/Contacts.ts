/**
 * The messages of a round that can have an effect, a block at a time.
 *
 * Most messages have none: a push goes to a peer that has the value, or a request to a peer that lacks it. Skipping
 * those in a loop of its own, without a branch on the peer's status, makes a round about twice as fast: the processor
 * mispredicts nothing, and loads many statuses at once.
 */
import { noIndex } from "../../node/gossip/data/Sample.ts"
import type { PeerChoice } from "./Mode.ts"
import type { StatusSet } from "./Status.ts"

/** A block stays within the processor's cache. */
const contactsPerBlock = 2048

/** A block of contacts, in the order in which they were chosen. */
export class Contacts {
  /** For each contact: the position of its sender in the list of senders, and its peer. */
  readonly senderPositions: Array<number> = []
  readonly peers: Array<number> = []
  count = 0
  /** How many messages the block's senders have sent, including those that can have no effect. */
  messages = 0
  readonly #choice: PeerChoice
  readonly #statuses: Uint8Array

  constructor(choice: PeerChoice, statuses: Uint8Array) {
    this.#choice = choice
    this.#statuses = statuses
  }

  /**
   * Chooses peers for `senders` from the position `start` on, and keeps the peers whose status is `wanted`. Returns the
   * position at which the next block starts.
   */
  chooseNextBlock(senders: Int32Array, start: number, wanted: StatusSet, nowMs: number): number {
    const { peers, senderPositions } = this
    const choice = this.#choice
    if (choice.chooseOne !== undefined) return this.#chooseOneEach(choice.chooseOne, senders, start, wanted)
    const statuses = this.#statuses
    let count = 0
    let messages = 0
    let position = start
    for (; position < senders.length && count < contactsPerBlock; position++) {
      const peerCount = choice.choose(senders[position] ?? 0, noIndex, nowMs)
      for (let at = 0; at < peerCount; at++) {
        const peer = choice.peers[at] ?? 0
        senderPositions[count] = position
        peers[count] = peer
        count += (wanted >> (statuses[peer] ?? 0)) & 1
      }
      messages += peerCount
    }
    this.count = count
    this.messages = messages
    return position
  }

  /** The textbook case of one peer a round. Without the loop over a node's peers, a run takes a third less time. */
  #chooseOneEach(chooseOne: (node: number) => number, senders: Int32Array, start: number, wanted: StatusSet): number {
    const { peers, senderPositions } = this
    const statuses = this.#statuses
    const end = Math.min(senders.length, start + contactsPerBlock)
    let count = 0
    for (let position = start; position < end; position++) {
      const peer = chooseOne(senders[position] ?? 0)
      senderPositions[count] = position
      peers[count] = peer
      count += (wanted >> (statuses[peer] ?? 0)) & 1
    }
    this.count = count
    this.messages = end - start
    return end
  }
}
