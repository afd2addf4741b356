/**
 * The network between nodes, services and clients. It applies partitions and records whether each message was delivered
 * or dropped.
 *
 * Nodes and services are servers. Messages between servers have latency; messages from and to clients have none. Faults
 * affect messages between nodes. Services are exempt, unless the scenario colocates each with a node, whose faults it
 * then shares.
 *
 * Queueing is pluggable: Maelstrom's `Inboxes`, or the `Ideal` network.
 */
import { byteLength } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { type Conditions, healthy } from "../../faults/Injector.ts"
import type { Fate, Silence, Transmission } from "../../history/History.ts"
import type { Cause } from "../../history/Inputs.ts"
import { TextPool } from "../../history/TextPool.ts"
import type { Time } from "../time/Time.ts"

/** A message as its sender hands it to the network. */
export interface Frame {
  readonly src: NodeId
  readonly dest: NodeId
  /** The `type` of its body. */
  readonly type: string
  /** The message as a line of JSON, without the line feed. */
  readonly text: string
  /** Its line number in the sender's stdout, from 1, if the sender is an executable. */
  readonly line?: number
  /**
   * With `src`, `dest` and `type`, `cause` and `nth` identify a message between servers. The network adds these two
   * fields: see `MessageNames`.
   */
  readonly cause?: Cause
  readonly nth?: number
}

/** How long one copy of a message travels. An infinite time means that the copy is lost. */
export interface Transit {
  readonly latencyMs: number
  /**
   * An extra delay from a fault. The message enters its receiver's queue only after this delay, so that later messages
   * can overtake it. Default: 0.
   */
  readonly delayMs?: number
}

/** Holds messages until they are due. */
export interface DeliveryQueue {
  /** Enqueues a message that is due at `deadline`, in ms since the start. */
  readonly put: (transmission: Transmission, deadline: number) => void
}

/** The operations of the network that a delivery queue uses. */
export interface Router {
  readonly time: Time
  /** Drops a message if its link is currently cut. Returns whether it did. */
  readonly dropIfCut: (transmission: Transmission) => boolean
  /** Hands a message to its receiver. */
  readonly deliver: (transmission: Transmission) => void
}

/** Observes messages while a run is in progress. `at` is in ms since the start. */
export interface Tap {
  readonly onSend?: ((transmission: Transmission, at: number) => void) | undefined
  /** Called when a message leaves the network for its receiver, which may be down or paused. */
  readonly onDeliver?: ((transmission: Transmission, at: number) => void) | undefined
}

/** Options for a network. */
export interface Options<P extends DeliveryQueue> {
  readonly time: Time
  /** Maps each server to the node whose faults it shares: a node to itself, a service to its colocated node, if any. */
  readonly servers: ReadonlyMap<NodeId, NodeId | undefined>
  readonly queue: (router: Router, servers: Iterable<NodeId>) => P
  /** Adds the identifying fields `cause` and `nth` to a message between servers. Default: they are not added. */
  readonly name?: (frame: Frame, by: NodeId) => Frame
  /** The travel times of a message between servers: one entry for the message, and one for each duplicate. */
  readonly transits: (frame: Frame, conditions: Conditions, isExposed: boolean) => ReadonlyArray<Transit>
  /** Hands a message to its receiver. Returns false if the receiver is down. */
  readonly receive: (transmission: Transmission) => boolean
  /**
   * Whether a client of this name currently exists. Maelstrom ignores all further output of a node that writes to an
   * unknown name. Default: such messages are lost without consequences.
   */
  readonly isClient?: (name: NodeId) => boolean
  readonly tap?: Tap | undefined
  /** The network faults, which an injector changes. Default: none at first. */
  readonly conditions?: Conditions
}

const inFlight: Fate = { _tag: "InFlight" }
const instant: Transit = { latencyMs: 0 }

/** Transports messages, and records whether each was delivered or dropped. */
export class Network<P extends DeliveryQueue = DeliveryQueue> implements Router {
  readonly time: Time
  readonly queue: P
  readonly conditions: Conditions
  /** Every message sent, in order. */
  readonly transmissions: Array<Transmission> = []
  /** The number of messages delivered. */
  delivered = 0
  /** The nodes whose output is ignored, in the order in which they were silenced. */
  readonly silences: Array<Silence> = []
  readonly #options: Options<P>
  readonly #silent = new Set<NodeId>()
  readonly #texts = new TextPool()
  /** The delivery record of the latest message. It is reused for messages that are delivered at the same time. */
  #latest: Extract<Fate, { _tag: "Delivered" }> = { _tag: "Delivered", at: 0 }

  constructor(options: Options<P>) {
    this.#options = options
    this.time = options.time
    this.conditions = options.conditions ?? healthy()
    this.queue = options.queue(this, options.servers.keys())
  }

  /**
   * Sends a message. Between a client and a server, there is no latency and no fault. `by` is the actual sender,
   * whatever `src` claims.
   */
  send(frame: Frame, by: NodeId = frame.src): void {
    const { isClient, name: addName, servers, transits } = this.#options
    const { dest, src } = frame
    const isKnown = (name: NodeId) => servers.has(name) || isClient === undefined || isClient(name)
    if (this.#silent.has(by)) return
    if (servers.has(src) && servers.has(dest)) {
      const isExposed = servers.get(src) !== undefined && servers.get(dest) !== undefined
      const named = addName?.(frame, by) ?? frame
      for (const transit of transits(named, this.conditions, isExposed)) this.#transmit(named, by, transit)
    } else if (isKnown(src) && isKnown(dest)) {
      this.#transmit(frame, by, instant)
    } else this.#silence(frame, by, isKnown(src))
  }

  /** Stops ignoring a node's output, because it has restarted. */
  unsilence(node: NodeId): void {
    this.#silent.delete(node)
  }

  dropIfCut(transmission: Transmission): boolean {
    const { cuts } = this.conditions
    if (cuts.size === 0) return false
    const { servers } = this.#options
    const source = servers.get(transmission.src)
    const target = servers.get(transmission.dest)
    if (source === undefined || target === undefined) return false
    if (![...cuts].some((isCut) => isCut(source, target))) return false
    transmission.fate = { _tag: "Dropped", at: this.time.now, why: "partition" }
    return true
  }

  deliver(transmission: Transmission): void {
    const at = this.time.now
    // Messages that are delivered at the same moment share one object.
    if (this.#latest.at !== at) this.#latest = { _tag: "Delivered", at }
    this.delivered++
    this.#options.tap?.onDeliver?.(transmission, at)
    transmission.fate = this.#options.receive(transmission) ? this.#latest : { _tag: "Dropped", at, why: "crash" }
    if (!this.#options.servers.has(transmission.dest)) this.#intern(transmission)
  }

  #silence(frame: Frame, node: NodeId, isSenderKnown: boolean): void {
    const { dest, line, src, type } = frame
    const at = this.time.now
    this.#silent.add(node)
    this.silences.push({
      node,
      at,
      dest,
      type,
      ...(isSenderKnown ? {} : { src }),
      ...(line === undefined ? {} : { line })
    })
    this.#record(frame, node, { _tag: "Dropped", at, why: "nobody" })
  }

  #transmit(frame: Frame, by: NodeId, { delayMs = 0, latencyMs }: Transit): void {
    const { now } = this.time
    const isLost = delayMs + latencyMs === Infinity
    const transmission = this.#record(frame, by, isLost ? { _tag: "Dropped", at: now, why: "loss" } : inFlight)
    // The text of a message to a client is interned only after delivery. The client parses it at once, and an interned
    // text is slower to read.
    if (this.#options.servers.has(transmission.dest)) this.#intern(transmission)
    if (isLost) return
    if (delayMs === 0) this.queue.put(transmission, now + latencyMs)
    else this.time.after(delayMs, () => this.queue.put(transmission, now + delayMs + latencyMs))
  }

  #record({ cause, dest, line, nth = 1, src, text, type }: Frame, by: NodeId, fate: Fate): Transmission {
    // V8 stores a concatenated string as a rope until it is read. Counting the bytes flattens it, which frees the
    // pieces now instead of at delivery.
    const bytes = byteLength(text) + 1
    const transmission: Transmission = {
      id: this.transmissions.length,
      src,
      dest,
      type,
      text,
      bytes,
      sent: this.time.now,
      fate,
      ...(cause === undefined ? {} : { cause, nth }),
      ...(by === src ? {} : { by }),
      ...(line === undefined ? {} : { line })
    }
    this.transmissions.push(transmission)
    this.#options.tap?.onSend?.(transmission, transmission.sent)
    return transmission
  }

  /** Moves the text of a message into the pool, which shares prefixes with earlier messages. */
  #intern(transmission: Transmission): void {
    const { src, text, type } = transmission
    // All clients count as one source, because they send the same setup messages to every node.
    const get = this.#texts.intern(`${this.#options.servers.has(src) ? src : ""} ${type}`, text)
    if (get !== undefined) Object.defineProperty(transmission, "text", { enumerable: true, get })
  }
}
