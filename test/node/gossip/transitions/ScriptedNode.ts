/**
 * One node of the gossip protocol, with any replica. The test plays its clients, its transport and all its peers, so it can pin each
 * message and its time.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { GSet } from "../../../../src/node/gossip/data/GSet.ts"
import type { Replica } from "../../../../src/node/gossip/data/Replica.ts"
import type { GossipPage, PeerMessage } from "../../../../src/node/replication/Messages.ts"
import { Peers } from "../../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../../src/node/gossip/Settings.ts"
import { digestAsOf, violations } from "../../../../src/node/gossip/State.ts"
import * as State from "../../../../src/node/replication/State.ts"
import * as Assessment from "../../../../src/node/replication/Assessment.ts"
import * as Protocol from "../../../../src/node/replication/Protocol.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import type { RawBody } from "../../../../src/node/protocol/Wire.ts"
import type { Env } from "../../../../src/node/runtime/parts/Component.ts"
import * as InitialSync from "../../../../src/node/runtime/persistence/InitialSync.ts"
import * as Availability from "../../../../src/node/runtime/cluster/Availability.ts"
import type { Link, Peer } from "../../../../src/node/runtime/cluster/Link.ts"

/** A message of the node. `at` is in ms since the call that has caused it, and `is` is its `kind` if it is a `gossip`, or else its type. */
export type Message = RawBody & { readonly at: number; readonly to: string; readonly is: string }

export type Page = typeof GossipPage.Type

export interface Setup {
  readonly store?: Replica
  /** What its journal says. Default: done if the store has data. */
  readonly initialSync?: InitialSync.InitialSync
  readonly settings?: Settings.Changes
  readonly options?: Partial<State.Options>
}

const selection = Effect.runSync(Effect.provide(Effect.service(Peers), Peers.layer))

/** A link whose discovery is complete. */
export const connected: Link = {
  isConnected: true,
  connects: 1,
  isDiscovered: true,
  hasLostPeers: false,
  all: "all",
  maxBytes: 1 << 20
}

/** It is named n1. Its wall clock is far from its monotonic one, so that a test notices if the two are confused. */
export class ScriptedNode {
  state: State.State
  nowMs = 50_000
  wallLeadMs = 1_450_000
  nodes: ReadonlyArray<string> = ["n1", "n2", "n3"]
  /** Every random number. With 0, the node chooses the first of its candidates. */
  random = 0
  /** Whether more input follows in the same chunk. */
  more = false
  readonly sent: Array<Message> = []
  readonly notes: Array<string> = []
  readonly counts: Record<string, number> = {}
  availability = Availability.starting
  #link: Link | undefined
  readonly #initialSync: InitialSync.InitialSync

  constructor({ initialSync, options, settings = {}, store = GSet.empty }: Setup = {}) {
    this.#initialSync = initialSync ?? (store.digest.count > 0 ? InitialSync.done : InitialSync.begun)
    const all = { ...State.defaultOptions, publishes: true, ...options }
    this.state = State.initial(store, Settings.change(Settings.defaults, settings), selection, all)
  }

  get wallMs(): number {
    return this.nowMs + this.wallLeadMs
  }

  get readiness(): string {
    this.#decide()
    return this.availability.readiness.state
  }

  #decide(): void {
    const { state } = this
    const facts = {
      assessed: Assessment.assess(state),
      hasBetterPeer: Assessment.hasBetterPeer(state),
      isInitialSyncDone: state.initialSync.isDone
    }
    this.availability = Availability.advance(this.availability, facts, this.nowMs)
  }

  get health() {
    return Protocol.health(this.state)
  }

  get lagMs(): number {
    return Protocol.lagMs(this.state, this.nowMs)
  }

  /** Takes a transition, and returns what the node sends. */
  apply(transition: (state: State.State, env: Env) => State.Step, at = 0): ReadonlyArray<Message> {
    const random = { nextDoubleUnsafe: () => this.random, nextIntUnsafe: () => 0 }
    const { more, nodes, nowMs: now, wallMs: wall } = this
    const env = { self: "n1", nodes, now, wall, random, more, link: this.#link, initialSync: this.#initialSync }
    const [state, outputs] = Protocol.step(this.state, env, (before) => transition(before, env))
    assert.isEmpty(violations(this.state.gossip, state.gossip))
    this.state = state
    this.#decide()
    const first = this.sent.length
    for (const output of outputs) {
      if (output._tag === "Note") this.notes.push(output.text)
      if (output._tag === "Count") this.counts[output.metric.id] = (this.counts[output.metric.id] ?? 0) + output.by
      if (output._tag !== "Send") continue
      const { body, to } = output
      this.sent.push({ ...JSON.parse(print(body)), at, to, is: body.type === "gossip" ? body.kind : body.type })
    }
    return this.sent.slice(first)
  }

  receive(peer: string, message: PeerMessage): ReadonlyArray<Message> {
    return this.apply((state, env) => Protocol.onMessage(state, message, peer, env))
  }

  write(...values: ReadonlyArray<Value>): ReadonlyArray<Message> {
    return this.apply((state, env) => Protocol.write(state, values, env))
  }

  drain(isDurable = false): ReadonlyArray<Message> {
    return this.apply((state, env) => Protocol.onDrain(state, env, isDurable))
  }

  /** A report of the transport. What it leaves out stays as it was. */
  update(changes: Partial<Link> = {}, nodes = this.nodes): ReadonlyArray<Message> {
    this.nodes = nodes
    this.#link = { ...(this.#link ?? connected), ...changes }
    return this.apply(Protocol.onMembers)
  }

  /** Lets time pass, with each tick just when it is due. */
  wait(durationMs: number): ReadonlyArray<Message> {
    const beganMs = this.nowMs
    const first = this.sent.length
    for (let ticks = 0; Protocol.dueMs(this.state, 50_000) <= beganMs + durationMs; ticks++) {
      const dueMs = Protocol.dueMs(this.state, 50_000)
      assert.isTrue(ticks === 0 || dueMs > this.nowMs, "a tick is due again at once")
      this.nowMs = Math.max(this.nowMs, dueMs)
      this.apply(Protocol.onTick, this.nowMs - beganMs)
    }
    this.nowMs = beganMs + durationMs
    return this.sent.slice(first)
  }

  /** The last request for a page. */
  get request(): Message {
    return this.sent.findLast(({ id, is }) => is === "gossip_pull" && id !== 0) ?? assert.fail("nothing was requested")
  }

  /** The peer answers that request. By default it is current, and has nothing that this node lacks. */
  page(fields: Partial<Page> = {}): ReadonlyArray<Message> {
    const { buckets, id, to } = this.request
    const covered = Array.isArray(buckets) ? buckets.length : 0
    const empty = {
      id: Number(id),
      covered,
      messages: [],
      splits: [],
      digest: this.state.gossip.store.digest,
      current: true
    }
    return this.receive(to, { type: "gossip_page", ...empty, ...fields })
  }

  /** This node's digest as of some time ago. */
  digest(agoMs = 0) {
    return digestAsOf(this.state.gossip, this.wallMs - agoMs) ?? assert.fail("the digest is not known")
  }

  /** A peer sends a digest that has so many more values than this node's, or an equal one. */
  compare(peer: string, surplus?: number, agoMs = 0): ReadonlyArray<Message> {
    const ours = { ...this.state.gossip.store.digest, up_to: this.wallMs - agoMs }
    const confirmed = surplus === undefined ? ours : { ...ours, count: ours.count + surplus, sum: 1 }
    return this.receive(peer, { type: "gossip", kind: "compare", confirmed })
  }
}

/** A node that has just connected, and asked n2 for its first page. */
export const joining = (setup: Setup = {}, link: Partial<Link> = {}, nodes?: ReadonlyArray<string>): ScriptedNode => {
  const node = new ScriptedNode(setup)
  node.update(link, nodes)
  return node
}

/** A node that has just caught up with n2. If it has started with data, n2 has that on a disk. */
export const caughtUp = (setup: Setup = {}, link: Partial<Link> = {}, nodes?: ReadonlyArray<string>): ScriptedNode => {
  const node = joining(setup, link, nodes)
  node.page()
  const id = node.state.delivery.replayOfferId
  if (id !== undefined) node.receive("n2", { type: "gossip_ack", id, durable: true })
  return node
}

/** What a link says of peers: whether each is current, or else only ready (`stale`), or `silent`. */
export const peers = (
  said: Readonly<Record<string, boolean | "stale" | "silent">>,
  process = "first"
): Partial<Link> => {
  const all = Object.entries(said).map(([name, state]): [string, Peer] => [
    name,
    { process, current: state === true || state === "stale", isSilent: state === "silent" }
  ])
  return {
    peers: new Map(all),
    hasReadyPeer: all.some(([, { current }]) => current),
    currentPeers: new Set(Object.keys(said).filter((name) => said[name] === true))
  }
}

/** The part of a first page which says that so many buckets are left to pull. */
export const leaving = (bucketCount: number): Partial<Page> => ({
  splits: [[1, ...Array.from({ length: 16 }, (_, index) => (index < bucketCount ? [1000, 1] : [0, 0])).flat()]]
})

/** The messages of one kind. Renewals of the lease do not count as pulls. */
export const only = (kind: string, messages: ReadonlyArray<Message>): ReadonlyArray<Message> =>
  messages.filter(({ id, is }) => (is === "gossip_pull" && id === 0 ? "renewal" : is) === kind)

/** When and to whom the messages of one kind went, as in "250 n2". */
export const times = (kind: string, messages: ReadonlyArray<Message>): ReadonlyArray<string> =>
  only(kind, messages).map(({ at, to }) => `${at} ${to}`)

/** What went to whom, as in "gossip_pull n2". */
export const outline = (messages: ReadonlyArray<Message>): ReadonlyArray<string> =>
  messages.map(({ is, to }) => `${is} ${to}`)
