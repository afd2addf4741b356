/**
 * One value on its way through a cluster: the network that carries it, and when each node gets it. All modes share
 * this module, and differ only in who sends to whom, and when.
 *
 * A node is an index into a few arrays, and a message is never built. Only a value's first arrival at a node has an
 * effect, so a message is queued only if it is due before all earlier messages to that node, as in Dijkstra's
 * algorithm.
 */
import { noIndex } from "../../node/gossip/data/Sample.ts"
import { randomIndex } from "../../node/runtime/environment/RandomIndex.ts"
import * as Latency from "../world/network/Latency.ts"
import type { FastRng } from "../world/Rng.ts"
import { EventQueue } from "../world/time/EventQueue.ts"
import { deadCountOf, type Resolved } from "./Resolved.ts"
import type { Outcome } from "./Outcome.ts"
import type { Tally } from "./Tally.ts"

/** A marker in `#arrivalMs`: it is not decided yet whether the node is dead for the current value. */
const livenessUnknown = Infinity

/** A marker: a live node that has no copy of the value, neither received nor in flight. */
const unreached = Number.MAX_VALUE

/** A marker: a dead node. */
const dead = -1

/** The state of the current value. It is mutable, and is reused for the next value, because of its size. */
export class Infection {
  /** The current value. */
  value = 0
  /** The time at which the value's first node got it. All other times count from this one. */
  startMs = 0

  readonly #options: Resolved
  readonly #distribution: Latency.Latency["latency_dist"]
  readonly #random: FastRng
  readonly #tally: Tally
  readonly #queue = new EventQueue<number>()
  /** For each node, the message that brings it the value first: its arrival time, its sender and its hop. */
  readonly #arrivalMs: Float64Array
  readonly #senders: Int32Array
  readonly #hops: Int32Array
  /**
   * The nodes whose liveness was drawn, and those that have got the value; a node may be both. Only these are reset, so
   * a value that dies out early costs little.
   */
  readonly #touched: Int32Array
  #touchedCount = 0
  /** How many nodes have an unknown liveness, and how many of them are dead. Once none is dead, all are alive. */
  #unknownCount = 0
  #unknownDeadCount = 0

  constructor(options: Resolved, random: FastRng, tally: Tally) {
    const { node_count } = options
    this.#options = options
    // V8 compares literals by their address, but a string that was sent to a worker by its characters.
    this.#distribution = Latency.distributions.find((name) => name === options.latency_dist) ?? "constant"
    this.#random = random
    this.#tally = tally
    this.#arrivalMs = new Float64Array(node_count).fill(livenessUnknown)
    this.#senders = new Int32Array(node_count)
    this.#hops = new Int32Array(node_count)
    this.#touched = new Int32Array(2 * node_count)
  }

  /** Gives the value to a random node, and returns that node. It is alive: the dead nodes are drawn from the others. */
  begin(): number {
    const first = randomIndex(this.#random, this.#options.node_count)
    this.#unknownDeadCount = deadCountOf(this.#options)
    this.#unknownCount = this.#options.node_count - 1
    this.#schedule(first, 0, noIndex, 0)
    return first
  }

  /** Whether a node is alive for this value. That is drawn when it is first asked. */
  isAlive(node: number): boolean {
    if (this.#unknownDeadCount > 0 && this.#arrivalMs[node] === livenessUnknown) this.#drawLiveness(node)
    return this.#arrivalMs[node] !== dead
  }

  /** Draws whether a message is lost. */
  drawLoss(): boolean {
    return this.#random.flipCoin(this.#options.loss)
  }

  /** Draws the latency of a message. */
  drawLatencyMs(from: number, to: number): number {
    const { latency, zone_latency = latency, zones = 1 } = this.#options
    const meanMs = zones === 1 || from % zones === to % zones ? latency : zone_latency
    return Latency.draw(meanMs, this.#distribution, this.#random)
  }

  /** Sends the value at this time. Returns whether the message will arrive: it is not lost, and its node is alive. */
  send(from: number, to: number, atMs: number): boolean {
    if (this.drawLoss() || !this.isAlive(to)) return false
    const earliestMs = this.#arrivalMs[to] ?? dead
    if (earliestMs <= atMs) return true
    const dueMs = atMs + this.drawLatencyMs(from, to)
    if (dueMs < earliestMs) this.#schedule(to, dueMs, from, (this.#hops[from] ?? 0) + 1)
    return true
  }

  /** The time of the next first arrival at a node; Infinity if no such message is in flight. */
  nextArrivalMs(): number {
    const queue = this.#queue
    for (let atMs = queue.nextTime; atMs !== undefined; atMs = queue.nextTime) {
      if (this.#arrivalMs[queue.nextEvent ?? 0] === atMs) return atMs
      // A message that was sent later has overtaken this one.
      queue.pop()
    }
    return Infinity
  }

  /** Delivers the message whose time {@link nextArrivalMs} has just returned, and returns the node that gets it. */
  deliver(): number {
    const node = this.#queue.pop() ?? 0
    this.#touched[this.#touchedCount++] = node
    this.#tally.addArrival(this.#arrivalMs[node] ?? 0, this.#hops[node] ?? 0)
    return node
  }

  /** The node from which this node has the value; `noIndex` at the first node. */
  senderOf(node: number): number {
    return this.#senders[node] ?? noIndex
  }

  /** Ends the value at this time, drops what is still in flight, and resets the nodes for the next value. */
  finish(endMs: number, messages: number, lastRound?: number): Outcome {
    while (this.#queue.size > 0) this.#arrivalMs[this.#queue.pop() ?? 0] = livenessUnknown
    for (let at = 0; at < this.#touchedCount; at++) this.#arrivalMs[this.#touched[at] ?? 0] = livenessUnknown
    this.#touchedCount = 0
    const outcome = this.#tally.finishValue(this.value, messages, lastRound)
    this.value++
    this.startMs += endMs
    return outcome
  }

  #schedule(node: number, atMs: number, sender: number, hop: number): void {
    this.#arrivalMs[node] = atMs
    this.#senders[node] = sender
    this.#hops[node] = hop
    this.#queue.push(atMs, node)
  }

  /** It samples without replacement, so the number of dead nodes is exact. */
  #drawLiveness(node: number): void {
    const isDead = this.#random.flipCoin(this.#unknownDeadCount / this.#unknownCount)
    this.#unknownCount--
    if (isDead) this.#unknownDeadCount--
    this.#touched[this.#touchedCount++] = node
    this.#arrivalMs[node] = isDead ? dead : unreached
  }
}
