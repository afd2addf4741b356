/**
 * The map at one node. The test plays its clients, its transport and all its peers, so it can pin each message and its time.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { defaultOptions, type Options } from "../../../src/node/replication/State.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import * as InitialSync from "../../../src/node/runtime/persistence/InitialSync.ts"
import type { Env, Input, JournalRecord } from "../../../src/node/runtime/parts/Component.ts"
import type { Link, Peer } from "../../../src/node/runtime/cluster/Link.ts"
import { component } from "../../../src/service/map/Component.ts"
import type { Delta } from "../../../src/service/map/data/Deltas.ts"
import * as Views from "../../../src/service/map/data/Views.ts"
import type { PutAll, Request } from "../../../src/service/map/Messages.ts"
import { type State, type Step, tableOf } from "../../../src/service/map/State.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { connected } from "../../node/gossip/transitions/ScriptedNode.ts"

/** A body as it is sent, out of the envelope of the protocol. `at` is in ms since the call that has caused it. */
// oxlint-disable-next-line typescript/no-explicit-any -- tests look into any message
export type Message = Readonly<Record<string, any>> & { readonly at: number; readonly to: string }

const selection = Effect.runSync(Effect.provide(Effect.service(Peers), Peers.layer))

/** It is named n1, and does not repair unless a test says so. So it is current as soon as it has a link. */
export class ScriptedMap {
  readonly component
  state: State
  nowMs = 50_000
  wallLeadMs = 1_450_000
  nodes: ReadonlyArray<string> = ["n1"]
  link: Link | undefined
  /** Whether more input follows in the same chunk. */
  more = false
  readonly notes: Array<string> = []
  readonly records: Array<JournalRecord> = []
  readonly #random = Effect.runSync(seeded("scripted map"))

  constructor(options: Partial<Options> = {}, settings: Settings.Changes = {}) {
    const all = Settings.change(Settings.defaults, { repair_interval_ms: 0, ...settings })
    this.component = component(all, selection, { ...defaultOptions, publishes: true, ...options })
    this.state = this.component.initial
  }

  get table() {
    return tableOf(this.state)
  }

  get health() {
    return this.component.health?.(this.state) ?? assert.fail()
  }

  get readiness() {
    return this.health.readiness?.state
  }

  get shown() {
    return Object.fromEntries(
      [...Views.scan(this.table, "")].flatMap(([key, entry]) => (entry ? [[key, entry.value]] : []))
    )
  }

  #apply(transition: (state: State, env: Env) => Step | undefined, at = 0): ReadonlyArray<Message> {
    const { link, more, nodes, nowMs: now } = this
    const env = {
      self: "n1",
      nodes,
      now,
      wall: now + this.wallLeadMs,
      random: this.#random,
      link,
      more,
      initialSync: InitialSync.done
    }
    const [state, outputs] = transition(this.state, env) ?? assert.fail()
    this.records.push(...(this.component.persistence?.added(this.state, state) ?? []))
    this.state = state
    return outputs.flatMap((output) => {
      if (output._tag === "Note") this.notes.push(output.text)
      if (output._tag !== "Send" && output._tag !== "Reply") return []
      const body = JSON.parse(print(output.body.type === "gossip_map" ? output.body.message : output.body))
      return [{ ...body, at, to: output._tag === "Send" ? output.to : "client" }]
    })
  }

  step(input: Input<Request | PutAll>, at = 0): ReadonlyArray<Message> {
    return this.#apply((state, env) => this.component.step(state, input, env), at)
  }

  receive(from: string, message: Request | PutAll): ReadonlyArray<Message> {
    return this.step({ _tag: "Received", from, to: "n1", id: 1, isReply: false, message })
  }

  /** A client's request, and the first reply of that step. */
  ask(message: Request | PutAll): Message {
    return this.receive("client", message).find(({ to }) => to === "client") ?? assert.fail("there is no reply")
  }

  put(
    key: string,
    value: string | number,
    fields: { ttl_ms?: number; replaces?: ReadonlyArray<string> } = {}
  ): Message {
    return this.ask({ type: "map_put", key, value, ...fields })
  }

  /** A batch, as the HTTP server hands it over. Returns the kind of each put's refusal, or null if it was stored. */
  putAll(puts: PutAll["puts"]): ReadonlyArray<string | null> {
    const refusals: ReadonlyArray<{ kind: string } | null> = this.ask({ type: "map_put_all", puts })["refusals"]
    return refusals.map((refusal) => refusal?.kind ?? null)
  }

  /** A peer publishes deltas. */
  learn(...values: ReadonlyArray<Delta>): ReadonlyArray<Message> {
    const meeting = this.nowMs + this.wallLeadMs
    return this.receive("n2", {
      type: "gossip_map",
      message: { type: "gossip", kind: "list", values, meeting, wait: 0 }
    })
  }

  /** A report of the transport. What it leaves out stays as it was. */
  update(
    changes: Partial<Link> = {},
    nodes = changes.peers ? ["n1", ...changes.peers.keys()] : this.nodes
  ): ReadonlyArray<Message> {
    this.nodes = nodes
    this.link = { ...(this.link ?? connected), ...changes }
    return this.#apply((state, env) => this.component.members?.(state, env))
  }

  drain(): ReadonlyArray<Message> {
    return this.#apply((state, env) => this.component.drain?.(state, env, true))
  }

  /** Lets time pass, with each tick just when it is due. */
  wait(durationMs: number): ReadonlyArray<Message> {
    const beganMs = this.nowMs
    const sent: Array<Message> = []
    for (let ticks = 0; this.dueMs <= beganMs + durationMs; ticks++) {
      assert.isTrue(ticks === 0 || this.dueMs > this.nowMs, "a tick is due again at once")
      this.nowMs = Math.max(this.nowMs, this.dueMs)
      sent.push(...this.step({ _tag: "Tick" }, this.nowMs - beganMs))
    }
    this.nowMs = beganMs + durationMs
    return sent
  }

  get dueMs(): number {
    return this.component.due?.(this.state, 50_000) ?? Infinity
  }
}

/** A node that has a link. */
export const linked = (
  link: Partial<Link> = {},
  options: Partial<Options> = {},
  settings: Settings.Changes = {}
): ScriptedMap => {
  const map = new ScriptedMap(options, settings)
  map.update(link)
  return map
}

/** A link whose only peer is n2. Without a revision, the announcements of n2 need a lease. */
export const withPeer = (process: string, revision?: number, more: Partial<Peer> = {}): Partial<Link> => ({
  peers: new Map([
    ["n2", { process, ...(revision !== undefined && { revisions: { map: `${process} ${revision}` } }), ...more }]
  ])
})

/** When and to whom the messages of one type went, as in "250 n2". */
export const times = (type: string, messages: ReadonlyArray<Message>): ReadonlyArray<string> =>
  messages.filter((message) => message["type"] === type).map(({ at, to }) => `${at} ${to}`)
