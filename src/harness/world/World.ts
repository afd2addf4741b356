/**
 * The world around nodes: one network, services, clients and faults, whatever the nodes are made of and whatever time it is.
 *
 * A world does nothing by itself. Whoever has it says when the nodes start, when clients work, which faults there are and when
 * they end. What happens then follows from the time that passes.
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
import { type Frame, Network, type Post } from "./Network.ts"
import { Nodes } from "./Nodes.ts"
import type { Start } from "./Process.ts"
import * as Scatter from "./Scatter.ts"
import * as Services from "./Services.ts"
import type { Asked, Session } from "./Session.ts"
import type { Time } from "./Time.ts"
import * as Topology from "./Topology.ts"
import type { Turns } from "./Turns.ts"

/** How a world behaves. These are settings of a scenario. */
export interface Settings extends Latency.Latency, Scatter.Machine {
  readonly seed: number
  readonly network: "maelstrom" | "ideal"
  readonly service_faults: boolean
  readonly request_timeout: number
  readonly topology: Topology.Shape
}

/** What a world is made of. */
export interface Options<Op extends Operation> {
  readonly nodes: ReadonlyArray<NodeId>
  /** How many clients ask at the same time. */
  readonly clients: number
  readonly settings: Settings
  readonly time: Time
  readonly session: Session<Op>
  /** Whether clients suggest neighbours to every node before they begin: who neighbours whom, or only its own neighbours. */
  readonly suggests: "nothing" | "whole" | "own"
  /** Whether a node may still answer clients that have given up. */
  readonly takesLateAnswers: boolean
  /** Left out: the services as Maelstrom describes them. */
  readonly services?: ReadonlyArray<Startable> | undefined
  readonly start: Start
  readonly setClock: NodeControl["setClock"]
  /** Whoever runs the nodes adds their defects to this list. */
  readonly defects: ReadonlyArray<Defect>
}

/** A node that is not ready for clients: it has not answered in time, or not as it must. */
export interface Unready {
  readonly node: NodeId
  /** The type of the request. */
  readonly request: string
  readonly reply: RawBody | undefined
}

/** How long a node has time to answer its `init`, in ms, as in Maelstrom. It has more if clients have more patience. */
const initTimeout = 10_000

/** A world. All times are in ms since its start. */
export interface World<Op extends Operation> {
  /**
   * Starts all nodes, tells them who they are and what clients suggest, and calls `done` when all have answered. It gets those that
   * did not.
   */
  readonly begin: (done: (unready: ReadonlyArray<Unready>) => void) => void
  /** Lets clients make the requests of the workload until then. Without `turns`, each has the same share. */
  readonly work: (until: number, turns?: Turns) => void
  /** Lets clients make the last requests, and calls `done` when all have ended. */
  readonly finish: (done: () => void) => void
  /** A further client makes this request now. */
  readonly ask: (node: NodeId, asked: Asked<Op>) => void
  /** Does what a fault says, and returns what ends it. */
  readonly inflict: (fault: Fault) => Undo
  /** How many messages were delivered so far. */
  readonly delivered: () => number
  /** What has happened so far. A fault that is still on ends now. */
  readonly history: () => History<Op>
}

/** Makes a world in which nothing has happened. */
export const make = Effect.fnUntraced(function* <Op extends Operation>(options: Options<Op>) {
  const {
    clients: count,
    defects,
    nodes: names,
    session,
    setClock,
    settings,
    start,
    suggests,
    takesLateAnswers,
    time
  } = options
  const isNode = new Set(names)
  const random = yield* deriveRng(settings.seed, "network")
  const scatter = Scatter.make(settings, yield* deriveRng(settings.seed, "scatter"))
  const send = (frame: Frame, by?: NodeId) => network.send(frame, by)
  const services = yield* Services.make({ nodes: names, offered: options.services, settings, send })
  const nodes = new Nodes(names, time, start, send)
  const network: Network<Post> = new Network<Post>({
    time,
    servers: new Map([...services.places, ...names.map((name) => [name, name] as const)]),
    post:
      settings.network === "ideal"
        ? (carrier) => new Ideal(carrier)
        : (carrier, servers) => Inboxes.make(carrier, servers, scatter),
    copies: (_, conditions, isExposed) => Latency.drawCopies(settings, conditions, isExposed, random),
    ...(settings.network === "ideal" ? {} : { isClient: (name) => clients.has(name) }),
    receive: (transmission) => {
      if (isNode.has(transmission.dest)) return nodes.receive(transmission)
      if (services.places.has(transmission.dest)) services.receive(transmission)
      else clients.receive(transmission)
      return true
    }
  })
  const clients = new Clients<Op>({
    nodes: names,
    count,
    timeout: settings.request_timeout,
    isPatient: takesLateAnswers,
    time,
    send,
    learn: session.learn
  })

  // Printed once, because it is the same for every node, and long in a large cluster.
  const namesText = print(names)
  const printedNames = new Printed(() => namesText)
  const init = (node: NodeId) => ({ type: "init", node_id: node, node_ids: printedNames })
  const suggestion = (): ((node: NodeId) => WireBody) => {
    const neighbours = Topology.neighbours(settings.topology, names)
    if (suggests === "own") return (node) => ({ type: "topology", topology: { [node]: neighbours[node] } })
    const text = print(neighbours)
    const body = { type: "topology", topology: new Printed(() => text) }
    return () => body
  }

  const powers = makeInjector(network.conditions, {
    pause: (node) => {
      // It cannot know that it was paused, and answers clients that have given up meanwhile.
      clients.stay()
      nodes.pause(node)
    },
    resume: nodes.resume,
    crash: nodes.crash,
    restart: (node, remembers) => {
      if (!nodes.start(node, remembers)) return
      network.listen(node)
      clients.tell(node, init(node))
    },
    setClock
  })
  /** Asks every node something, and calls `done` with those that do not answer as they must. */
  const prepare = (
    body: (node: NodeId) => WireBody,
    timeout: number,
    done: (unready: ReadonlyArray<Unready>) => void
  ): void => {
    const unready: Array<Unready> = []
    const answered = (node: NodeId, { type: request }: WireBody, reply: RawBody | undefined) => {
      if (reply?.["type"] !== `${request}_ok`) unready.push({ node, request, reply })
    }
    clients.askAll(body, timeout, answered, () => done(unready))
  }

  const ended: Array<FaultPeriod> = []
  const on = new Set<Omit<FaultPeriod, "to">>()
  const end = (period: Omit<FaultPeriod, "to">): FaultPeriod => ({ ...period, to: time.now })
  let lastRequestsAt = 0

  return {
    begin: (done) => {
      for (const name of names) nodes.start(name, false)
      prepare(init, Math.max(initTimeout, settings.request_timeout), (unready) => {
        if (unready.length > 0 || suggests === "nothing") done(unready)
        else prepare(suggestion(), settings.request_timeout, done)
      })
    },
    work: (until, turns) => clients.work(session, until, turns),
    finish: (done) => {
      lastRequestsAt = time.now
      clients.finish(session, done)
    },
    ask: (node, asked) => clients.visit(node, asked),
    inflict: (fault) => {
      const undo = descriptorOf(fault).inflict(powers)
      const period = { fault, from: time.now }
      on.add(period)
      return () => {
        if (!on.delete(period)) return
        undo()
        ended.push(end(period))
      }
    },
    delivered: () => network.delivered,
    history: () => ({
      nodes: names,
      services: [...services.places.keys()],
      operations: clients.operations.toSorted((a, b) => a.invoked - b.invoked),
      transmissions: network.transmissions,
      faults: [...ended, ...[...on].map(end)],
      defects,
      silences: network.silences,
      lastRequestsAt
    })
  } satisfies World<Op>
})
