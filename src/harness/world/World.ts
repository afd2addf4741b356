/**
 * The world around the nodes: network, services, clients and faults, independent of the kind of node and of time.
 *
 * A world is passive. Its driver decides when nodes start, when clients run, and when faults begin and end. Everything
 * else follows from advancing time.
 */
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import type { NodeId } from "../../node/protocol/Message.ts"
import type { Startable } from "../../node/kv/Services.ts"
import { Broker } from "./broker/Broker.ts"
import { type AskedWithin, Clients, type Issued, type SlotRequest } from "./clients/Clients.ts"
import { complete, descriptorOf, survivors } from "../faults/Fault.ts"
import { healthy, make as makeInjector, type Undo, type NodeControl } from "../faults/Injector.ts"
import type { Defect, Fault, FaultPeriod, History, Operation } from "../history/History.ts"
import type { Cause, MessageFate } from "../history/Inputs.ts"
import { Fates } from "./network/Fates.ts"
import { Ideal } from "./network/Ideal.ts"
import * as Inboxes from "./network/Inboxes.ts"
import type * as Latency from "./network/Latency.ts"
import { MessageNames, type Seeds } from "./network/MessageNames.ts"
import { type Frame, Network, type DeliveryQueue, type Router, type Tap } from "./network/Network.ts"
import { Nodes } from "./nodes/Nodes.ts"
import type { Start } from "./nodes/Process.ts"
import * as Scatter from "./network/Scatter.ts"
import * as Services from "./Services.ts"
import type { Session } from "./clients/Session.ts"
import { Setup, type Options as SetupOptions, type Unready } from "./nodes/Setup.ts"
import type { Time } from "./time/Time.ts"
import type * as Topology from "./network/Topology.ts"
import type { SlotPicker } from "./clients/SlotPicker.ts"

/** The scenario settings that the world uses. */
export interface Settings extends Latency.Latency, Scatter.Machine, Seeds {
  readonly network: "maelstrom" | "ideal"
  readonly service_faults: boolean
  readonly request_timeout: number
  readonly topology: Topology.Shape
}

/** Options for a world. */
export interface Options<Op extends Operation> extends Pick<SetupOptions, "topologyScope" | "onUnready"> {
  readonly nodes: ReadonlyArray<NodeId>
  /** The concurrency: how many clients can have a request outstanding. */
  readonly clients: number
  readonly settings: Settings
  readonly time: Time
  readonly session: Session<Op>
  /**
   * Whether a node may reply to a client that has timed out. If not, such a reply silences the node: the network
   * ignores all its further output, as Maelstrom does.
   */
  readonly takesLateAnswers: boolean
  /** Default: the services as Maelstrom documents them. */
  readonly services?: ReadonlyArray<Startable> | undefined
  readonly tap?: Tap | undefined
  readonly start: Start
  readonly setClock: NodeControl["setClock"]
  /** Default: memory cannot be limited. */
  readonly setMemoryLimit?: NodeControl["setMemoryLimit"] | undefined
  /** Connects the nodes through a simulated broker. Default: point to point, as under Maelstrom. */
  readonly hasBroker?: boolean | undefined
  /** The list to which the backend appends the defects of nodes. */
  readonly defects: ReadonlyArray<Defect>
}

/** A world. All times are in ms since its start. */
export interface World<Op extends Operation> {
  /**
   * Starts all nodes and sends them `init` and `topology`. Then calls `done` with the nodes that did not reply
   * properly.
   */
  readonly begin: (done: (unready: ReadonlyArray<Unready>) => void) => void
  /** Runs the workload until `until`. Default for `pickSlot`: round robin. */
  readonly work: (until: number, pickSlot?: SlotPicker) => void
  /** Issues scripted requests, and calls `onIssue` as each is sent. */
  readonly replay: (requests: ReadonlyArray<SlotRequest<Op>>, onIssue: () => void) => void
  /**
   * Sets the scripted per-message faults, each of which loses, delays or duplicates one message. They apply until the
   * next call.
   */
  readonly scriptFates: (fates: ReadonlyArray<MessageFate>) => void
  /** Issues the final requests, and calls `done` when all have completed. */
  readonly finish: (done: () => void) => void
  /** Whether the final requests of the latest call of `finish` have completed. */
  readonly hasFinished: () => boolean
  /** The operations that are open now. The history lacks them. */
  readonly pending: () => ReadonlyArray<Op>
  /** Makes this request now, from a temporary client. */
  readonly ask: (node: NodeId, id: Cause, asked: AskedWithin<Op>, done?: (operation: Op) => void) => void
  /** From now on, a reply to a client that has timed out never silences its node. */
  readonly acceptAllReplies: () => void
  /** Whether a fault has been injected, and has not been healed yet. */
  readonly hasActiveFault: () => boolean
  /** Injects a fault, and returns a function that heals it. */
  readonly inflict: (fault: Fault) => Undo
  /** The number of messages delivered so far. */
  readonly delivered: () => number
  /** The requests that the workload's clients have sent so far. Final requests and those of `ask` are left out. */
  readonly issued: ReadonlyArray<Issued>
  /** The per-message faults (loss, delay, duplication) that have been applied so far, both random and scripted. */
  readonly fates: ReadonlyArray<MessageFate>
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
    setMemoryLimit = constVoid,
    settings,
    start,
    topologyScope,
    takesLateAnswers,
    time
  } = options
  const isNode = new Set(names)
  const messageNames = new MessageNames(time, names, settings)
  const fates = new Fates(settings, names, messageNames.rng("network"))
  const scatter = Scatter.make(settings, messageNames.rng("scatter"))
  const send = (frame: Frame) => network.send(frame)
  const services = yield* Services.make({
    nodes: names,
    offered: options.services,
    settings,
    send,
    rngOf: messageNames.rng("services")
  })
  const conditions = healthy()
  const broker = options.hasBroker === true ? new Broker({ nodes: names, time, settings, conditions }) : undefined
  const startOnBroker: Start = (node, life) => start(node, { ...life, broker })
  const makeQueue = (router: Router, servers: Iterable<NodeId>): DeliveryQueue =>
    settings.network === "ideal" ? new Ideal(router) : Inboxes.make(router, servers, scatter)
  const nodes = new Nodes(names, time, startOnBroker, (frame, by) => {
    network.send(frame, by)
    setup.onSend(by, frame.dest)
  })
  const network: Network<DeliveryQueue> = new Network<DeliveryQueue>({
    time,
    servers: new Map([...services.colocations, ...names.map((name) => [name, name] as const)]),
    queue: (router, servers) =>
      broker?.carry(router, (inner) => makeQueue(inner, servers)) ?? makeQueue(router, servers),
    conditions,
    name: messageNames.name,
    transits: fates.transits,
    ...(settings.network === "ideal" ? {} : { isClient: (name) => clients.has(name) }),
    tap: options.tap,
    receive: (transmission) => {
      const { cause, dest, src } = transmission
      if (!isNode.has(dest) && !services.colocations.has(dest)) {
        clients.receive(transmission)
        return true
      }
      messageNames.onReceive(dest, cause ?? clients.causeOf(src))
      if (isNode.has(dest)) return setup.receive(transmission)
      services.receive(transmission)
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

  const ended: Array<FaultPeriod> = []
  const active = new Set<Omit<FaultPeriod, "to">>()
  const end = (period: Omit<FaultPeriod, "to">): FaultPeriod => ({ ...period, to: time.now })
  const setup: Setup = new Setup({
    names,
    nodes,
    clients,
    time,
    hasBroker: broker !== undefined,
    requestTimeoutMs: settings.request_timeout,
    topology: settings.topology,
    topologyScope,
    lastFaultAt: () => (active.size > 0 ? time.now : (ended.at(-1)?.to ?? 0)),
    onUnready: options.onUnready
  })
  const injector = makeInjector(
    conditions,
    {
      pause: (node) => {
        // A paused node cannot know that its clients have timed out, so the network must not ignore its output after a
        // late reply.
        clients.acceptLateReplies()
        nodes.pause(node)
      },
      resume: nodes.resume,
      crash: (node) => {
        nodes.crash(node)
        setup.onCrash(node)
      },
      leave: (node) => {
        nodes.leave(node)
        setup.onCrash(node)
      },
      rollBack: nodes.rollBack,
      restart: (node, remembers) => {
        if (!nodes.start(node, remembers)) return
        network.unsilence(node)
        setup.restart(node)
      },
      setClock,
      setMemoryLimit
    },
    time,
    broker
  )
  let lastRequestsAt = 0
  let hasFinished = false

  return {
    begin: (done) => {
      for (const name of names) nodes.start(name, false)
      setup.all(done)
    },
    work: (until, pickSlot) => clients.work(session, until, pickSlot),
    replay: (requests, onIssue) => clients.replay(requests, onIssue),
    scriptFates: (scripted) => fates.script(scripted),
    finish: (done) => {
      lastRequestsAt = time.now
      hasFinished = false
      const onFinished = () => {
        hasFinished = true
        done()
      }
      clients.finish(session, onFinished, survivors(names, [...ended, ...active]))
    },
    hasFinished: () => hasFinished,
    pending: () => clients.pending(),
    ask: (node, id, asked, done) => clients.performOnce(node, id, asked, done),
    acceptAllReplies: () => clients.acceptAllReplies(),
    hasActiveFault: () => active.size > 0,
    inflict: (given) => {
      const fault = complete(given, names)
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
    issued: clients.issued,
    fates: fates.applied,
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
