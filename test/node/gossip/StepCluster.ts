/**
 * A small cluster of gossip nodes in virtual time, driven by pure steps alone. A test controls the clients' writes, the
 * fate of every message, and each node's clock and membership. The invariants are checked after every step.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { constFalse, memoize } from "effect/Function"
import type * as Layer from "effect/Layer"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Gossip from "../../../src/node/api/Gossip.ts"
import * as Hosts from "../../../src/node/gossip/Hosts.ts"
import { Request, Sent } from "../../../src/node/replication/Messages.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import {
  defaultOptions,
  initial,
  type Options as NodeOptions,
  recover,
  type State,
  type Step,
  updateGossip
} from "../../../src/node/replication/State.ts"
import { asGSet, GSet } from "../../../src/node/gossip/data/GSet.ts"
import * as Protocol from "../../../src/node/replication/Protocol.ts"
import type { Env, Input } from "../../../src/node/runtime/parts/Component.ts"
import type { Link } from "../../../src/node/runtime/cluster/Link.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import { key, type Value } from "../../../src/node/protocol/Value.ts"
import { encoder, type RawBody } from "../../../src/node/protocol/Wire.ts"
import { Ideal } from "../../../src/harness/world/network/Ideal.ts"
import { Network } from "../../../src/harness/world/network/Network.ts"
import { VirtualTime } from "../../../src/harness/world/time/VirtualTime.ts"
import { names } from "../runtime/Cluster.ts"
import { seeded } from "./Seeded.ts"

/** A message from one node to another. */
export interface SentMessage {
  /** When it was sent, in ms of the test's time. */
  readonly at: number
  readonly from: string
  readonly to: string
  /** The `kind` of a `gossip`, or else the type. */
  readonly kind: string
  readonly values: ReadonlyArray<Value>
  /** The start of the meeting that it belongs to; undefined if none. */
  readonly meeting: number | undefined
  /** Bytes of the line, its line feed included. */
  readonly bytes: number
  /** The body in its wire form. */
  readonly body: RawBody
}

/** Default: five nodes, on a network with a latency of 10 ms that loses nothing. */
export interface Options {
  readonly count?: number
  readonly settings?: Partial<Settings.SettingsShape>
  readonly seed?: string | number
  /** The delay of each copy of a message: none if it is lost, several if it is duplicated. */
  readonly delaysMs?: (sentMessage: SentMessage, random: Random.Random) => ReadonlyArray<number>
  /** The membership of each node. */
  readonly nodes?: (name: string) => ReadonlyArray<string>
  /** The peer sampler. */
  readonly peers?: Layer.Layer<Peers>
  /** Nodes that are third-party implementations: they understand only `gossip` with `messages` or `message`. */
  readonly thirdParty?: ReadonlyArray<string>
  /**
   * Options of the nodes. With `publishes`, a message to {@link all} goes to each other node, and is delayed or lost
   * independently for each.
   */
  readonly options?: Partial<NodeOptions>
  /** Wraps each step of a node, and must call it. */
  readonly around?: <A>(name: string, step: () => A) => A
}

/** The address of all nodes. */
export const all = "all"

/** A link that is connected and has completed discovery. */
const healthy: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  all,
  maxBytes: 1024 * 1024
}

/** The start time of a test, in ms. It is a whole number of seconds, so that a meeting begins then. */
export const start = 1_000_000

/** The host of the meeting that begins at `begin`. */
export const hostOf = (nodes: ReadonlyArray<string>, begin: number): string => Hosts.of(nodes, begin, 1).join()

interface Node {
  readonly name: string
  nodes: ReadonlyArray<string>
  link?: Link
  state: State
  /** How far its wall clock is ahead of the test's time, in ms. */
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

/** The `kind` of a `gossip`, or else the type of the message. */
const kindOf = (request: Request) => (request.type === "gossip" ? request.kind : request.type)

/** A body as its receiver gets it. Memoized, because the same body often goes to many nodes. */
const decodeOnce = memoize((sent: RawBody) => {
  const text = print(sent)
  const body: RawBody & { readonly messages?: ReadonlyArray<Value>; readonly message?: Value } = JSON.parse(text)
  const { message, messages = [] } = body
  const values = message === undefined ? messages : [...messages, message]
  return { values, request: decode(body), bytes: Buffer.byteLength(text) }
})

/** Makes a cluster of empty nodes. */
export const makeCluster = Effect.fnUntraced(function* (options: Options = {}) {
  const { delaysMs = () => [10], count = 5, thirdParty = [], peers = Peers.layer, seed = 1, settings } = options
  const random = yield* seeded(`gathering ${seed}`)
  const selection = yield* Effect.provide(Peers, peers)
  const allNodes = names(count)
  const nodes = new Map<string, Node>()
  const thirdPartyPeers = new Map(thirdParty.map((name) => [name, new Map<string, Value>()]))
  for (const name of allNodes) {
    if (thirdPartyPeers.has(name)) continue
    const state = initial(
      GSet.empty,
      Settings.change(Settings.defaults, { fanout: 0, meeting_ms: 1000, ...settings }),
      selection,
      { ...defaultOptions, ...options.options }
    )
    nodes.set(name, {
      name,
      nodes: options.nodes?.(name) ?? allNodes,
      state,
      offset: 0,
      awake: undefined,
      tick: Infinity,
      hasEnded: false
    })
  }
  const sent: Array<SentMessage> = []
  const notes: Array<string> = []
  const replies: Array<Sent> = []
  const { around = (_, step) => step() } = options
  const time = new VirtualTime()
  const now = () => start + time.now
  /** The messages on the network, by their text. */
  const inFlight = new Map<string, SentMessage>()
  const network: Network = new Network({
    time,
    servers: new Map(allNodes.map((name) => [name, name])),
    queue: (carrier) => new Ideal(carrier),
    transits: ({ text }) => {
      const sentMessage = inFlight.get(text)
      return sentMessage === undefined ? [] : delaysMs(sentMessage, random).map((latencyMs) => ({ latencyMs }))
    },
    receive: ({ dest, src, text }) => {
      const sentMessage = inFlight.get(text)
      if (sentMessage !== undefined) deliver(src, dest, sentMessage.body)
      return true
    }
  })

  const post = (from: string, to: string, body: RawBody): void => {
    const { bytes, request, values } = decodeOnce(body)
    const sentMessage: SentMessage = {
      at: now(),
      from,
      to,
      kind: kindOf(request),
      values,
      meeting: request.type === "gossip" && "meeting" in request ? request.meeting : undefined,
      bytes: bytes + `{"src": "${from}", "dest": "${to}", "body": }\n`.length,
      body
    }
    // The network carries only the index of the message in `sent`.
    const text = String(sent.push(sentMessage) - 1)
    inFlight.set(text, sentMessage)
    network.send({ src: from, dest: to, type: sentMessage.kind, text })
  }

  const apply = (node: Node, transition: (state: State, env: Env) => Step, isTick = false): void => {
    const { link, name, nodes: known, offset, state } = node
    // A node is never ticked before it is due, not even by a rounding error.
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
        for (const to of output.to === all ? allNodes.filter((other) => other !== name) : [output.to])
          post(name, to, body)
      }
      if (output._tag === "Reply") replies.push(output.body)
      if (output._tag === "Note") notes.push(`${name}: ${output.text}`)
    }
    scheduleTick(node)
  }

  const runStep = (node: Node, input: Input<Request>): void =>
    apply(node, (state, env) => Gossip.step(state, input, env), input._tag === "Tick")

  /** Schedules the next tick of a node, and cancels one that was scheduled for another time. */
  const scheduleTick = (node: Node): void => {
    const at = Math.max(now(), dueOf(node))
    if (at === node.tick) return
    node.tick = at
    if (at === Infinity) return
    time.at(at - start, () => {
      if (node.tick !== at) return
      node.tick = Infinity
      runStep(node, { _tag: "Tick" })
    })
  }

  /** The step of a third-party peer: it stores new values, and refuses message types that it does not know. */
  const stepThirdParty = (name: string, from: string, body: RawBody, relay: boolean): void => {
    const known = thirdPartyPeers.get(name)
    if (known === undefined) return
    if (body["type"] !== "gossip") {
      if (body["type"] !== "error") post(name, from, { type: "error", code: 10, text: "what?" })
      return
    }
    const fresh = decodeOnce(body).values.filter((value) => !known.has(key(value)))
    for (const value of fresh) known.set(key(value), value)
    if (relay && fresh.length > 0)
      for (const peer of allNodes) if (peer !== name) post(name, peer, { type: "gossip", messages: fresh })
  }

  const deliver = (from: string, to: string, body: RawBody): void => {
    const node = nodes.get(to)
    if (node === undefined) return stepThirdParty(to, from, body, false)
    // A node with a link gets nothing before it has connected.
    if (!node.hasEnded && (options.options === undefined || node.link !== undefined))
      runStep(node, { _tag: "Received", from, to, id: undefined, isReply: false, message: decodeOnce(body).request })
  }

  /** Advances virtual time to `end`. Messages and ticks that are due exactly then are included. */
  const advanceTo = (end: number): void => {
    while (time.next <= end - start) time.step()
    time.advance(end - start, Infinity, constFalse)
  }

  const nodeOf = (name: string): Node => nodes.get(name) ?? assert.fail(`${name} is not a node of this cluster`)

  return {
    names: allNodes,
    /** All messages so far, those that were lost included. */
    sent,
    /** The log lines of all nodes, each prefixed with the node's name. */
    notes,
    /** The replies of all nodes to their clients. */
    replies,
    now,
    /** Loads values into a node, as a journal replay would. */
    load: (name: string, values: ReadonlyArray<Value>): void => {
      const node = nodeOf(name)
      node.state = updateGossip(node.state, { store: node.state.gossip.store.merge(values, Infinity).replica })
    },
    /** Gives a node a membership update from its transport, with changes to its link. */
    announce: (name: string, members: ReadonlyArray<string> = allNodes, changes: Partial<Link> = {}): void => {
      const node = nodeOf(name)
      node.nodes = members
      node.link = { ...(node.link ?? healthy), ...changes }
      apply(node, Protocol.onMembers)
    },
    /** Begins a graceful shutdown of a node. */
    drain: (name: string, isDurable = false): void =>
      apply(nodeOf(name), (state, env) => Protocol.onDrain(state, env, isDurable)),
    health: (name: string) => Protocol.health(nodeOf(name).state),
    lagMs: (name: string): number => Protocol.lagMs(nodeOf(name).state, now()),
    state: (name: string): State => nodeOf(name).state,
    /** A client broadcasts values at a node. A third-party peer forwards them to all nodes. */
    broadcast: (name: string, ...values: ReadonlyArray<Value>): void => {
      if (thirdPartyPeers.has(name)) stepThirdParty(name, "c1", { type: "gossip", messages: values }, true)
      else for (const message of values) deliver("c1", name, { type: "broadcast", message })
    },
    /** Delivers a hand-made message to a node at once. */
    deliver,
    /** Advances virtual time by `ms`. */
    advance: (ms: number): void => advanceTo(now() + ms),
    advanceTo,
    /** Sets how far a node's wall clock is ahead of the test's time, in ms. */
    setClock: (name: string, offset: number): void => void (nodeOf(name).offset = offset),
    /** Ends a node's input: it takes its last step. */
    end: (name: string): void => {
      const node = nodeOf(name)
      runStep(node, { _tag: "Ended" })
      node.hasEnded = true
      scheduleTick(node)
    },
    /** Crashes a node and restarts it with its values. */
    crash: (name: string): void => {
      const node = nodeOf(name)
      node.state = recover(node.state, selection)
      node.awake = undefined
      scheduleTick(node)
    },
    /** The canonical keys of a node's values, sorted. */
    known: (name: string): ReadonlyArray<string> => {
      const thirdPartyPeer = thirdPartyPeers.get(name)
      return (
        thirdPartyPeer === undefined
          ? asGSet(nodeOf(name).state.gossip.store).slice().map(key)
          : [...thirdPartyPeer.keys()]
      ).toSorted()
    },
    /** The messages that were sent at or after a time, in ms of the test's time. */
    since: (at: number): ReadonlyArray<SentMessage> => sent.filter((sentMessage) => sentMessage.at >= at)
  }
})

/** A cluster under test. */
export type StepCluster = Effect.Success<ReturnType<typeof makeCluster>>
