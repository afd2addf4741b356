/**
 * A few gossiping nodes in virtual time, by pure steps alone: a test decides who is told what and when, what becomes of
 * every message, what the nodes' clocks show and whom they know. After every step the invariants are checked.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constFalse, memoize } from "effect/Function"
import type * as Layer from "effect/Layer"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Gossip from "../../src/gossip/Gossip.ts"
import * as Hosts from "../../src/gossip/Hosts.ts"
import { Request, Sent } from "../../src/gossip/Messages.ts"
import { Peers } from "../../src/gossip/Peers.ts"
import * as Settings from "../../src/gossip/Settings.ts"
import {
  defaultOptions,
  initial,
  type Options as NodeOptions,
  recover,
  type State,
  type Step,
  update
} from "../../src/gossip/State.ts"
import { asGSet, GSet } from "../../src/gossip/data/GSet.ts"
import * as Protocol from "../../src/gossip/transitions/Protocol.ts"
import type { Env, Input } from "../../src/node/Component.ts"
import type { Link } from "../../src/node/Link.ts"
import { print } from "../../src/protocol/JsonText.ts"
import { key, type Value } from "../../src/protocol/Value.ts"
import { encoder, type RawBody } from "../../src/protocol/Wire.ts"
import { Ideal } from "../../src/harness/world/Ideal.ts"
import { Network } from "../../src/harness/world/Network.ts"
import { VirtualTime } from "../../src/harness/world/VirtualTime.ts"
import { names } from "../node/Cluster.ts"
import { seeded } from "./Seeded.ts"

/** A message from one node to another. */
export interface Crossing {
  /** When it was sent, in ms of the test's time. */
  readonly at: number
  readonly from: string
  readonly to: string
  /** Its type, or what a `gossip` says. */
  readonly kind: string
  readonly values: ReadonlyArray<Value>
  /** Which meeting it is about; undefined if it is about none. */
  readonly meeting: number | undefined
  /** Bytes of the line, its line feed included. */
  readonly bytes: number
  /** What the wire has of it. */
  readonly body: RawBody
}

/** What is not as in a cluster of five on a network that takes 10 ms and loses nothing. */
export interface Options {
  readonly count?: number
  readonly settings?: Partial<Settings.SettingsShape>
  readonly seed?: string | number
  /** After how many ms a message arrives, once for every copy of it; never if it is lost. */
  readonly carry?: (crossing: Crossing, random: Random.Random) => ReadonlyArray<number>
  /** The nodes that a node knows. */
  readonly nodes?: (name: string) => ReadonlyArray<string>
  /** Whom a node sends to. */
  readonly peers?: Layer.Layer<Peers>
  /** Peers written by others: of all messages they know only `gossip` with `messages` or `message`. */
  readonly foreign?: ReadonlyArray<string>
  /** Options of the nodes. With `publishes`, a message to {@link all} goes to each other node, and has a fate of its own there. */
  readonly options?: Partial<NodeOptions>
  /** Nodes that act as those before 0.3.0 do: they have no link, and neither send nor read what is new since. */
  readonly legacy?: ReadonlyArray<string>
  /** Is called with each step of a node, and must take it. */
  readonly around?: <A>(name: string, step: () => A) => A
}

/** The address of all nodes. */
export const all = "all"

/** A link that is up, and knows all nodes. */
const healthy: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  legacyPeers: new Set(),
  all,
  maxBytes: 1024 * 1024
}

/** When tests begin, in ms: a whole number of seconds, so that meetings begin then. */
export const start = 1_000_000

/** Who hosts the meeting that begins then, among these nodes. */
export const hostOf = (nodes: ReadonlyArray<string>, begin: number): string => Hosts.of(nodes, begin, 1).join()

interface Node {
  readonly name: string
  nodes: ReadonlyArray<string>
  link?: Link
  state: State
  /** How far its machine's clock is ahead of the test's time, in ms. */
  offset: number
  /** When it handled its first message. */
  awake: number | undefined
  /** When it ticks next, in ms of the test's time; infinite if it does not. */
  tick: number
  hasEnded: boolean
}

/** When a node wants its next tick. */
const dueOf = ({ awake, hasEnded, state }: Node): number =>
  awake === undefined || hasEnded ? Infinity : (Gossip.due(state, awake) ?? Infinity)

const { violations = () => [] } = Gossip.component(Settings.defaults, {
  take: () => assert.fail(),
  withTopology: () => assert.fail()
})

const encode = encoder<Sent>(Sent.cases)
const decode = Schema.decodeUnknownSync(Request)

/** What a test sees of a `gossip`, whatever else it may be. */
const kindOf = (request: Request) => (request.type === "gossip" ? request.kind : request.type)

/** A body as its receiver gets it. Often many get the same one, so it is printed and read once. */
const carried = memoize((sent: RawBody) => {
  const text = print(sent)
  const body: RawBody & { readonly messages?: ReadonlyArray<Value>; readonly message?: Value } = JSON.parse(text)
  const { message, messages = [] } = body
  const values = message === undefined ? messages : [...messages, message]
  return { values, request: decode(body), bytes: Buffer.byteLength(text) }
})

/** A cluster of nodes that know nothing yet. */
export const gather = Effect.fnUntraced(function* (options: Options = {}) {
  const { carry = () => [10], count = 5, foreign = [], peers = Peers.layer, seed = 1, settings } = options
  const random = yield* seeded(`gathering ${seed}`)
  const selection = yield* Effect.provide(Peers, peers)
  const everybody = names(count)
  const nodes = new Map<string, Node>()
  const strangers = new Map(foreign.map((name) => [name, new Map<string, Value>()]))
  for (const name of everybody) {
    if (strangers.has(name)) continue
    const state = initial(
      GSet.empty,
      Settings.change(Settings.defaults, { fanout: 0, meeting_ms: 1000, ...settings }),
      selection,
      { ...defaultOptions, ...options.options }
    )
    nodes.set(name, {
      name,
      nodes: options.nodes?.(name) ?? everybody,
      state,
      offset: 0,
      awake: undefined,
      tick: Infinity,
      hasEnded: false
    })
  }
  const sent: Array<Crossing> = []
  const notes: Array<string> = []
  const replies: Array<Sent> = []
  const { around = (_, step) => step(), legacy = [] } = options
  const time = new VirtualTime()
  const now = () => start + time.now
  /** What the messages under way say. */
  const said = new Map<string, Crossing>()
  const network: Network = new Network({
    time,
    servers: new Map(everybody.map((name) => [name, name])),
    queue: (carrier) => new Ideal(carrier),
    latencies: ({ text }) => {
      const crossing = said.get(text)
      return crossing === undefined ? [] : carry(crossing, random)
    },
    receive: ({ dest, src, text }) => {
      const crossing = said.get(text)
      if (crossing !== undefined) deliver(src, dest, crossing.body)
      return true
    }
  })

  const post = (from: string, to: string, sentBody: RawBody): void => {
    const { ack: _ack, pulls: _pulls, ...released } = sentBody
    const body = legacy.includes(from) || legacy.includes(to) ? released : sentBody
    const { bytes, request, values } = carried(body)
    const crossing: Crossing = {
      at: now(),
      from,
      to,
      kind: kindOf(request),
      values,
      meeting: request.type === "gossip" && "meeting" in request ? request.meeting : undefined,
      bytes: bytes + `{"src": "${from}", "dest": "${to}", "body": }\n`.length,
      body
    }
    // The text that the network carries is the place of the message in `sent`.
    const text = String(sent.push(crossing) - 1)
    said.set(text, crossing)
    network.send({ src: from, dest: to, type: crossing.kind, text })
  }

  const apply = (node: Node, transition: (state: State, env: Env) => Step, isTick = false): void => {
    const { link, name, nodes: known, offset, state } = node
    // A node is not ticked before it is due, be it by what is lost when times are rounded.
    const least = isTick ? dueOf(node) : -Infinity
    const env = { self: name, nodes: known, now: Math.max(now(), least), wall: now() + offset, random, link }
    const [after, outputs] = around(name, () => transition(state, env))
    const broken = violations(state, after)
    // Deep comparison after every step would take longer than the step.
    if (broken.length > 0) assert.deepStrictEqual(broken, [], `${name} at ${now()}`)
    node.state = after
    node.awake ??= env.now
    if (isTick && !(dueOf(node) > env.now)) assert.fail(`${name} is due again at once, at ${now()}`)
    for (const output of outputs) {
      if (output._tag === "Send") {
        const body = encode(output.body)
        for (const to of output.to === all ? everybody.filter((other) => other !== name) : [output.to])
          post(name, to, body)
      }
      if (output._tag === "Reply") replies.push(output.body)
      if (output._tag === "Note") notes.push(`${name}: ${output.text}`)
    }
    plan(node)
  }

  const take = (node: Node, input: Input<Request>): void =>
    apply(node, (state, env) => Gossip.step(state, input, env), input._tag === "Tick")

  /** Plans the next tick of a node. One that was planned for another time does not happen. */
  const plan = (node: Node): void => {
    const at = Math.max(now(), dueOf(node))
    if (at === node.tick) return
    node.tick = at
    if (at === Infinity) return
    time.at(at - start, () => {
      if (node.tick !== at) return
      node.tick = Infinity
      take(node, { _tag: "Tick" })
    })
  }

  /** What a peer does that was written by others: it stores what it learns, and refuses what it does not know. */
  const stepAsStranger = (name: string, from: string, body: RawBody, relay: boolean): void => {
    const known = strangers.get(name)
    if (known === undefined) return
    if (body["type"] !== "gossip") {
      if (body["type"] !== "error") post(name, from, { type: "error", code: 10, text: "what?" })
      return
    }
    const fresh = carried(body).values.filter((value) => !known.has(key(value)))
    for (const value of fresh) known.set(key(value), value)
    if (relay && fresh.length > 0)
      for (const peer of everybody) if (peer !== name) post(name, peer, { type: "gossip", messages: fresh })
  }

  const deliver = (from: string, to: string, body: RawBody): void => {
    const node = nodes.get(to)
    if (node === undefined) return stepAsStranger(to, from, body, false)
    // A node with a link gets nothing before it has connected.
    if (!node.hasEnded && (options.options === undefined || node.link !== undefined || legacy.includes(to)))
      take(node, { _tag: "Received", from, to, id: undefined, isReply: false, message: carried(body).request })
  }

  /** Lets time pass until then: messages arrive and nodes tick, also those that are due at the end. */
  const passUntil = (end: number): void => {
    while (time.next <= end - start) time.step()
    time.advance(end - start, Infinity, constFalse)
  }

  const nodeOf = (name: string): Node => nodes.get(name) ?? assert.fail(`${name} is no node of this cluster`)

  return {
    names: everybody,
    /** All messages so far, those that were lost included. */
    sent,
    /** What nodes have said in their logs, each with the name of the node. */
    notes,
    /** What nodes have answered their clients. */
    replies,
    now,
    /** Gives a node values as its journal would. */
    load: (name: string, values: ReadonlyArray<Value>): void => {
      const node = nodeOf(name)
      node.state = update(node.state, { store: node.state.store.merge(values, Infinity).replica })
    },
    /** The transport of a node says who all nodes are, and what has changed about its link. */
    announce: (name: string, members: ReadonlyArray<string> = everybody, changes: Partial<Link> = {}): void => {
      const node = nodeOf(name)
      node.nodes = members
      node.link = { ...(node.link ?? healthy), legacyPeers: new Set(legacy), ...changes }
      apply(node, Protocol.onMembers)
    },
    /** A graceful shutdown of a node begins. */
    drain: (name: string, isDurable = false): void =>
      apply(nodeOf(name), (state, env) => Protocol.onDrain(state, env, isDurable)),
    health: (name: string) => Protocol.health(nodeOf(name).state),
    lagMs: (name: string): number => Protocol.lagMs(nodeOf(name).state, now()),
    state: (name: string): State => nodeOf(name).state,
    /** A client tells a node values. A peer written by others forwards them to everybody. */
    tell: (name: string, ...values: ReadonlyArray<Value>): void => {
      if (strangers.has(name)) stepAsStranger(name, "c1", { type: "gossip", messages: values }, true)
      else for (const message of values) deliver("c1", name, { type: "broadcast", message })
    },
    /** A message arrives at a node that a test has made up. */
    hand: deliver,
    /** Lets so many ms pass. */
    pass: (ms: number): void => passUntil(now() + ms),
    passUntil,
    /** Sets how far the clock of a node's machine is ahead of the test's time, in ms. */
    setClock: (name: string, offset: number): void => void (nodeOf(name).offset = offset),
    /** The input of a node ends: it takes its last step. */
    end: (name: string): void => {
      const node = nodeOf(name)
      take(node, { _tag: "Ended" })
      node.hasEnded = true
      plan(node)
    },
    /** A node crashes and starts again with the values that it knows. */
    crash: (name: string): void => {
      const node = nodeOf(name)
      node.state = recover(node.state, selection)
      node.awake = undefined
      plan(node)
    },
    /** What a node knows, as keys in their order. */
    known: (name: string): ReadonlyArray<string> => {
      const stranger = strangers.get(name)
      return (
        stranger === undefined ? asGSet(nodeOf(name).state.store).slice().map(key) : [...stranger.keys()]
      ).toSorted()
    },
    /** The messages that were sent since a time in ms of the test's. */
    since: (at: number): ReadonlyArray<Crossing> => sent.filter((crossing) => crossing.at >= at)
  }
})

/** A cluster under test. */
export type Gathering = Effect.Success<ReturnType<typeof gather>>
