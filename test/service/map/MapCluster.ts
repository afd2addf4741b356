/**
 * Maps with a link, driven by pure steps alone. A test sees and may drop every message, and sets what each node's membership says.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { defaultOptions, type Options } from "../../../src/node/replication/State.ts"
import { byteLength, printNested } from "../../../src/node/protocol/JsonText.ts"
import { encoder, type RawBody } from "../../../src/node/protocol/Wire.ts"
import type { Env, Input } from "../../../src/node/runtime/parts/Component.ts"
import type { Link, Peer } from "../../../src/node/runtime/cluster/Link.ts"
import { isReady, starting } from "../../../src/node/runtime/cluster/Readiness.ts"
import { component } from "../../../src/service/map/Component.ts"
import * as Views from "../../../src/service/map/data/Views.ts"
import { Request, Sent } from "../../../src/service/map/Messages.ts"
import { type State, type Step, tableOf } from "../../../src/service/map/State.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

const encode = encoder<Sent>(Sent.cases)
const decode = Schema.decodeUnknownSync(Request)
const selection = Effect.runSync(Effect.provide(Effect.service(Peers), Peers.layer))

/** A message between two maps. */
export interface Transit {
  readonly from: string
  readonly to: string
  /** The type of the protocol's message inside a `gossip_map`, or else that of the body. */
  readonly type: string
  readonly request: Request
}

interface Node {
  readonly map: ReturnType<typeof component>
  state: State
  nodes: ReadonlyArray<string>
  link: Link
  wallLeadMs: number
}

const connected: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  all: "all",
  maxBytes: 1 << 20
}

/** Each message takes one tick of 10 ms. A page has 16 deltas at most. */
export class MapCluster {
  nowMs = 1_000_000
  readonly sent: Array<Transit> = []
  readonly notes: Array<string> = []
  /** Returns false to drop a message. It runs just before the delivery. */
  filter: (transit: Transit) => boolean = () => true
  readonly #nodes = new Map<string, Node>()
  readonly #random = Effect.runSync(seeded(1))
  #inFlight: Array<Transit> = []

  constructor(options: Readonly<Record<string, Partial<Options>>>) {
    for (const [name, own] of Object.entries(options)) this.add(name, own)
    for (const name of this.#nodes.keys()) this.tell(name)
    this.connect()
  }

  add(name: string, options: Partial<Options> = {}): void {
    const map = component({ ...Settings.defaults, message_values: 16 }, selection, {
      ...defaultOptions,
      publishes: true,
      ...options
    })
    this.#nodes.set(name, { map, state: map.initial, nodes: [name], link: connected, wallLeadMs: 0 })
  }

  node(name: string): Node {
    return this.#nodes.get(name) ?? assert.fail(`no node is named ${name}`)
  }

  /** Makes these nodes members of each other, and lets them catch up. */
  connect(names = [...this.#nodes.keys()]): void {
    for (const name of names) this.tell(name, names)
    this.advance(3000)
  }

  /** A membership update. */
  tell(name: string, nodes: ReadonlyArray<string> = [name], changes: Partial<Link> = {}): void {
    const peerOf = (other: string): Peer => {
      const { readiness = starting, revisions } = this.health(other)
      const { link, state } = this.node(other)
      const said = revisions === undefined ? {} : { revisions, maxBytes: link.maxBytes }
      return { process: state.process?.id ?? "", current: isReady(readiness), ...said }
    }
    const peers = new Map(nodes.filter((other) => other !== name).map((other) => [other, peerOf(other)]))
    const hasReadyPeer = [...peers.values()].some(({ current }) => current)
    const node = this.node(name)
    node.nodes = nodes
    node.link = { ...node.link, peers, hasReadyPeer, ...changes }
    this.#apply(name, (state, env) => node.map.members?.(state, env) ?? [state, []])
  }

  #apply(name: string, transition: (state: State, env: Env) => Step): RawBody | undefined {
    const node = this.node(name)
    const { link, nodes, wallLeadMs } = node
    const [state, outputs] = transition(node.state, {
      self: name,
      nodes,
      now: this.nowMs,
      wall: this.nowMs + wallLeadMs,
      random: this.#random,
      link
    })
    node.state = state
    let answer: RawBody | undefined
    for (const output of outputs) {
      if (output._tag === "Note") this.notes.push(`${name}: ${output.text}`)
      if (output._tag !== "Send" && output._tag !== "Reply") continue
      const text = printNested(encode(output.body), 2)
      // The transport adds two ids.
      const bytes = byteLength(text) + 64
      if (output._tag === "Reply") {
        assert.isAtMost(bytes, link.maxBytes, `${output.body.type} fits into a message`)
        answer = JSON.parse(text)
        continue
      }
      const request = decode(JSON.parse(text))
      const type = request.type === "gossip_map" ? request.message.type : request.type
      for (const to of output.to === "all" ? nodes.filter((other) => other !== name) : [output.to]) {
        if (bytes <= Math.min(link.maxBytes, this.node(to).link.maxBytes))
          this.#inFlight.push({ from: name, to, type, request })
      }
    }
    return answer
  }

  #step(name: string, input: Input<Request>): RawBody | undefined {
    return this.#apply(name, (state, env) => this.node(name).map.step(state, input, env))
  }

  ask(name: string, message: Request, from = "client"): RawBody {
    return this.#step(name, { _tag: "Received", from, to: name, id: 1, isReply: false, message }) ?? {}
  }

  put(name: string, key: string, value: Schema.Json): RawBody {
    return this.ask(name, { type: "map_put", key, value })
  }

  advance(durationMs: number, afterTick: () => void = () => undefined): void {
    for (const endMs = this.nowMs + durationMs; this.nowMs < endMs; afterTick()) {
      this.nowMs += 10
      for (const transit of this.#inFlight.splice(0)) {
        this.sent.push(transit)
        if (this.filter(transit)) this.ask(transit.to, transit.request, transit.from)
      }
      for (const [name, { map, state }] of this.#nodes) {
        if ((map.due?.(state, 0) ?? Infinity) <= this.nowMs) this.#step(name, { _tag: "Tick" })
      }
    }
  }

  health(name: string) {
    const { map, state } = this.node(name)
    return map.health?.(state) ?? assert.fail()
  }

  shown(name: string): Readonly<Record<string, Schema.Json>> {
    const entries = [...Views.scan(tableOf(this.node(name).state), "")]
    return Object.fromEntries(entries.flatMap(([key, entry]) => (entry === undefined ? [] : [[key, entry.value]])))
  }
}
