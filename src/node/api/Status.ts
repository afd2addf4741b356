/**
 * `gossip_status`: all that an operator may want to know about a node.
 *
 * The status includes counters that are Effect metrics, which a component's pure step cannot read. So a handler answers
 * this request, and reads the gossip component's state from outside.
 */
import * as Clock from "effect/Clock"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Record from "effect/Record"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Handler from "../runtime/parts/Handler.ts"
import { Journal } from "../runtime/persistence/Journal.ts"
import * as Metrics from "../runtime/diagnostics/Metrics.ts"
import * as Readiness from "../runtime/cluster/Readiness.ts"
import type { Registry } from "../runtime/contract/Registry.ts"
import { availability, NodeState, readiness, type State as Node } from "../runtime/step/State.ts"
import * as Message from "../protocol/Message.ts"
import * as Settings from "../gossip/Settings.ts"
import { boundsOf, type Meetings } from "../gossip/State.ts"
import { publishAddress, type State } from "../replication/State.ts"
import { lagMs, mapIn, setIn, unconfirmedCount } from "./Replicas.ts"
import { Self } from "../runtime/loop/Self.ts"
import { awaitSyncedOrStalled } from "../runtime/loop/AvailabilityNow.ts"

/** Asks a node for its status. */
export const GossipStatus = Message.body("gossip_status", {})

/**
 * What a node knows about its meetings (gossip rounds). Points in time are in ms since the epoch, by the meeting clock.
 * A field is null if there is no such meeting or measurement.
 */
const Meeting = Schema.Struct({
  /** How long hosts wait for guests, as far as this node knows, in ms. */
  wait: Schema.NullOr(Schema.Finite),
  /** When the next meeting that the node attends begins. */
  due: Schema.NullOr(Schema.Finite),
  /** The start of the last meeting that listed any value. A publish counts as a meeting. */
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

/** The status of a node. */
export const GossipStatusOk = Message.body("gossip_status_ok", {
  /** The node's name. */
  node: Schema.String,
  /** All nodes of the cluster that this node knows of. */
  nodes: Schema.Array(Schema.String),
  /**
   * The nodes that are unresponsive, but remain members because their long failure timeouts have not run out. Absent if
   * there are none.
   */
  silent: Schema.optionalKey(Schema.Array(Schema.String)),
  /**
   * Counters since the node started: `broadcasts_received`, `gossip_messages_sent`, and every metric that is a counter.
   */
  counters: Schema.Record(Schema.String, Schema.Finite),
  settings: Schema.Struct(Settings.fields),
  /** How many values the node knows. */
  values: Schema.Int,
  /** How many writes to the set and the map may not have reached another node. */
  unconfirmed: Schema.Int,
  /** For how long the oldest of the `unconfirmed` writes has been waiting, in ms; 0 if there is none. */
  lag: Schema.Finite,
  meeting: Meeting,
  /** How the node spreads its clients' values. */
  spreading: Schema.Literals(["publish", "fanout"]),
  /** Whether the node's answers are up to date. */
  current: Schema.Boolean,
  /** Why the node is not up to date. Absent if `current` is true. */
  reason: Schema.optionalKey(Schema.String),
  /**
   * Whether the node should be sent requests: it is up to date, or it may be behind but knows of no node that is better
   * off.
   */
  ready: Schema.Boolean,
  /** Whether the node has finished its initial sync. */
  initial_sync_done: Schema.Boolean,
  /** How many bytes of the heap the values of the set take, and may take. `limit` is null if there is no limit. */
  memory: Schema.Struct({ bytes: Schema.Int, limit: Schema.NullOr(Schema.Finite) }),
  /**
   * How many live keys the map has, and how many bytes of the heap it takes. Absent if the node has no map. The map's
   * own limit is also `memory.limit`.
   */
  map: Schema.optionalKey(Schema.Struct({ keys: Schema.Int, bytes: Schema.Int }))
})

/** All counters of a node since it started: the two in the gossip state, and every metric that is a counter. */
export const counters: Effect.Effect<Readonly<Record<string, number>>, never, NodeState> = Effect.gen(function* () {
  const { broadcasts = 0, gossipSent = 0 } = setIn(yield* Ref.get(yield* NodeState))?.gossip.statistics ?? {}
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
  counted: Readonly<Record<string, number>>,
  nowMs: number
): typeof GossipStatusOk.Type => {
  const { gossip } = state
  const map = mapIn(node)?.gossip.store
  const { maxHeapBytes } = state.options
  // A NATS server's `max_payload` may be below the minimum of the setting `message_bytes`. Clients check the reported
  // settings against their ranges, so the status reports at least that minimum.
  const bounds = boundsOf(gossip)
  const silent = [...(state.link?.peers ?? [])].flatMap(([name, { isSilent }]) => (isSilent === true ? [name] : []))
  return {
    type: "gossip_status_ok",
    node: node.identity?.self ?? "",
    nodes: node.identity?.nodes ?? [],
    ...(silent.length > 0 && { silent: silent.toSorted() }),
    counters: counted,
    settings: {
      ...gossip.settings,
      ...bounds,
      message_bytes: Math.max(bounds.message_bytes, Settings.descriptions.message_bytes.range.minimum)
    },
    values: gossip.store.size,
    unconfirmed: unconfirmedCount(node),
    lag: lagMs(node, nowMs),
    meeting: meetingOf(gossip.meetings),
    spreading: publishAddress(state) === undefined ? "fanout" : "publish",
    current: Readiness.isCurrent(found),
    ...(found.reason === undefined ? {} : { reason: found.reason }),
    ready: Readiness.isReady(found),
    initial_sync_done: availability(node).isInitialSyncDone,
    memory: { bytes: gossip.store.heapBytes, limit: maxHeapBytes === Infinity ? null : maxHeapBytes },
    ...(map === undefined ? {} : { map: { keys: map.size, bytes: map.heapBytes } })
  }
}

/**
 * The status of this node, which must run the set's component. `found` is the readiness to report. Default: the
 * readiness as of the node's last step.
 */
export const report = Effect.fnUntraced(function* (
  found?: Readiness.Readiness
): Effect.fn.Return<typeof GossipStatusOk.Type, never, NodeState | Self> {
  const ref = yield* NodeState
  const node = yield* Ref.get(ref)
  const state = yield* Effect.orDie(Effect.fromNullishOr(setIn(node)))
  const self = yield* Self
  const isStalled = (yield* awaitSyncedOrStalled(self, ref, yield* Journal)) === "stalled"
  const ofState = found ?? readiness(node, node.time, yield* Clock.currentTimeMillis)
  // The time of the last step stands still while the disk is stalled, but the lag grows.
  const running = Deferred.isDoneUnsafe(self.awake) ? yield* Deferred.await(self.awake) : undefined
  const nowMs = running?.nowMs() ?? node.time
  return statusOf(node, state, isStalled ? Readiness.diskStalled : ofState, yield* counters, nowMs)
})

/** Adds the handler of `gossip_status` to a node. */
export const layer: Layer.Layer<never, never, NodeState | Registry | Self> = Handler.layer({
  request: GossipStatus,
  sends: [GossipStatusOk],
  handle: (_, { reply }) => Effect.map(report(), (status) => [reply(status)])
})
