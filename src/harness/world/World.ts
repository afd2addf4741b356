/**
 * The world around the nodes: network, services, clients and faults, independent of the kind of node and of time.
 *
 * A world is passive. Its driver decides when nodes start, when clients run, and when faults begin and end. Everything
 * else follows from advancing time.
 */
import * as Effect from "effect/Effect"
import { print, Printed } from "../../protocol/JsonText.ts"
import type { NodeId, WireBody } from "../../protocol/Message.ts"
import type { RawBody } from "../../protocol/Wire.ts"
import type { Startable } from "../../services/Services.ts"
import { deriveRng } from "./Rng.ts"
import { Clients } from "./Clients.ts"
import { descriptorOf } from "../faults/Fault.ts"
import { make as makeInjector, type Undo, type NodeControl } from "../faults/Injector.ts"
import type { Defect, Fault, FaultPeriod, History, Operation } from "../history/History.ts"
import { Ideal } from "./Ideal.ts"
import * as Inboxes from "./Inboxes.ts"
import * as Latency from "./Latency.ts"
import { type Frame, Network, type DeliveryQueue } from "./Network.ts"
import { Nodes } from "./Nodes.ts"
import type { Start } from "./Process.ts"
import * as Scatter from "./Scatter.ts"
import * as Services from "./Services.ts"
import type { Asked, Session } from "./Session.ts"
import type { Time } from "./Time.ts"
import * as Topology from "./Topology.ts"
import type { SlotPicker } from "./SlotPicker.ts"

/** The scenario settings that the world uses. */
export interface Settings extends Latency.Latency, Scatter.Machine {
  readonly seed: number
  readonly network: "maelstrom" | "ideal"
  readonly service_faults: boolean
  readonly request_timeout: number
  readonly topology: Topology.Shape
}

/** Options for a world. */
export interface Options<Op extends Operation> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The concurrency: how many clients can have a request outstanding. */
  readonly clients: number
  readonly settings: Settings
  readonly time: Time
  readonly session: Session<Op>
  /**
   * What the `topology` message contains: the full topology, or only the receiver's neighbours. With "nothing", none is
   * sent.
   */
  readonly topologyScope: "nothing" | "whole" | "own"
  /** Whether a node may reply to clients that have timed out without being silenced. */
  readonly takesLateAnswers: boolean
  /** Default: the services as Maelstrom documents them. */
  readonly services?: ReadonlyArray<Startable> | undefined
  readonly start: Start
  readonly setClock: NodeControl["setClock"]
  /** The list to which the backend appends the defects of nodes. */
  readonly defects: ReadonlyArray<Defect>
}

/** A node that failed setup: its reply to `init` or `topology` was missing or wrong. */
export interface Unready {
  readonly node: NodeId
  /** The type of the request. */
  readonly request: string
  readonly reply: RawBody | undefined
}

/** The timeout of `init`, as in Maelstrom. A longer request timeout takes precedence. */
const initTimeoutMs = 10_000

/** A world. All times are in ms since its start. */
export interface World<Op extends Operation> {
  /**
   * Starts all nodes and sends them `init` and `topology`. Then calls `done` with the nodes that did not reply
   * properly.
   */
  readonly begin: (done: (unready: ReadonlyArray<Unready>) => void) => void
  /** Runs the workload until `until`. Default for `pickSlot`: round robin. */
  readonly work: (until: number, pickSlot?: SlotPicker) => void
  /** Issues the final requests, and calls `done` when all have completed. */
  readonly finish: (done: () => void) => void
  /** Makes this request now, from a temporary client. */
  readonly ask: (node: NodeId, asked: Asked<Op>) => void
  /** Injects a fault, and returns a function that heals it. */
  readonly inflict: (fault: Fault) => Undo
  /** The number of messages delivered so far. */
  readonly delivered: () => number
  /** The history so far. An active fault is recorded as ending now. */
  readonly history: () => History<Op>
}

/** Makes a world. Nothing happens in it before `begin`. */
export const make = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const {
    clients: count,
    defects,
    nodes: names,
    session,
    setClock,
    settings,
    start,
    topologyScope,
    takesLateAnswers,
    time
  } = options
  const isNode = new Set(names)
  const random = yield* deriveRng(settings.seed, "network")
  const scatter = Scatter.make(settings, yield* deriveRng(settings.seed, "scatter"))
  const send = (frame: Frame, by?: NodeId) => network.send(frame, by)
  const services = yield* Services.make({ nodes: names, offered: options.services, settings, send })
  const nodes = new Nodes(names, time, start, send)
  const network: Network<DeliveryQueue> = new Network<DeliveryQueue>({
    time,
    servers: new Map([...services.colocations, ...names.map((name) => [name, name] as const)]),
    queue:
      settings.network === "ideal"
        ? (router) => new Ideal(router)
        : (router, servers) => Inboxes.make(router, servers, scatter),
    latencies: (_, conditions, isExposed) => Latency.sampleLatencies(settings, conditions, isExposed, random),
    ...(settings.network === "ideal" ? {} : { isClient: (name) => clients.has(name) }),
    receive: (transmission) => {
      if (isNode.has(transmission.dest)) return nodes.receive(transmission)
      if (services.colocations.has(transmission.dest)) services.receive(transmission)
      else clients.receive(transmission)
      return true
    }
  })
  const clients = new Clients<Op>({
    nodes: names,
    count,
    timeoutMs: settings.request_timeout,
    acceptsLateReplies: takesLateAnswers,
    time,
    send,
    learn: session.learn
  })

  // Serialize the node list once: it is the same in every `init`, and long in a large cluster.
  const namesText = print(names)
  const printedNames = new Printed(() => namesText)
  const init = (node: NodeId) => ({ type: "init", node_id: node, node_ids: printedNames })
  const topologyBodies = (): ((node: NodeId) => WireBody) => {
    const neighbours = Topology.neighbours(settings.topology, names)
    if (topologyScope === "own") return (node) => ({ type: "topology", topology: { [node]: neighbours[node] } })
    const text = print(neighbours)
    const body = { type: "topology", topology: new Printed(() => text) }
    return () => body
  }

  const injector = makeInjector(network.conditions, {
    pause: (node) => {
      // A paused node cannot know that its clients have timed out, so its late replies must not silence it.
      clients.acceptLateReplies()
      nodes.pause(node)
    },
    resume: nodes.resume,
    crash: nodes.crash,
    restart: (node, remembers) => {
      if (!nodes.start(node, remembers)) return
      network.unsilence(node)
      clients.notify(node, init(node))
    },
    setClock
  })
  /** Sends a setup request to every node, and calls `done` with those that do not reply properly. */
  const setUpNodes = (
    body: (node: NodeId) => WireBody,
    timeoutMs: number,
    done: (unready: ReadonlyArray<Unready>) => void
  ): void => {
    const unready: Array<Unready> = []
    const onReply = (node: NodeId, { type: request }: WireBody, reply: RawBody | undefined) => {
      if (reply?.["type"] !== `${request}_ok`) unready.push({ node, request, reply })
    }
    clients.askAll(body, timeoutMs, onReply, () => done(unready))
  }

  const ended: Array<FaultPeriod> = []
  const active = new Set<Omit<FaultPeriod, "to">>()
  const end = (period: Omit<FaultPeriod, "to">): FaultPeriod => ({ ...period, to: time.now })
  let lastRequestsAt = 0

  return {
    begin: (done) => {
      for (const name of names) nodes.start(name, false)
      setUpNodes(init, Math.max(initTimeoutMs, settings.request_timeout), (unready) => {
        if (unready.length > 0 || topologyScope === "nothing") done(unready)
        else setUpNodes(topologyBodies(), settings.request_timeout, done)
      })
    },
    work: (until, pickSlot) => clients.work(session, until, pickSlot),
    finish: (done) => {
      lastRequestsAt = time.now
      clients.finish(session, done)
    },
    ask: (node, asked) => clients.performOnce(node, asked),
    inflict: (fault) => {
      const undo = descriptorOf(fault).inflict(injector)
      const period = { fault, from: time.now }
      active.add(period)
      return () => {
        if (!active.delete(period)) return
        undo()
        ended.push(end(period))
      }
    },
    delivered: () => network.delivered,
    history: () => ({
      nodes: names,
      services: [...services.colocations.keys()],
      operations: clients.operations.toSorted((a, b) => a.invoked - b.invoked),
      transmissions: network.transmissions,
      faults: [...ended, ...[...active].map(end)],
      defects,
      silences: network.silences,
      lastRequestsAt
    })
  } satisfies World<Op>
})
