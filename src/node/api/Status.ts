/**
 * `gossip_status`: all that an operator may want to know about a node.
 *
 * The counters are Effect metrics, which only an Effect can read. So this is a handler, and it reads the state of the component beside it.
 */
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Handler from "../runtime/parts/Handler.ts"
import { Journal } from "../runtime/persistence/Journal.ts"
import * as Metrics from "../runtime/loop/Metrics.ts"
import * as Readiness from "../runtime/transport/Readiness.ts"
import type { Registry } from "../runtime/parts/Registry.ts"
import { availability, NodeState, readiness, type State as Node } from "../runtime/step/State.ts"
import * as Message from "../protocol/Message.ts"
import * as Settings from "../gossip/Settings.ts"
import { boundsOf, type Meetings, publishAddress, type State } from "../gossip/State.ts"
import { lagMs, mapIn, setIn, unconfirmedCount } from "./Replicas.ts"

/** Asks a node for its status. */
export const GossipStatus = Message.body("gossip_status", {})

/** What a node knows about its meetings. Times are in ms since the epoch by the meeting clock; null where there was none. */
const Meeting = Schema.Struct({
  /** How long hosts wait for guests, as far as this node knows, in ms. */
  wait: Schema.NullOr(Schema.Finite),
  /** When the next meeting that the node attends begins. */
  due: Schema.NullOr(Schema.Finite),
  /** When the last meeting began that listed anything. A publish counts as a meeting. */
  confirmed: Schema.NullOr(Schema.Finite),
  /** The last meeting that this node hosted. */
  hosted: Schema.NullOr(
    Schema.Struct({
      /** When it began. */
      meeting: Schema.Finite,
      /** How many arrivals came before the list was sent. */
      in_time: Schema.Int,
      /** How many arrivals came in total. */
      arrivals: Schema.Int
    })
  )
})

/** The status of a node. Nodes before 0.3.0 send none of the optional fields. */
export const GossipStatusOk = Message.body("gossip_status_ok", {
  /** Its name. */
  node: Schema.String,
  /** All nodes of the cluster, as far as it knows. */
  nodes: Schema.Array(Schema.String),
  /** Those of them that it knows to be silent, if any. They are members only because of their long failure timeouts. */
  silent: Schema.optionalKey(Schema.Array(Schema.String)),
  /** Counters since the node started: the first two of `gossip_stats`, and every metric that is a counter. */
  counters: Schema.Record(Schema.String, Schema.Finite),
  settings: Schema.Struct(Settings.fields),
  /** How many values the node knows. */
  values: Schema.Int,
  /** How many writes to the set and the map may not have reached another node. */
  unconfirmed: Schema.Int,
  /** How long the oldest of these has been unconfirmed, in ms; 0 if there is none. */
  lag: Schema.Finite,
  meeting: Meeting,
  /** How it sends its clients' values. */
  spreading: Schema.optionalKey(Schema.Literals(["publish", "fanout"])),
  /** Whether its answers are up to date. */
  current: Schema.optionalKey(Schema.Boolean),
  /** Why it is not current. */
  reason: Schema.optionalKey(Schema.String),
  /** Whether it should be sent requests: it is current, or no other node is known to be better off. Nodes before 0.4.0 do not say. */
  ready: Schema.optionalKey(Schema.Boolean),
  /** Whether it has ever had its cluster's data. Nodes before 0.7.0 do not say. */
  initial_sync_done: Schema.optionalKey(Schema.Boolean),
  /** How much of the heap its values take, and may take; null if there is no limit. */
  memory: Schema.optionalKey(Schema.Struct({ bytes: Schema.Int, limit: Schema.NullOr(Schema.Finite) })),
  /** How many live keys its map has, and how much of the heap that takes, if it has one. The limit is the same. */
  map: Schema.optionalKey(Schema.Struct({ keys: Schema.Int, bytes: Schema.Int }))
})

/** All counters of a node since it started: those in the state of gossip, and every metric that is a counter. */
export const counters: Effect.Effect<Readonly<Record<string, number>>, never, NodeState> = Effect.gen(function* () {
  const { broadcasts = 0, gossipSent = 0 } = setIn(yield* Ref.get(yield* NodeState))?.statistics ?? {}
  const metrics = Record.map(yield* Metrics.report, Number)
  return { broadcasts_received: broadcasts, gossip_messages_sent: gossipSent, ...metrics }
})

const meetingOf = ({ dueMs, hosted, listed, waitMs }: Meetings): typeof Meeting.Type => ({
  wait: waitMs === undefined ? null : Math.round(waitMs),
  due: dueMs ?? null,
  confirmed: listed.meetings.at(-1)?.beginMs ?? null,
  hosted:
    hosted.beginMs === -Infinity
      ? null
      : { meeting: hosted.beginMs, in_time: hosted.inTime, arrivals: hosted.latenessesMs.length }
})

const statusOf = (
  node: Node,
  state: State,
  found: Readiness.Readiness,
  counted: Readonly<Record<string, number>>
): typeof GossipStatusOk.Type => {
  const map = mapIn(node)?.store
  const { maxHeapBytes } = state.options
  // A server's max_payload may be below the range of the setting, which clients check.
  const bounds = boundsOf(state)
  const silent = [...(state.link?.peers ?? [])].flatMap(([name, { isSilent }]) => (isSilent === true ? [name] : []))
  return {
    type: "gossip_status_ok",
    node: node.identity?.self ?? "",
    nodes: node.identity?.nodes ?? [],
    ...(silent.length > 0 && { silent: silent.toSorted() }),
    counters: counted,
    settings: {
      ...state.settings,
      ...bounds,
      message_bytes: Math.max(bounds.message_bytes, Settings.descriptions.message_bytes.range.minimum)
    },
    values: state.store.size,
    unconfirmed: unconfirmedCount(node),
    lag: lagMs(node, node.time),
    meeting: meetingOf(state.meetings),
    spreading: publishAddress(state) === undefined ? "fanout" : "publish",
    current: Readiness.isCurrent(found),
    ...(found.reason === undefined ? {} : { reason: found.reason }),
    ready: Readiness.isReady(found),
    initial_sync_done: availability(node).isInitialSyncDone,
    memory: { bytes: state.store.heapBytes, limit: maxHeapBytes === Infinity ? null : maxHeapBytes },
    ...(map === undefined ? {} : { map: { keys: map.size, bytes: map.heapBytes } })
  }
}

/** The status of this node, which must have the set. By default its readiness is that of its last step. */
export const report = Effect.fnUntraced(function* (
  found?: Readiness.Readiness
): Effect.fn.Return<typeof GossipStatusOk.Type, never, NodeState> {
  const node = yield* Ref.get(yield* NodeState)
  const state = yield* Effect.orDie(Effect.fromNullishOr(setIn(node)))
  yield* (yield* Journal).synced
  return statusOf(node, state, found ?? readiness(node, node.time, yield* Clock.currentTimeMillis), yield* counters)
})

/** Adds the handler of `gossip_status` to a node. */
export const layer: Layer.Layer<never, never, NodeState | Registry> = Handler.layer({
  request: GossipStatus,
  sends: [GossipStatusOk],
  handle: (_, { reply }) => Effect.map(report(), (status) => [reply(status)])
})
