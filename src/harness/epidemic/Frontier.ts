/**
 * The senders of a round whose messages can have an effect: the active nodes with a live peer that lacks the value, and
 * the nodes that lack it and have an active peer. The messages of all other senders are only counted.
 *
 * On a line, a round so costs a few steps instead of one for each node. While the frontier is empty, all rounds until
 * the next change of a status are counted at once.
 */
import * as Graph from "./Graph.ts"
import type { Infection } from "./Infection.ts"
import type { Resolved } from "./Resolved.ts"
import { active, lacking } from "./Status.ts"

/** The nodes that push, or those that pull. */
class Senders {
  /** The mean number of messages that all of them send in a round, and the part of it that the frontier sends. */
  messagesPerRound = 0
  selectedMessagesPerRound = 0
  /** The senders that may be on the frontier. */
  readonly #candidates: Int32Array
  readonly #isCandidate: Uint8Array
  #candidateCount = 0
  readonly #fanoutOf: (node: number) => number

  constructor(nodeCount: number, fanoutOf: (node: number) => number) {
    this.#candidates = new Int32Array(nodeCount)
    this.#isCandidate = new Uint8Array(nodeCount)
    this.#fanoutOf = fanoutOf
  }

  clear(): void {
    this.messagesPerRound = 0
    this.#candidateCount = 0
    this.#isCandidate.fill(0)
  }

  add(node: number): void {
    this.messagesPerRound += this.#fanoutOf(node)
    this.nominate(node)
  }

  remove(node: number): void {
    this.messagesPerRound -= this.#fanoutOf(node)
  }

  /** Makes a sender a candidate for the next selection. */
  nominate(node: number): void {
    if (this.#isCandidate[node] === 1) return
    this.#isCandidate[node] = 1
    this.#candidates[this.#candidateCount++] = node
  }

  /** Returns the candidates that are on the frontier, and drops the others. */
  select(isOnFrontier: (node: number) => boolean): Int32Array {
    let keptCount = 0
    this.selectedMessagesPerRound = 0
    for (let position = 0; position < this.#candidateCount; position++) {
      const node = this.#candidates[position] ?? 0
      if (isOnFrontier(node)) {
        this.#candidates[keptCount++] = node
        this.selectedMessagesPerRound += this.#fanoutOf(node)
      } else {
        this.#isCandidate[node] = 0
      }
    }
    this.#candidateCount = keptCount
    return this.#candidates.subarray(0, keptCount)
  }
}

const hasNeighbour = (
  { neighbours, offsets }: Graph.Graph,
  node: number,
  holds: (peer: number) => boolean
): boolean => {
  for (let at = offsets[node] ?? 0; at < (offsets[node + 1] ?? 0); at++) {
    if (holds(neighbours[at] ?? 0)) return true
  }
  return false
}

/** Follows the statuses of the current value. It assumes that peers are chosen uniformly, and no `stop_after`. */
export class Frontier {
  readonly #options: Resolved
  /** Undefined if any node can send to any other. */
  readonly #graph: Graph.Graph | undefined
  /** For each node, the nodes that can pull from it. Only a user's graph has one-way links. */
  readonly #reversed: Graph.Graph | undefined
  readonly #isActive: (node: number) => boolean
  readonly #isLacking: (node: number) => boolean
  readonly #canDeliver: boolean
  /** Undefined if the mode has no such senders. */
  readonly #pushers: Senders | undefined
  readonly #pullers: Senders | undefined
  #activeCount = 0
  #lackingCount = 0

  constructor(options: Resolved, graph: Graph.Graph | undefined, infection: Infection, statuses: Uint8Array) {
    const { fanout, loss, mode, node_count, topology } = options
    const peerCountOf = (node: number): number =>
      graph === undefined ? node_count - 1 : (graph.offsets[node + 1] ?? 0) - (graph.offsets[node] ?? 0)
    const fanoutOf = (node: number): number => Math.min(fanout === "all" ? Infinity : fanout, peerCountOf(node))
    this.#options = options
    this.#graph = graph
    this.#reversed = graph === undefined || typeof topology === "string" ? graph : Graph.reverse(graph)
    this.#isActive = (node) => statuses[node] === active
    this.#isLacking = (node) => statuses[node] === lacking && infection.isAlive(node)
    this.#canDeliver = loss < 1 && fanout !== 0
    this.#pushers = mode === "pull" ? undefined : new Senders(node_count, fanoutOf)
    this.#pullers = mode === "push" ? undefined : new Senders(node_count, fanoutOf)
  }

  /** Reads all statuses anew. */
  reset(): void {
    this.#pushers?.clear()
    this.#pullers?.clear()
    this.#activeCount = 0
    this.#lackingCount = 0
    for (let node = 0; node < this.#options.node_count; node++) {
      if (this.#isActive(node)) {
        this.#activeCount++
        this.#pushers?.add(node)
      } else if (this.#isLacking(node)) {
        this.#lackingCount++
        this.#pullers?.add(node)
      }
    }
  }

  /** Notes that a node has become active. */
  activate(node: number): void {
    this.#activeCount++
    this.#lackingCount--
    this.#pushers?.add(node)
    if (this.#pullers === undefined) return
    this.#pullers.remove(node)
    if (this.#reversed !== undefined) {
      for (const other of Graph.neighboursOf(this.#reversed, node)) this.#pullers.nominate(other)
    } else if (this.#activeCount === 1) {
      for (let other = 0; other < this.#options.node_count; other++) this.#pullers.nominate(other)
    }
  }

  /** Notes that an active node has stopped. */
  stop(node: number): void {
    this.#activeCount--
    this.#pushers?.remove(node)
  }

  /** The nodes whose pushes of this round must be drawn. */
  selectPushers(): Int32Array | undefined {
    return this.#pushers?.select(
      (node) => this.#isActive(node) && this.#reaches(node, this.#isLacking, this.#lackingCount)
    )
  }

  /** The nodes whose requests of this round must be drawn. */
  selectPullers(): Int32Array | undefined {
    return this.#pullers?.select(
      (node) => this.#isLacking(node) && this.#reaches(node, this.#isActive, this.#activeCount)
    )
  }

  /** How many messages the senders that were not selected send in a round. With a fractional K, that is their mean. */
  countIdleMessages(): number {
    const countOf = (senders: Senders | undefined): number =>
      senders === undefined ? 0 : senders.messagesPerRound - senders.selectedMessagesPerRound
    return countOf(this.#pushers) + countOf(this.#pullers)
  }

  /** Whether a message of this node can arrive at a target. The whole cluster has `targetCount` targets. */
  #reaches(node: number, isTarget: (peer: number) => boolean, targetCount: number): boolean {
    if (!this.#canDeliver || targetCount === 0) return false
    return this.#graph === undefined || hasNeighbour(this.#graph, node, isTarget)
  }
}
