/**
 * The modes `push`, `pull` and `push-pull`: gossip in synchronous rounds. docs/gossip/SPREAD.md states their rules.
 *
 * A node's status changes only between two rounds. So all messages of a round see the same statuses, whichever node
 * comes first in a loop, and nothing travels two hops in one round.
 */
import { Contacts, type StatusSet, statusSetOf } from "./Contacts.ts"
import type { Infection } from "./Infection.ts"
import type { Mode, PeerChoice } from "./Mode.ts"
import { maxActiveRounds, type Resolved } from "./Resolved.ts"
import type { Outcome } from "./Outcome.ts"
import type { Reachable } from "./Reachable.ts"

/** The statuses of a node, which are Demers's susceptible, infective and removed. A dead node stays `lacking`. */
const lacking = 0
const active = 1
const stopped = 2

/** The nodes that send a request, and the peers that answer it. */
const pulling = statusSetOf(lacking)
const answering = statusSetOf(active)

/** In each round, the active nodes push the value, the nodes that lack it pull it, or both. */
export class Rounds implements Mode {
  cappedCount = 0
  readonly #options: Resolved
  readonly #infection: Infection
  readonly #contacts: Contacts
  /** The peers to which a push can matter. Without a counter, those are only the peers that lack the value. */
  readonly #pushedStatuses: StatusSet
  /** Undefined if the nodes have a rule of their own for stopping. */
  readonly #reachable: Reachable | undefined

  readonly #statuses: Uint8Array
  /** The active nodes. For each, at the same position: the round in which it stops, and its useless pushes in a row. */
  readonly #activeNodes: Int32Array
  readonly #stopRounds: Float64Array
  readonly #uselessPushes: Int32Array
  #activeCount = 0
  /** The live nodes that lack the value. Empty in the mode `push`. */
  readonly #pullers: Int32Array
  #pullerCount = 0

  /** The round whose messages are sent next. */
  #round = 0
  /** The latest round from which a node is active. */
  #lastRound = 0
  #messages = 0
  #isCapped = false

  constructor(options: Resolved, infection: Infection, choice: PeerChoice, reachable: Reachable | undefined) {
    const { node_count } = options
    this.#options = options
    this.#infection = infection
    this.#reachable = reachable
    this.#statuses = new Uint8Array(node_count)
    this.#contacts = new Contacts(choice, this.#statuses)
    this.#pushedStatuses =
      options.stop_after === undefined ? statusSetOf(lacking) : statusSetOf(lacking, active, stopped)
    this.#activeNodes = new Int32Array(node_count)
    this.#stopRounds = new Float64Array(node_count)
    this.#uselessPushes = new Int32Array(node_count)
    this.#pullers = new Int32Array(node_count)
  }

  begin(): void {
    const first = this.#infection.begin()
    this.#reachable?.begin(first)
    this.#statuses.fill(lacking)
    this.#activeCount = 0
    this.#round = 0
    this.#messages = 0
    this.#isCapped = false
    if (this.#options.mode !== "push") this.#listPullers()
    this.#activateArrivals()
  }

  advance(maxEvents: number): number {
    let events = 0
    while (events < maxEvents && !this.hasEnded()) {
      const messagesBefore = this.#messages
      if (this.#options.mode !== "pull") this.#push()
      this.#pull()
      events += 1 + this.#activeCount + this.#pullerCount + this.#messages - messagesBefore
      this.#round = this.#nextRound()
      this.#stopNodes()
      this.#activateArrivals()
    }
    return events
  }

  hasEnded(): boolean {
    return this.#haveAllReachable() || (this.#activeCount === 0 && this.#infection.nextArrivalMs() === Infinity)
  }

  finish(): Outcome {
    if (this.#isCapped && !this.#haveAllReachable()) this.cappedCount++
    return this.#infection.finish(this.#nowMs(), this.#messages, this.#lastRound)
  }

  #nowMs(): number {
    return this.#round * this.#options.round_ms
  }

  #haveAllReachable(): boolean {
    return this.#reachable?.isEmpty() === true
  }

  #listPullers(): void {
    this.#pullerCount = 0
    for (let node = 0; node < this.#options.node_count; node++) {
      if (this.#infection.isAlive(node)) this.#pullers[this.#pullerCount++] = node
    }
  }

  #push(): void {
    const nowMs = this.#nowMs()
    const contacts = this.#contacts
    const senders = this.#activeNodes.subarray(0, this.#activeCount)
    for (let start = 0; start < senders.length;) {
      start = contacts.chooseNextBlock(senders, start, this.#pushedStatuses, nowMs)
      this.#messages += contacts.messages
      for (let at = 0; at < contacts.count; at++) {
        const position = contacts.senderPositions[at] ?? 0
        const peer = contacts.peers[at] ?? 0
        const isDelivered = this.#infection.send(senders[position] ?? 0, peer, nowMs)
        if (!isDelivered) continue
        this.#uselessPushes[position] = this.#statuses[peer] === lacking ? 0 : (this.#uselessPushes[position] ?? 0) + 1
      }
    }
  }

  #pull(): void {
    const nowMs = this.#nowMs()
    const contacts = this.#contacts
    const senders = this.#pullers.subarray(0, this.#pullerCount)
    for (let start = 0; start < senders.length;) {
      start = contacts.chooseNextBlock(senders, start, answering, nowMs)
      this.#messages += contacts.messages
      for (let at = 0; at < contacts.count; at++) {
        this.#answer(senders[contacts.senderPositions[at] ?? 0] ?? 0, contacts.peers[at] ?? 0, nowMs)
      }
    }
  }

  /** An active peer answers the request of this node, unless the request is lost. */
  #answer(node: number, peer: number, nowMs: number): void {
    const infection = this.#infection
    if (infection.drawLoss()) return
    infection.send(peer, node, nowMs + infection.drawLatencyMs(node, peer))
    this.#messages++
  }

  /** Removes the pullers that have the value now. */
  #prunePullers(): void {
    let keptCount = 0
    for (let position = 0; position < this.#pullerCount; position++) {
      const node = this.#pullers[position] ?? 0
      this.#pullers[keptCount] = node
      keptCount += (pulling >> (this.#statuses[node] ?? 0)) & 1
    }
    this.#pullerCount = keptCount
  }

  /** It skips the rounds in which no node would send. They are many if the latency is much longer than a round. */
  #nextRound(): number {
    const isIdle = this.#activeCount === 0 && this.#pullerCount === 0
    const arrivalRound = isIdle ? Math.ceil(this.#infection.nextArrivalMs() / this.#options.round_ms) : 0
    return Math.max(this.#round + 1, arrivalRound)
  }

  /** Removes the active nodes whose rounds are used up, or whose counter has reached its limit. */
  #stopNodes(): void {
    const { rounds, stop_after = Infinity } = this.#options
    // The oldest active node stands first, so its rounds are used up first.
    if (stop_after === Infinity && this.#round < (this.#stopRounds[0] ?? 0)) return
    let keptCount = 0
    for (let position = 0; position < this.#activeCount; position++) {
      const node = this.#activeNodes[position] ?? 0
      const stopRound = this.#stopRounds[position] ?? 0
      const uselessPushes = this.#uselessPushes[position] ?? 0
      if (uselessPushes >= stop_after) {
        this.#statuses[node] = stopped
      } else if (this.#round >= stopRound) {
        this.#statuses[node] = stopped
        this.#isCapped = rounds === undefined
      } else {
        this.#setActive(keptCount++, node, stopRound, uselessPushes)
      }
    }
    this.#activeCount = keptCount
  }

  /** Activates the nodes at which the value has arrived by the start of this round. */
  #activateArrivals(): void {
    const nowMs = this.#nowMs()
    const stopRound = this.#round + (this.#options.rounds ?? maxActiveRounds)
    while (this.#infection.nextArrivalMs() <= nowMs) {
      const node = this.#infection.deliver()
      this.#statuses[node] = active
      this.#setActive(this.#activeCount++, node, stopRound, 0)
      this.#reachable?.remove(node)
      this.#lastRound = this.#round
    }
    this.#prunePullers()
  }

  #setActive(position: number, node: number, stopRound: number, uselessPushes: number): void {
    this.#activeNodes[position] = node
    this.#stopRounds[position] = stopRound
    this.#uselessPushes[position] = uselessPushes
  }
}
