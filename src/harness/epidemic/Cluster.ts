/**
 * The event loop of `spread`: one value at a time travels through a cluster, by forwarding alone.
 *
 * The node's own `Peers` and `Forwarding` decide where a value goes. All else is left out: a node is an index into a
 * few arrays, and a message is never built. Only a value's first arrival at a node has an effect, so a message is
 * queued only if it is due before all earlier messages to that node, as in Dijkstra's algorithm.
 */
import type { WirePolicy } from "../../node/gossip/Forwarding.ts"
import type { Selection } from "../../node/gossip/Peers.ts"
import type { Decided } from "../../node/gossip/State.ts"
import { normalizePeers } from "../../node/gossip/transitions/Policy.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Env } from "../../node/runtime/contract/Registry.ts"
import { randomIndex } from "../../node/runtime/environment/RandomIndex.ts"
import { Arrivals, type Curve } from "../checker/propagation/Curve.ts"
import * as Latency from "../world/network/Latency.ts"
import { FastRng } from "../world/Rng.ts"
import { EventQueue } from "../world/time/EventQueue.ts"
import * as Graph from "./Graph.ts"
import { deadCountOf, defaultFanout, fanoutOf, type Resolved } from "./Options.ts"
import type { Outcome } from "./Outcome.ts"

/** What one call of {@link Cluster.advance} has done. */
export interface Slice {
  /** The values that it has finished. */
  readonly outcomes: ReadonlyArray<Outcome>
  /** The curve of all values that are finished, also of the earlier ones. */
  readonly curve: Curve
  /** The share of the run that is done. It is 1 only in the last slice. */
  readonly progress: number
}

/** The services that the user has provided. */
export interface Provided {
  readonly peers?: Selection | undefined
  readonly policy?: WirePolicy | undefined
}

/** The arrival time of a node that has no copy of the value, received or in flight. It may turn out to be dead. */
const untouched = Infinity

/** The arrival time of a dead node. No message is due before it, so none is queued. */
const dead = -1

/** The index that stands for the sender at a value's first node. */
const client = -1

/** The cluster of a run. It is mutable, because it has up to ten million nodes. */
export class Cluster {
  readonly #options: Resolved
  readonly #nodes: Graph.Nodes
  /** `env.nodes`, frozen if the user's code gets it, so that a `sort` throws. V8 reads a frozen array more slowly. */
  readonly #members: ReadonlyArray<NodeId>
  readonly #policy: WirePolicy | undefined
  readonly #meanFanout: number
  readonly #random: FastRng
  readonly #selections: Array<Selection>
  readonly #queue = new EventQueue<number>()
  readonly #arrivals = new Arrivals()
  /** The current value, and the time at which its first node got it. */
  #value = 0
  #startMs = 0
  #messages = 0

  /** For each node, the message that brings it the current value first: its time since `_startMs`, sender and hop. */
  readonly #arrivalMs: Float64Array
  readonly #senders: Int32Array
  readonly #hops: Int32Array
  /** For each node, the header with which it has forwarded the value. */
  readonly #headers: Array<unknown>
  /** The nodes that are not `untouched`. Only those are reset, so a value that dies out early costs little. */
  readonly #touched: Int32Array
  #touchedCount = 0
  /** How many `untouched` nodes are dead. Whether a node is one of them is drawn when the first message gets to it. */
  #untouchedDeadCount = 0

  constructor(options: Resolved, defaultPeers: Selection, { peers = defaultPeers, policy }: Provided) {
    const { node_count, seed } = options
    this.#options = options
    this.#nodes = Graph.nodesOf(options)
    const { names } = this.#nodes
    this.#members = policy === undefined && peers === defaultPeers ? names : Object.freeze(names.slice())
    this.#policy = policy
    this.#random = new FastRng(seed, "spread")
    const topology = Graph.topologyOf(options, this.#nodes)
    // As in the node, `Peers` without `hosts` hold no meetings, and so forward to all neighbours by default.
    this.#meanFanout = fanoutOf(options) ?? (peers.hosts === undefined ? node_count : defaultFanout)
    this.#selections = names.map((self) =>
      topology === undefined ? peers : peers.withTopology(topology, this.#envOf(self, 0))
    )
    this.#arrivalMs = new Float64Array(node_count).fill(untouched)
    this.#senders = new Int32Array(node_count)
    this.#hops = new Int32Array(node_count)
    this.#headers = policy === undefined ? [] : names.map(() => undefined)
    this.#touched = new Int32Array(node_count)
  }

  /** Runs about this many events, which are sends and deliveries. Throws on a defect of the policy or peers. */
  advance(maxEvents: number): Slice {
    const { node_count, values } = this.#options
    const outcomes: Array<Outcome> = []
    for (let eventsLeft = maxEvents; eventsLeft > 0 && this.#value < values;) {
      if (this.#touchedCount === 0) this.#beginValue()
      eventsLeft = this.#deliver(eventsLeft)
      if (this.#queue.size === 0) outcomes.push(this.#finishValue())
    }
    const curve = this.#arrivals.toCurve(this.#value * (node_count - deadCountOf(this.#options)))
    return { outcomes, curve, progress: (this.#value + this.#touchedCount / (node_count + 1)) / values }
  }

  /** Gives the value to a random node. That node is alive: the dead nodes are drawn from the others. */
  #beginValue(): void {
    const first = randomIndex(this.#random, this.#options.node_count)
    this.#untouchedDeadCount = deadCountOf(this.#options)
    this.#touched[this.#touchedCount++] = first
    this.#schedule(first, 0, client, 0)
  }

  /** Delivers messages until none is queued or no event is left. Returns how many events are left. */
  #deliver(maxEvents: number): number {
    const { latency, latency_dist, loss, zone_latency = latency, zones = 1 } = this.#options
    const { indexOf } = this.#nodes
    const [queue, arrivalMs] = [this.#queue, this.#arrivalMs]
    let eventsLeft = maxEvents
    for (let nowMs = queue.nextTime; nowMs !== undefined && eventsLeft > 0; nowMs = queue.nextTime) {
      const node = queue.pop() ?? 0
      // If the times differ, a message that was sent later has overtaken this one.
      if (arrivalMs[node] !== nowMs) continue
      const peers = this.#choosePeers(node, nowMs)
      this.#messages += peers.length
      eventsLeft -= 1 + peers.length
      for (let at = 0; at < peers.length; at++) {
        const peer = indexOf(peers[at] ?? "")
        const earliestMs = arrivalMs[peer] ?? dead
        if (earliestMs <= nowMs || this.#flipCoin(loss) || (earliestMs === untouched && !this.#drawAlive(peer)))
          continue
        const meanMs = zones === 1 || node % zones === peer % zones ? latency : zone_latency
        const dueMs = nowMs + Latency.draw(meanMs, latency_dist, this.#random)
        if (dueMs < earliestMs) this.#schedule(peer, dueMs, node, (this.#hops[node] ?? 0) + 1)
      }
    }
    return eventsLeft
  }

  #schedule(node: number, atMs: number, sender: number, hop: number): void {
    this.#arrivalMs[node] = atMs
    this.#senders[node] = sender
    this.#hops[node] = hop
    this.#queue.push(atMs, node)
  }

  /** Asks the policy, if there is one, and then the node's selection, as the node does. */
  #choosePeers(node: number, atMs: number): ReadonlyArray<NodeId> {
    const { names } = this.#nodes
    const from = this.#senders[node] ?? client
    const sender = from === client ? undefined : names[from]
    const env = this.#envOf(names[node] ?? "", atMs)
    const whole = Math.floor(this.#meanFanout)
    const fanout = this.#flipCoin(this.#meanFanout - whole) ? whole + 1 : whole
    const peers = this.#policy === undefined ? fanout : this.#askPolicy(this.#policy, node, sender, fanout, env)
    if (typeof peers !== "number") return peers
    const selection = this.#selections[node]
    if (peers === 0 || selection === undefined) return []
    const choice = selection.take(peers, sender, env)
    if (choice[1] !== selection) this.#selections[node] = choice[1]
    return choice[0]
  }

  #askPolicy(policy: WirePolicy, node: number, sender: NodeId | undefined, fanout: number, env: Env): Decided["peers"] {
    const header = sender === undefined ? undefined : this.#headers[this.#senders[node] ?? 0]
    const decision = policy.forward({ value: this.#value, sender, header, fanout }, env)
    this.#headers[node] = decision.header
    return normalizePeers(decision.peers, sender, env)
  }

  /** Draws whether an untouched node is alive. It samples without replacement, so the number of dead nodes is exact. */
  #drawAlive(node: number): boolean {
    const isDead =
      this.#untouchedDeadCount > 0 &&
      this.#flipCoin(this.#untouchedDeadCount / (this.#options.node_count - this.#touchedCount))
    this.#touched[this.#touchedCount++] = node
    if (!isDead) return true
    this.#untouchedDeadCount--
    this.#arrivalMs[node] = dead
    return false
  }

  #flipCoin(probability: number): boolean {
    return probability > 0 && this.#random.nextDoubleUnsafe() < probability
  }

  #envOf(self: NodeId, atMs: number): Env {
    return { self, nodes: this.#members, now: this.#startMs + atMs, random: this.#random }
  }

  /** Measures the current value, and resets the nodes for the next. */
  #finishValue(): Outcome {
    let [reached, sumMs, last_ms, hops] = [0, 0, 0, 0]
    while (this.#touchedCount > 0) {
      const node = this.#touched[--this.#touchedCount] ?? 0
      const atMs = this.#arrivalMs[node] ?? dead
      this.#arrivalMs[node] = untouched
      if (atMs === dead) continue
      reached++
      sumMs += atMs
      last_ms = Math.max(last_ms, atMs)
      hops = Math.max(hops, this.#hops[node] ?? 0)
      this.#arrivals.add(atMs)
    }
    const live = this.#options.node_count - deadCountOf(this.#options)
    const messages = this.#messages
    this.#messages = 0
    this.#startMs += last_ms
    return { value: this.#value++, live, reached, messages, mean_ms: sumMs / reached, last_ms, hops }
  }
}
