/**
 * The network between nodes, services and clients: who is cut off from whom, and what became of every message.
 *
 * Nodes and services are servers: messages from server to server take time, messages from and to clients take none. Faults
 * affect messages between nodes. They spare the services, unless the scenario puts each service beside a node: then the
 * network treats a service as it treats that node.
 *
 * How messages wait until they are due is a matter of its own: in Maelstrom's `Inboxes`, or on an `Ideal` network.
 */
import { byteLength } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/Message.ts"
import { type Conditions, healthy } from "../faults/Injector.ts"
import type { Fate, Silence, Transmission } from "../history/History.ts"
import { Texts } from "../history/TextPool.ts"
import type { Time } from "./Time.ts"

/** A message as it is handed to the network. */
export interface Frame {
  readonly src: NodeId
  readonly dest: NodeId
  /** The `type` of its body. */
  readonly type: string
  /** The line, without its line feed. */
  readonly text: string
  /** Which line of its output that is, from 1 on, if an executable has printed it. */
  readonly line?: number
}

/** Where messages wait until they are due. */
export interface Post {
  /** Takes a message that is due at this time, in ms since the start. */
  readonly put: (transmission: Transmission, deadline: number) => void
}

/** What a post asks of the network. */
export interface Carrier {
  readonly time: Time
  /** Drops a message if its sender is cut off from its receiver now; says whether it did. */
  readonly dropIfCut: (transmission: Transmission) => boolean
  /** Hands a message to its receiver. */
  readonly deliver: (transmission: Transmission) => void
}

/** What a network is made of. */
export interface Options<P extends Post> {
  readonly time: Time
  /** The servers, each with the node whose faults affect its messages: a node itself, or the one that a service is beside. */
  readonly servers: ReadonlyMap<NodeId, NodeId | undefined>
  readonly post: (carrier: Carrier, servers: Iterable<NodeId>) => P
  /** How long each copy of a message between servers takes, in ms; infinite if it is lost. */
  readonly copies: (frame: Frame, conditions: Conditions, isExposed: boolean) => ReadonlyArray<number>
  /** Hands a message to its receiver, and says whether anybody was there to take it. */
  readonly receive: (transmission: Transmission) => boolean
  /**
   * Whether there is a client of this name now. Maelstrom reads nothing more from a node that has written to a name that nobody
   * has. Left out: such messages are lost, and nothing follows.
   */
  readonly isClient?: (name: NodeId) => boolean
}

const inFlight: Fate = { _tag: "InFlight" }
const atOnce = [0]

/** Carries messages and records what became of them. */
export class Network<P extends Post = Post> implements Carrier {
  readonly time: Time
  readonly post: P
  readonly conditions = healthy()
  /** Every message sent, in order. */
  readonly transmissions: Array<Transmission> = []
  /** How many messages were delivered. */
  delivered = 0
  /** The nodes from which nothing more was read, in the order in which that happened. */
  readonly silences: Array<Silence> = []
  readonly #options: Options<P>
  readonly #silent = new Set<NodeId>()
  readonly #texts = new Texts()
  /** The fate of the message that was delivered last. */
  #latest: Extract<Fate, { _tag: "Delivered" }> = { _tag: "Delivered", at: 0 }

  constructor(options: Options<P>) {
    this.#options = options
    this.time = options.time
    this.post = options.post(this, options.servers.keys())
  }

  /**
   * Sends a message. Between a client and a server it takes no time, and no fault affects it. `by` is who sent it, whatever name
   * that node gave itself.
   */
  send(frame: Frame, by: NodeId = frame.src): void {
    const { copies, isClient, servers } = this.#options
    const { dest, src } = frame
    const isKnown = (name: NodeId) => servers.has(name) || isClient === undefined || isClient(name)
    if (this.#silent.has(by)) return
    if (servers.has(src) && servers.has(dest)) {
      const isExposed = servers.get(src) !== undefined && servers.get(dest) !== undefined
      for (const delay of copies(frame, this.conditions, isExposed)) this.#transmit(frame, by, delay)
    } else if (isKnown(src) && isKnown(dest)) {
      for (const delay of atOnce) this.#transmit(frame, by, delay)
    } else this.#silence(frame, by, isKnown(src))
  }

  /** Reads again from a node, because it has a new process. */
  listen(node: NodeId): void {
    this.#silent.delete(node)
  }

  dropIfCut(transmission: Transmission): boolean {
    const { cuts } = this.conditions
    if (cuts.size === 0) return false
    const { servers } = this.#options
    const [source, target] = [servers.get(transmission.src), servers.get(transmission.dest)]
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
    transmission.fate = this.#options.receive(transmission) ? this.#latest : { _tag: "Dropped", at, why: "crash" }
    if (!this.#options.servers.has(transmission.dest)) this.#keep(transmission)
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

  #transmit(frame: Frame, by: NodeId, delay: number): void {
    const { now } = this.time
    const isLost = delay === Infinity
    const transmission = this.#record(frame, by, isLost ? { _tag: "Dropped", at: now, why: "loss" } : inFlight)
    // A client gets a message at once, and reads it faster if its text was not taken apart.
    if (this.#options.servers.has(transmission.dest)) this.#keep(transmission)
    if (!isLost) this.post.put(transmission, now + delay)
  }

  #record({ dest, line, src, text, type }: Frame, by: NodeId, fate: Fate): Transmission {
    // V8 keeps a joined text as its parts until the text is read. Counting the bytes reads it, which frees the parts now
    // instead of when the message is delivered.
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
      ...(by === src ? {} : { by }),
      ...(line === undefined ? {} : { line })
    }
    this.transmissions.push(transmission)
    return transmission
  }

  /** Keeps only what is new in the text of a message. */
  #keep(transmission: Transmission): void {
    const { src, text, type } = transmission
    // What clients tell one node, they tell all.
    const get = this.#texts.keep(`${this.#options.servers.has(src) ? src : ""} ${type}`, text)
    if (get !== undefined) Object.defineProperty(transmission, "text", { enumerable: true, get })
  }
}
