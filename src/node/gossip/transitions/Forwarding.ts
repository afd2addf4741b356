/**
 * Connects gossip fanout (../Fanout.ts) to the rest of the protocol.
 *
 * Values enter through {@link originate} or {@link relay}, which decide when their forwarding ends. {@link spread} then
 * stores and forwards them. Values that arrive in one input chunk from one sender form a batch, and share their
 * messages. If the program has a forwarding policy, Policy.ts chooses the peers and forms the batches instead.
 */
import * as Arr from "effect/Array"
import * as Chunk from "effect/Chunk"
import type { Env } from "../../runtime/parts/Component.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Batches from "../data/Batches.ts"
import * as MeetingClock from "../data/MeetingClock.ts"
import type { Merged } from "../data/Replica.ts"
import * as Fanout from "../Fanout.ts"
import { type Forward, headerField } from "../Messages.ts"
import { type State, type Unforwarded, update } from "../State.ts"
import { andThen, type Step } from "../Step.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Outbound from "../primitives/Outbound.ts"
import * as Policy from "./Policy.ts"
import * as Schedule from "../primitives/Schedule.ts"

/** Values to spread, with their two deadlines in ms of the meeting clock. */
interface TimedRumor extends Fanout.Rumor {
  /** When forwarding ends. */
  readonly untilMs: number
  /** The values are not brought to a meeting that begins before this time. */
  readonly notBeforeMs: number
  /** The header of the message that has brought the values. */
  readonly header?: unknown
}

/** Stores the values. Those that are new go to K peers, unless the time for forwarding them is over. */
const spread = (state: State, rumor: TimedRumor, env: Env): Step => {
  if (rumor.untilMs <= state.clock.timeMs) return record(state, merge(state, rumor), rumor, env)
  const { policy } = state.options
  if (policy !== undefined) {
    const merged = merge(state, rumor)
    return andThen(record(state, merged, rumor, env), (next) => Policy.decide(next, policy, merged.fresh, rumor, env))
  }
  const batch = findOpenBatch(state, rumor.sender)
  return batch === undefined ? fanOut(state, rumor, env) : addToBatch(state, batch, rumor, env)
}

/** Stores the values, chooses K peers, and forwards the new values to those peers. */
const fanOut = (before: State, rumor: TimedRumor, env: Env): Step => {
  const { sender, untilMs } = rumor
  const node = { store: before.store, selection: before.selection, maxHeapBytes: maxHeapBytesFor(before, sender) }
  const { merged, selection, sendTo } = Fanout.gossip(node, rumor, effectiveFanoutOf(before, env), env)
  const recorded = record(selection === before.selection ? before : update(before, { selection }), merged, rumor, env)
  if (sendTo.length === 0) return recorded
  const batch = { items: Chunk.fromIterable(merged.fresh), sender, sendTo, untilMs }
  return andThen(recorded, (state) => forwardOrHold(state, batch, env))
}

/** The last batch that is held back, if its values came from this sender too. */
const findOpenBatch = (state: State, sender: NodeId | undefined): Unforwarded | undefined => {
  const last = state.unforwarded.at(-1)
  return last?.sender === sender ? last : undefined
}

/** Stores the values, and adds the new ones to the open batch, whose peers have been chosen already. */
const addToBatch = (before: State, batch: Unforwarded, rumor: TimedRumor, env: Env): Step => {
  const merged = merge(before, rumor)
  const [state, outputs] = record(before, merged, rumor, env)
  if (merged.fresh.length === 0) return [state, outputs]
  const items = Chunk.appendAll(batch.items, Chunk.fromIterable(merged.fresh))
  const extended = { ...batch, items, untilMs: Math.max(batch.untilMs, rumor.untilMs) }
  return [update(state, { unforwarded: state.unforwarded.toSpliced(-1, 1, extended) }), outputs]
}

const merge = (state: State, { sender, values }: Fanout.Rumor): Merged =>
  state.store.merge(values, maxHeapBytesFor(state, sender))

const maxHeapBytesFor = (state: State, sender: NodeId | undefined): number =>
  Ingest.maxHeapBytesFor(state, sender === undefined ? "client" : "peer")

/**
 * Takes the result of a merge into the state, and books the new values for a meeting. It also reports a client's new
 * values, and counts the duplicates among a peer's values.
 */
const record = (before: State, merged: Merged, { notBeforeMs, sender }: TimedRumor, env: Env): Step => {
  const { fresh } = merged
  const state = Ingest.markUnlisted(Ingest.accept(before, merged), fresh, notBeforeMs, env)
  if (sender !== undefined) return [state, Ingest.countDuplicates(merged)]
  return [state, fresh.length === 0 ? [] : [{ _tag: "WriteStored", items: fresh }]]
}

/**
 * Holds a batch back while more messages of the same input chunk follow, so that their values can join it. A batch also
 * waits behind batches that are held already, which keeps their order. {@link flush} forwards them all.
 */
const forwardOrHold = (state: State, batch: Unforwarded, env: Env): Step =>
  env.more === true || state.unforwarded.length > 0
    ? [update(state, { unforwarded: [...state.unforwarded, batch] }), []]
    : forward(state, batch)

const forward = (state: State, { header, items, sendTo, untilMs }: Unforwarded): Step => {
  const until = untilMs <= MeetingClock.horizonMs ? { until: untilMs } : {}
  const bodyOf = (values: ReadonlyArray<Value>): Forward => ({
    type: "gossip",
    kind: "forward",
    values,
    ...until,
    ...headerField(header)
  })
  return Outbound.sendItems(state, sendTo, Chunk.toReadonlyArray(items), bodyOf, Batches.headerBytes(header))
}

/**
 * K, the number of peers to forward to. A node that takes no part in meetings forwards to at least one peer, because it
 * has no other way to spread values. If a topology limits the node's peers, the node forwards to all of them, because
 * each peer may be the only way to a part of the cluster.
 */
const effectiveFanoutOf = (state: State, env: Env): number => {
  const { selection, settings } = state
  if (env.nodes.length === 1) return 0
  if (selection.hosts === undefined) return env.nodes.length
  return Schedule.meets(state, env) ? settings.fanout : Math.max(1, settings.fanout)
}

/** Whether values are held back until the end of their input chunk. */
export const isHolding = ({ decided, unforwarded }: State): boolean => unforwarded.length > 0 || decided.length > 0

/** Forwards the values that were held back. */
export const flush = (before: State, env: Env): Step => {
  if (!isHolding(before)) return [before, []]
  const [released, batches] =
    before.options.policy === undefined
      ? [update(before, { unforwarded: [] }), before.unforwarded]
      : Policy.takeBatches(before, env)
  const [state, outputs] = Arr.mapAccum(batches, released, forward)
  return [state, outputs.flat()]
}

/**
 * Whether forwarding may have a deadline. That needs both meetings and anti-entropy, which repairs lost lists. Without
 * either of them, forwarding may be a value's only way to a node.
 */
const mayEnd = (state: State, env: Env): boolean => Schedule.meets(state, env) && Schedule.repairs(state)

/**
 * Spreads values from a client, or from a peer that forwards with `broadcast` messages.
 *
 * Forwarding ends when the next meeting begins. The host's list then reaches every node within two latencies, whereas
 * the last hops of forwarding would cost the most messages. Forwarding has no deadline if this node cannot rely on that
 * meeting: if the node has not seen a successful meeting yet, or if hosts do not wait for all guests.
 */
export const originate = (state: State, values: ReadonlyArray<Value>, sender: NodeId | undefined, env: Env): Step => {
  const isReliable = mayEnd(state, env) && state.meetings.waitMs !== undefined && state.settings.attendance >= 1
  const untilMs = isReliable ? Schedule.nextMeetingMs(state, state.clock.timeMs) : Infinity
  return spread(state, { values, sender, untilMs, notBeforeMs: -Infinity }, env)
}

/**
 * Spreads values that a peer has forwarded. The node that got them from a client will bring them to the next meeting.
 * So this node brings them to a meeting only if no host has listed them in time.
 */
export const relay = (
  state: State,
  forwarded: Pick<Forward, "values" | "until" | "header">,
  sender: NodeId,
  env: Env
): Step => {
  const { header, until = Infinity, values } = forwarded
  const notBeforeMs =
    state.settings.fanout > 0 && Schedule.meets(state, env)
      ? Schedule.listDeadlineMs(state, Schedule.nextMeetingMs(state, state.clock.timeMs))
      : -Infinity
  return spread(state, { values, sender, untilMs: mayEnd(state, env) ? until : Infinity, notBeforeMs, header }, env)
}
