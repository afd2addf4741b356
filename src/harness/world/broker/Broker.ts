/**
 * A simulated NATS broker. It routes by subject, keeps the messages between two nodes in order, and has faults of its
 * own.
 *
 * The messages of a node's components and handlers travel over the world's network, one copy for each subscriber, so
 * every network fault applies to each copy. Membership messages and pings bypass that network, and the history does not
 * list them. They always take the mean latency. Partitions and loss still apply to membership messages.
 */
import { constVoid } from "effect/Function"
import { byteLength } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Message } from "../../../service/nats/ConnectionShape.ts"
import type { BrokerControl, Conditions, Cut, Undo } from "../../faults/Injector.ts"
import type { Transmission } from "../../history/History.ts"
import { Backlogs } from "./Backlogs.ts"
import { BrokerLink, type Session } from "./BrokerLink.ts"
import { Lanes, type Release } from "./Lanes.ts"
import { nodeSeed, type Seeds } from "../network/MessageNames.ts"
import type { DeliveryQueue, Router } from "../network/Network.ts"
import { KeyedRng } from "../Rng.ts"
import type { Time } from "../time/Time.ts"
import * as Zones from "../../history/Zones.ts"

/** A node's interest in a subject, whose last token may be the wildcard `*`. */
export interface Subscription {
  readonly node: NodeId
  readonly subject: string
  readonly onMessage: (message: Message) => void
}

/** Options for a broker. */
export interface Options {
  readonly nodes: ReadonlyArray<NodeId>
  readonly time: Time
  readonly settings: Seeds & Zones.Latencies
  /** The network faults that are active. */
  readonly conditions: Conditions
}

/** The broker connections that the sender and the receiver had when a message was sent. */
type Sessions = readonly [sender: Session | undefined, receiver: Session | undefined]

const encoder = new TextEncoder()

/** On NATS, sender and receiver are in the subject, so they do not count towards `max_payload`. */
const payloadBytes = ({ bytes, dest, src }: Transmission): number =>
  bytes - byteLength(`{"src": "${src}", "dest": "${dest}", "body": }\n`)

/** The broker of a cluster. */
export class Broker implements BrokerControl {
  readonly time: Time
  readonly #options: Options
  readonly #links: ReadonlyMap<NodeId, BrokerLink>
  readonly #lanes = new Lanes((node) => this.linkOf(node).isHung)
  readonly #backlogs: Backlogs
  readonly #subscriptions = new Map<string, Set<Subscription>>()
  readonly #splits = new Set<Cut>()
  readonly #seeds: ReadonlyMap<NodeId, number>
  readonly #random: KeyedRng
  readonly #meanLatency: Zones.MeanLatency

  constructor(options: Options) {
    const { nodes, settings, time } = options
    this.time = time
    this.#options = options
    this.#backlogs = new Backlogs(time)
    this.#links = new Map(nodes.map((node) => [node, new BrokerLink(time, () => this.#lanes.unblock())]))
    this.#seeds = new Map(nodes.map((node, index) => [node, nodeSeed(settings, index)]))
    this.#random = new KeyedRng(settings.seed, "broker")
    this.#meanLatency = Zones.meanLatency(settings, nodes)
  }

  /** Whether this is the name of a node, rather than that of a client or a service. */
  serves(name: NodeId): boolean {
    return this.#links.has(name)
  }

  linkOf(node: NodeId): BrokerLink {
    const link = this.#links.get(node)
    if (link === undefined) throw new Error(`${node} is not a node of this cluster`)
    return link
  }

  /** A random number from 0 to 1 that depends only on the seed, the node and the key. */
  draw(node: NodeId, ...key: ReadonlyArray<string | number>): number {
    return this.#random.seek(this.#seeds.get(node) ?? node, ...key).nextDoubleUnsafe()
  }

  /** Returns the function that unsubscribes. A subscription outlasts reconnects, because clients restore theirs. */
  subscribe(subscription: Subscription): () => void {
    const same = this.#subscriptions.getOrInsertComputed(subscription.subject, () => new Set())
    same.add(subscription)
    return () => void same.delete(subscription)
  }

  /** The subscriptions of other nodes that a subject matches. As with `noEcho`, no node gets its own messages. */
  route(src: NodeId, subject: string): ReadonlyArray<Subscription> {
    return this.#match(subject).filter(({ node }) => node !== src)
  }

  /**
   * Publishes a message without using the world's network. If it is a request and no subscriber is reachable, the
   * sender gets NATS's "no responders" notice on the subject `reply`.
   */
  publish(src: NodeId, subject: string, text: string, reply: string | undefined): void {
    const message: Message = { subject, payload: encoder.encode(text), reply, isNoResponders: false }
    const responders = this.route(src, subject).filter(
      ({ node }) => this.linkOf(node).session !== undefined && ![...this.#splits].some((isCut) => isCut(src, node))
    )
    for (const { node, onMessage } of responders) {
      this.#bypass(src, node, () => (this.#isLost(src, node, message.payload.length) ? undefined : onMessage(message)))
    }
    if (reply === undefined || responders.length > 0) return
    const notice: Message = { subject: reply, payload: new Uint8Array(), reply: undefined, isNoResponders: true }
    this.ping(src, () => this.#match(reply).forEach(({ onMessage }) => onMessage(notice)))
  }

  /** Calls `onPong` after a round trip to the broker, unless the node's session ends first. */
  ping(node: NodeId, onPong: () => void): void {
    this.#bypass(node, node, onPong)
  }

  /** Puts the broker between a delivery queue and the receivers of its messages. */
  carry(router: Router, makeQueue: (router: Router) => DeliveryQueue): DeliveryQueue {
    const inFlight = new Map<Transmission, { readonly release: Release; readonly sessions: Sessions }>()
    const take = (transmission: Transmission) => {
      const found = inFlight.get(transmission)
      inFlight.delete(transmission)
      return found
    }
    const arrive = (transmission: Transmission, sessions: Sessions): void => {
      const { dest, src } = transmission
      const link = this.linkOf(dest)
      const bytes = payloadBytes(transmission)
      const [, session] = sessions
      const isCarried = session !== undefined && this.#isIntact(dest, sessions) && this.#fits(src, dest, bytes)
      if (isCarried && link.carry(session, bytes)) router.deliver(transmission)
      else transmission.fate = { _tag: "Dropped", at: this.time.now, why: link.onChange ? "partition" : "crash" }
    }
    const queue = makeQueue({
      time: this.time,
      dropIfCut: (transmission) => {
        if (!router.dropIfCut(transmission)) return false
        take(transmission)?.release(constVoid)
        return true
      },
      deliver: (transmission) => {
        const found = take(transmission)
        if (found === undefined) router.deliver(transmission)
        else {
          const { dest, src } = transmission
          found.release(() => this.#backlogs.pass(src, dest, () => arrive(transmission, found.sessions)))
        }
      }
    })
    return {
      put: (transmission, deadline) => {
        const { dest, src } = transmission
        if (this.serves(src) && this.serves(dest)) {
          inFlight.set(transmission, { release: this.#lanes.enter(src, dest), sessions: this.#sessionsOf(src, dest) })
        }
        queue.put(transmission, deadline)
      }
    }
  }

  hang(node: NodeId): Undo {
    return this.linkOf(node).hang(true)
  }

  disconnect(node: NodeId): Undo {
    return this.linkOf(node).disconnect()
  }

  flap(node: NodeId, bytes: number, downMs: number): Undo {
    return this.linkOf(node).flap(bytes, downMs)
  }

  limitPayload(node: NodeId, bytes: number): Undo {
    return this.linkOf(node).limitPayload(bytes)
  }

  delayJoin(node: NodeId): Undo {
    return this.linkOf(node).delayJoin(true)
  }

  split(isCut: Cut): Undo {
    const sets = [this.#splits, this.#options.conditions.cuts]
    for (const set of sets) set.add(isCut)
    return () => sets.forEach((set) => set.delete(isCut))
  }

  hold(isHeld: Cut): Undo {
    return this.#backlogs.hold(isHeld)
  }

  throttle(node: NodeId, eachMs: number): Undo {
    return this.#backlogs.throttle(node, eachMs)
  }

  #match(subject: string): ReadonlyArray<Subscription> {
    const wildcard = `${subject.slice(0, subject.lastIndexOf("."))}.*`
    return [...(this.#subscriptions.get(subject) ?? []), ...(this.#subscriptions.get(wildcard) ?? [])]
  }

  #sessionsOf(src: NodeId, dest: NodeId): Sessions {
    return [this.linkOf(src).session, this.linkOf(dest).session]
  }

  #isIntact(dest: NodeId, [sender, receiver]: Sessions): boolean {
    return sender?.isAbandoned !== true && receiver !== undefined && receiver === this.linkOf(dest).session
  }

  #fits(src: NodeId, dest: NodeId, bytes: number): boolean {
    return bytes <= Math.min(this.linkOf(src).maxBytes, this.linkOf(dest).maxBytes)
  }

  #isLost(src: NodeId, dest: NodeId, bytes: number): boolean {
    const { cuts, loss } = this.#options.conditions
    if (!this.#fits(src, dest, bytes) || [...cuts].some((isCut) => isCut(src, dest))) return true
    return loss > 0 && this.draw(src, "loss", this.#seeds.get(dest) ?? dest, this.time.now) < loss
  }

  #bypass(src: NodeId, dest: NodeId, onArrival: () => void): void {
    const release = this.#lanes.enter(src, dest)
    const sessions = this.#sessionsOf(src, dest)
    const arrive = () => (this.#isIntact(dest, sessions) ? onArrival() : undefined)
    this.time.after(this.#meanLatency(src, dest), () => release(() => this.#backlogs.pass(src, dest, arrive)))
  }
}
