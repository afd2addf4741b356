/**
 * Merges items into the replica, and records how far they have spread.
 *
 * An item is *listed* once it has been sent to all nodes, in a host's list. Until then it is *unlisted*, and the node
 * brings it to meetings. A node that takes no part in meetings tracks no item as unlisted, because it relies on
 * forwarding and anti-entropy alone.
 */
import * as Chunk from "effect/Chunk"
import * as Metric from "effect/Metric"
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/contract/Output.ts"
import type { Value } from "../../protocol/Value.ts"
import { maxPeerHeapBytes } from "../Admission.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Listed from "../data/Listed.ts"
import { type Item, type Merged, toRetained } from "../data/Replica.ts"
import * as Unlisted from "../data/Unlisted.ts"
import { type State, update, updateMeetings, updateRepair } from "../State.ts"
import type { Step } from "../Step.ts"
import * as Schedule from "./Schedule.ts"

/** The state after a merge, and what the merge has found. */
export type Stored = readonly [state: State, merged: Merged]

/**
 * Resets the interval between digest comparisons to its base, because the node has learned something that its peers may
 * not have yet.
 */
export const resetBackoff = (state: State): State => {
  const { backoff } = state.repair
  // The common case under load: the backoff is already reset.
  if (backoff?.factor === 1) return state
  const nowMs = state.clock.timeMs
  const baseMs = Schedule.comparisonIntervalMs(state)
  return updateRepair(state, {
    backoff: backoff === undefined ? Backoff.start(nowMs, baseMs) : Backoff.reset(backoff, nowMs, baseMs)
  })
}

/** Updates the state with the result of a merge. */
export const accept = (before: State, { dropped, fresh, replica }: Merged): State => {
  const state = dropped.length === 0 ? before : update(before, { isFull: true })
  return fresh.length === 0 ? state : resetBackoff({ ...state, store: replica })
}

/**
 * The memory limit of a merge. A peer's items are dropped if they exceed it. A client's items are never dropped,
 * because Admission.ts has already checked them.
 */
export const maxHeapBytesFor = (state: State, sender: "client" | "peer"): number =>
  sender === "peer" ? maxPeerHeapBytes(state) : Infinity

/** Merges items, without marking them as listed or unlisted. */
const merge = (before: State, values: ReadonlyArray<Value>, sender: "client" | "peer"): Stored => {
  const merged = before.store.merge(values, maxHeapBytesFor(before, sender))
  return [accept(before, merged), merged]
}

/** Stores a client's values, and leaves it to the caller to send the new ones. See `Controls.withholdsWrites`. */
export const storeWithheld = (before: State, values: ReadonlyArray<Value>): Step => {
  const [state, { fresh }] = merge(before, values, "client")
  if (fresh.length === 0) return [state, []]
  const withheld = Chunk.appendAll(state.withheld, Chunk.fromIterable(fresh))
  return [update(state, { withheld }), [{ _tag: "WriteStored", items: fresh }]]
}

/** Records that the caller has sent the withheld items to all nodes, as the list of the meeting at `beginMs`. */
export const listWithheld = (state: State, beginMs: number): State => {
  const listed = Listed.add(state.meetings.listed, beginMs, Chunk.toReadonlyArray(state.withheld), new Set())
  return updateMeetings(update(state, { withheld: Chunk.empty() }), { listed })
}

/** Marks new items as unlisted, and schedules them for the next meeting that does not begin before `notBeforeMs`. */
export const markUnlisted = (state: State, items: ReadonlyArray<Item>, notBeforeMs: number, env: Env): State => {
  if (items.length === 0 || !Schedule.meets(state, env)) return state
  const dueMs = Schedule.nextMeetingMs(state, state.clock.timeMs, notBeforeMs)
  const next = update(state, { unlisted: Unlisted.add(state.unlisted, items.map(toRetained), notBeforeMs, env.now) })
  return dueMs < (state.meetings.dueMs ?? Infinity) ? updateMeetings(next, { dueMs, hasMissed: false }) : next
}

/** Stores a peer's items that, as far as this node knows, have not been sent to all nodes. */
export const storeUnlisted = (before: State, values: ReadonlyArray<Value>, notBeforeMs: number, env: Env): Stored => {
  const [state, merged] = merge(before, values, "peer")
  return [markUnlisted(state, merged.fresh, notBeforeMs, env), merged]
}

/**
 * Stores a peer's items that were sent to all nodes. `beginMs` is the start of the meeting that listed them; if it is
 * undefined, they count as listed long ago. The third result has the items that were not listed at this node before.
 */
export const storeListed = (
  before: State,
  values: ReadonlyArray<Value>,
  beginMs: number | undefined
): readonly [...Stored, newlyListed: ReadonlyArray<Item>] => {
  const [stored, merged] = merge(before, values, "peer")
  const known = new Set(merged.known.map(({ hash }) => hash))
  const [ours, unlisted] = Unlisted.takeListed(stored.unlisted, known)
  const newly = ours.length === 0 ? merged.fresh : [...ours, ...merged.fresh]
  const { listed, dueMs } = stored.meetings
  const next = beginMs === undefined ? listed : Listed.add(listed, beginMs, newly, known)
  if (newly.length === 0 && next === listed) return [stored, merged, newly]
  const state = updateMeetings(stored, { listed: next, dueMs: unlisted.length === 0 ? undefined : dueMs })
  return [resetBackoff(update(state, { unlisted })), merged, newly]
}

/**
 * Stores pulled items as if they had been listed long ago.
 *
 * Some of these items may in fact still be in flight, and other nodes will record them as listed at a later time.
 * Digests would then differ although nothing is lost, and each pull would cause another. So this node computes no
 * digest as of any time before two meeting intervals from now.
 */
export const storePulled = (before: State, items: ReadonlyArray<Value>): Stored => {
  const [state, merged] = merge(before, items, "peer")
  if (merged.fresh.length === 0) return [state, merged]
  const untilMs = state.clock.timeMs + 2 * state.settings.meeting_ms
  return [updateMeetings(state, { listed: Listed.invalidateBefore(state.meetings.listed, untilMs) }), merged]
}

/** Values from peers that were known already. */
export const duplicatesReceived = Metric.counter("gossip_duplicates_received", {
  description: "Values from peers that were known already",
  incremental: true
})

/** Counts the duplicates of a merge. */
export const countDuplicates = ({ known }: Merged): ReadonlyArray<Output.Count> =>
  known.length === 0 ? [] : [Output.count(duplicatesReceived, known.length)]

/** Messages that sent a peer values that it had missed. */
export const repairsSent = Metric.counter("gossip_repairs", {
  description: "Messages that sent a peer values that it had missed",
  incremental: true
})
