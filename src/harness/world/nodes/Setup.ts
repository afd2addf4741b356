/**
 * The setup of nodes: `init`, and then `topology` if the workload has one.
 *
 * At the start of a run, no other messages are expected before the setup is complete. But when a node restarts, its
 * peers and clients are already sending, so their messages are held back until its setup is complete. The exception is
 * a peer or service that the new process has contacted: the process may need that reply to recover its state before it
 * answers `init`.
 */
import { print, Printed } from "../../../node/protocol/JsonText.ts"
import type { NodeId, WireBody } from "../../../node/protocol/Message.ts"
import type { RawBody } from "../../../node/protocol/Wire.ts"
import type { Operation, Transmission } from "../../history/History.ts"
import type { Clients } from "../clients/Clients.ts"
import type { Nodes } from "./Nodes.ts"
import type { Time } from "../time/Time.ts"
import * as Topology from "../network/Topology.ts"

/** A node that failed setup: its reply to `init` or `topology` was missing or wrong. */
export interface Unready {
  readonly node: NodeId
  /** The type of the request. */
  readonly request: string
  readonly reply: RawBody | undefined
  /** Whether the node had been restarted. */
  readonly isRestart: boolean
}

/** Options for the setup. */
export interface Options {
  readonly names: ReadonlyArray<NodeId>
  readonly nodes: Pick<Nodes, "receive">
  readonly clients: Pick<Clients<Operation>, "askAll" | "open" | "acceptLateReply">
  readonly time: Time
  readonly hasBroker: boolean
  readonly requestTimeoutMs: number
  readonly topology: Topology.Shape
  /**
   * What the `topology` message contains: the full topology, or only the receiver's neighbours. With "nothing", none is
   * sent.
   */
  readonly topologyScope: "nothing" | "whole" | "own"
  /** When the last fault ended, in ms since the start; now, if one is active. */
  readonly lastFaultAt: () => number
  /** Called when a restarted node fails its setup. Default: a wrong reply is ignored, and there is no timeout. */
  readonly onUnready?: ((unready: Unready) => void) | undefined
}

/** One request of the setup. */
interface SetupStep {
  readonly bodyOf: (node: NodeId) => WireBody
  readonly timeoutMs: number
}

/** The timeout of `init`, as in Maelstrom. A longer request timeout takes precedence. */
const initTimeoutMs = 10_000

/**
 * The timeout of `init` on a broker. It is long because `init_ok` waits for the initial sync, in which each node pulls
 * from all others in turn, and the scenario's latency may be high.
 */
const brokerInitTimeoutMs = 3_600_000

const stepsOf = ({
  hasBroker,
  names,
  requestTimeoutMs,
  topology,
  topologyScope
}: Options): ReadonlyArray<SetupStep> => {
  // Serialize the node list and the topology once: they are the same for every node, and long in a large cluster.
  const printOnce = (value: Parameters<typeof print>[0]) => {
    const text = print(value)
    return new Printed(() => text)
  }
  const node_ids = printOnce(names)
  const init: SetupStep = {
    bodyOf: (node_id) => ({ type: "init", node_id, node_ids }),
    timeoutMs: Math.max(hasBroker ? brokerInitTimeoutMs : initTimeoutMs, requestTimeoutMs)
  }
  if (topologyScope === "nothing") return [init]
  const neighbours = Topology.neighbours(topology, names)
  const whole = topologyScope === "whole" ? printOnce(neighbours) : undefined
  const bodyOf = (node: NodeId) => ({ type: "topology", topology: whole ?? { [node]: neighbours[node] } })
  return [init, { bodyOf, timeoutMs: requestTimeoutMs }]
}

/**
 * Whether Maelstrom accepts a reply. It checks only the type of `init_ok`, but `topology_ok` may have no other field.
 */
const isAccepted = (request: string, reply: RawBody | undefined): boolean => {
  if (reply?.["type"] !== `${request}_ok`) return false
  const { in_reply_to: _replyTo, msg_id = 0, type: _type, ...others } = reply
  return request === "init" || (Number.isInteger(msg_id) && Object.keys(others).length === 0)
}

/** The setup of a restarted node, while it is in progress. */
interface Restart {
  /** The client that makes the requests. */
  readonly client: NodeId
  /** The destinations to which the new process has sent a message. */
  readonly contacted: Set<NodeId>
  held: Array<Transmission>
}

/** Sets up the nodes of a world. */
export class Setup {
  readonly #options: Options
  readonly #steps: ReadonlyArray<SetupStep>
  readonly #restarts = new Map<NodeId, Restart>()
  /** The clients whose setup of a node was interrupted by a crash. Their requests must not reach its next process. */
  readonly #abandoned = new Set<NodeId>()

  constructor(options: Options) {
    this.#options = options
    this.#steps = stepsOf(options)
  }

  /**
   * Sends each setup request to all nodes, and waits for all replies before the next request. Stops at the first
   * request that a node fails. Calls `done` with the nodes that failed, if any.
   */
  all(done: (unready: ReadonlyArray<Unready>) => void, [step, ...rest] = this.#steps): void {
    if (step === undefined) return done([])
    const unready: Array<Unready> = []
    const onReply = (node: NodeId, { type: request }: WireBody, reply: RawBody | undefined) => {
      if (!isAccepted(request, reply)) unready.push({ node, request, reply, isRestart: false })
    }
    this.#options.clients.askAll(step.bodyOf, step.timeoutMs, onReply, () =>
      unready.length > 0 ? done(unready) : this.all(done, rest)
    )
  }

  /** Sets up the new process of a node. */
  restart(node: NodeId): void {
    const { clients, onUnready } = this.#options
    const { ask, name } = clients.open(node)
    const restart: Restart = { client: name, contacted: new Set(), held: [] }
    this.#restarts.set(node, restart)
    const isCurrent = () => this.#restarts.get(node) === restart
    const perform = ([step, ...rest]: ReadonlyArray<SetupStep>): void => {
      if (step === undefined) {
        this.#restarts.delete(node)
        return this.#release(restart.held)
      }
      const body = step.bodyOf(node)
      const fail = (reply: RawBody | undefined) => onUnready?.({ node, request: body.type, reply, isRestart: true })
      let isAnswered = false
      if (onUnready !== undefined) {
        this.#afterCalm(step.timeoutMs, () => (isCurrent() && !isAnswered ? fail(undefined) : undefined))
      }
      ask(body, (reply) => {
        isAnswered = true
        if (!isCurrent()) return
        if (!isAccepted(body.type, reply)) fail(reply)
        perform(rest)
      })
    }
    perform(this.#steps)
  }

  /** Ends the setup of a node that has crashed, and drops the messages that were held for it. */
  onCrash(node: NodeId): void {
    const restart = this.#restarts.get(node)
    if (restart === undefined) return
    this.#restarts.delete(node)
    this.#abandoned.add(restart.client)
    for (const message of restart.held) message.fate = { _tag: "Dropped", at: this.#options.time.now, why: "crash" }
  }

  /** Records that a restarting node has sent a message to `dest`. Messages from `dest` are then no longer held back. */
  onSend(node: NodeId, dest: NodeId): void {
    const restart = this.#restarts.get(node)
    if (restart === undefined || restart.contacted.has(dest)) return
    restart.contacted.add(dest)
    const { held } = restart
    restart.held = held.filter(({ src }) => src !== dest)
    this.#release(held.filter(({ src }) => src === dest))
  }

  /** Hands a message to its node, or holds it back. Returns false if it is dropped, because the node has crashed. */
  receive(message: Transmission): boolean {
    const { dest, src } = message
    if (this.#abandoned.has(src)) return false
    const restart = this.#restarts.get(dest)
    if (restart === undefined || src === restart.client || restart.contacted.has(src)) {
      return this.#options.nodes.receive(message)
    }
    // The node cannot know how long the request was held back, so allow it to reply after the client's timeout.
    this.#options.clients.acceptLateReply(src)
    restart.held.push(message)
    return true
  }

  #release(messages: ReadonlyArray<Transmission>): void {
    const { nodes, time } = this.#options
    for (const message of messages) {
      if (message.fate._tag === "Delivered") message.fate = { ...message.fate, read: time.now }
      nodes.receive(message)
    }
  }

  /**
   * Calls `run` once no fault has been active for `ms` ms. A node must not time out during a fault, which may pause it,
   * or cut it off from the peers and services that it needs to recover.
   */
  #afterCalm(ms: number, run: () => void, since = this.#options.time.now): void {
    const { lastFaultAt, time } = this.#options
    time.at(since + ms, () => (lastFaultAt() > since ? this.#afterCalm(ms, run, lastFaultAt()) : run()))
  }
}
