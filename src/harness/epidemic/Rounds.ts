/**
 * The modes `push`, `pull` and `push-pull`: gossip in synchronous rounds. docs/gossip/SPREAD.md states their rules.
 *
 * A node's status changes only between two rounds. So all messages of a round see the same statuses, whichever node
 * comes first in a loop, and nothing travels two hops in one round.
 *
 * At first, a run draws the peer of every message, which is quickest while many messages have an effect. Once a value
 * takes very long, the run draws only the messages of its `Frontier`, and counts the others.
 */
import { Contacts } from "./Contacts.ts"
import type { Frontier } from "./Frontier.ts"
import type { Infection } from "./Infection.ts"
import type { Mode, PeerChoice } from "./Mode.ts"
import { maxActiveRounds, type Resolved } from "./Resolved.ts"
import type { Outcome } from "./Outcome.ts"
import type { Reachable } from "./Reachable.ts"
import { active, lacking, type StatusSet, statusSetOf, stopped } from "./Status.ts"

/** The nodes that send a request, and the peers that answer it. */
const pulling = statusSetOf(lacking)
const answering = statusSetOf(active)

const nobody = new Int32Array()

/** A round takes about as long as this many messages, even if it has none. */
const eventsPerRound = 100

/** The parts of a run in rounds. */
export interface Parts {
  readonly infection: Infection
  readonly choice: PeerChoice
  /** Undefined if the nodes have a rule of their own for stopping. */
  readonly reachable: Reachable | undefined
  /** Undefined if every message must be drawn. */
  readonly makeFrontier: ((statuses: Uint8Array) => Frontier) | undefined
  /** The run turns to its frontier once a value has taken this many events. */
  readonly eventsBeforeFrontier: number
}

/** In each round, the active nodes push the value, the nodes that lack it pull it, or both. */
export class Rounds implements Mode {
  cappedCount = 0
  readonly #options: Resolved
  readonly #infection: Infection
  readonly #contacts: Contacts
  /** The peers to which a push can matter. Without a counter, those are only the peers that lack the value. */
  readonly #pushedStatuses: StatusSet
  readonly #reachable: Parts["reachable"]
  readonly #makeFrontier: Parts["makeFrontier"]
  readonly #eventsBeforeFrontier: number
  #frontier: Frontier | undefined

  readonly #statuses: Uint8Array
  /**
   * The active nodes, oldest first, from `#activeStart` up to `#activeEnd`. For each, at the same position: the round
   * in which it stops, and its useless pushes in a row. With that counter, `#activeStart` stays 0.
   */
  readonly #activeNodes: Int32Array
  readonly #stopRounds: Float64Array
  readonly #uselessPushes: Int32Array
  #activeStart = 0
  #activeEnd = 0
  /** The live nodes that lack the value. Empty in the mode `push`, and with a frontier. */
  readonly #pullers: Int32Array
  #pullerCount = 0

  /** The round whose messages are sent next. */
  #round = 0
  /** The latest round from which a node is active. */
  #lastRound = 0
  #messages = 0
  #events = 0
  #isCapped = false

  constructor(options: Resolved, { choice, eventsBeforeFrontier, infection, makeFrontier, reachable }: Parts) {
    const { node_count } = options
    this.#options = options
    this.#infection = infection
    this.#reachable = reachable
    this.#makeFrontier = makeFrontier
    this.#eventsBeforeFrontier = eventsBeforeFrontier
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
    this.#activeStart = 0
    this.#activeEnd = 0
    this.#round = 0
    this.#messages = 0
    this.#events = 0
    this.#isCapped = false
    if (this.#frontier !== undefined) this.#frontier.reset()
    else if (this.#options.mode !== "push") this.#listPullers()
    this.#activateArrivals()
  }

  advance(maxEvents: number): number {
    const eventsBefore = this.#events
    while (this.#events - eventsBefore < maxEvents && !this.hasEnded()) {
      this.#turnToFrontierIfSlow()
      this.#events += this.#sendRound()
      if (this.#options.stop_after === undefined) this.#stopOldest()
      else this.#stopByCounter(this.#options.stop_after)
      this.#activateArrivals()
    }
    return this.#events - eventsBefore
  }

  hasEnded(): boolean {
    return (
      this.#haveAllReachable() ||
      (this.#activeStart === this.#activeEnd && this.#infection.nextArrivalMs() === Infinity)
    )
  }

  finish(): Outcome {
    if (this.#isCapped && !this.#haveAllReachable()) this.cappedCount++
    return this.#infection.finish(this.#nowMs(), Math.round(this.#messages), this.#lastRound)
  }

  /** Sends the messages of this round, and moves on to the next round that can differ. Returns its events. */
  #sendRound(): number {
    const frontier = this.#frontier
    const messagesBefore = this.#messages
    const { mode } = this.#options
    const pushers =
      frontier?.selectPushers() ??
      (mode === "pull" ? nobody : this.#activeNodes.subarray(this.#activeStart, this.#activeEnd))
    const pullers =
      frontier?.selectPullers() ?? (mode === "push" ? nobody : this.#pullers.subarray(0, this.#pullerCount))
    this.#push(pushers)
    this.#pull(pullers)
    const senderCount = pushers.length + pullers.length
    const events = eventsPerRound + senderCount + this.#messages - messagesBefore
    const nextRound = senderCount === 0 ? this.#nextChangeRound() : this.#round + 1
    if (frontier !== undefined) this.#messages += (nextRound - this.#round) * frontier.countIdleMessages()
    this.#round = nextRound
    return events
  }

  #turnToFrontierIfSlow(): void {
    if (this.#frontier !== undefined || this.#makeFrontier === undefined) return
    if (this.#events < this.#eventsBeforeFrontier) return
    this.#frontier = this.#makeFrontier(this.#statuses)
    this.#frontier.reset()
    this.#pullerCount = 0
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

  #push(senders: Int32Array): void {
    const nowMs = this.#nowMs()
    const contacts = this.#contacts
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

  #pull(senders: Int32Array): void {
    const nowMs = this.#nowMs()
    const contacts = this.#contacts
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

  /** The next round in which a status changes, if no node sends until then. */
  #nextChangeRound(): number {
    const arrivalRound = Math.ceil(this.#infection.nextArrivalMs() / this.#options.round_ms)
    const stopRound = this.#activeStart < this.#activeEnd ? (this.#stopRounds[this.#activeStart] ?? 0) : Infinity
    return Math.max(this.#round + 1, Math.min(arrivalRound, stopRound))
  }

  /** Removes the active nodes whose rounds are used up. They are the oldest. */
  #stopOldest(): void {
    while (this.#activeStart < this.#activeEnd && this.#round >= (this.#stopRounds[this.#activeStart] ?? 0)) {
      const node = this.#activeNodes[this.#activeStart++] ?? 0
      this.#statuses[node] = stopped
      this.#frontier?.stop(node)
      this.#isCapped = this.#options.rounds === undefined
    }
  }

  /** Removes the active nodes whose counter has reached its limit, or whose rounds are used up. */
  #stopByCounter(maxUselessPushes: number): void {
    let keptCount = 0
    for (let position = 0; position < this.#activeEnd; position++) {
      const node = this.#activeNodes[position] ?? 0
      const stopRound = this.#stopRounds[position] ?? 0
      const uselessPushes = this.#uselessPushes[position] ?? 0
      if (uselessPushes >= maxUselessPushes) {
        this.#statuses[node] = stopped
      } else if (this.#round >= stopRound) {
        this.#statuses[node] = stopped
        this.#isCapped = this.#options.rounds === undefined
      } else {
        this.#setActive(keptCount++, node, stopRound, uselessPushes)
      }
    }
    this.#activeEnd = keptCount
  }

  /** Activates the nodes at which the value has arrived by the start of this round. */
  #activateArrivals(): void {
    const nowMs = this.#nowMs()
    const stopRound = this.#round + (this.#options.rounds ?? maxActiveRounds)
    while (this.#infection.nextArrivalMs() <= nowMs) {
      const node = this.#infection.deliver()
      this.#statuses[node] = active
      this.#setActive(this.#activeEnd++, node, stopRound, 0)
      this.#frontier?.activate(node)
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
