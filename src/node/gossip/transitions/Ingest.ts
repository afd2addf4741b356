/**
 * Merges items into the replica, and records how far they have spread.
 *
 * Items that were sent to all nodes at once are listed. Others are unlisted, and the node brings them to
 * meetings. A node that takes no part in meetings tracks nothing as unlisted: it only forwards and compares.
 */
import * as Metric from "effect/Metric"
import type { Env } from "../../runtime/parts/Component.ts"
import * as Output from "../../runtime/parts/Output.ts"
import type { Value } from "../../protocol/Value.ts"
import { maxPeerHeapBytes } from "../Admission.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Listed from "../data/Listed.ts"
import { type Item, type Merged, toRetained } from "../data/Replica.ts"
import * as Unlisted from "../data/Unlisted.ts"
import { type State, update, updateMeetings, updateRepair } from "../State.ts"
import * as Schedule from "./Schedule.ts"

/** The state after a merge, and what the merge has found. */
export type Stored = readonly [state: State, merged: Merged]

/** Something new was learned, which peers may not have yet: comparisons go back to their base interval. */
export const resetBackoff = (state: State): State => {
  const { backoff } = state.repair
  // The common case under load: the backoff is already reset.
  if (backoff?.factor === 1) return state
  const [nowMs, baseMs] = [state.clock.timeMs, Schedule.comparisonIntervalMs(state)]
  return updateRepair(state, {
    backoff: backoff === undefined ? Backoff.start(nowMs, baseMs) : Backoff.reset(backoff, nowMs, baseMs)
  })
}

/** Takes the result of a merge into the state. */
export const accept = (before: State, { dropped, fresh, replica }: Merged): State => {
  const state = dropped.length === 0 ? before : update(before, { isFull: true })
  return fresh.length === 0 ? state : resetBackoff(update(state, { store: replica }))
}

/** Merges items, and records nothing else about them. Admission has checked a client's items, so only a peer's can be dropped here. */
export const merge = (before: State, values: ReadonlyArray<Value>, sender: "client" | "peer"): Stored => {
  const merged = before.store.merge(values, sender === "peer" ? maxPeerHeapBytes(before) : Infinity)
  return [accept(before, merged), merged]
}

/** Brings new items to the first meeting that begins at `notBeforeMs` or later. */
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
 * Stores a peer's items that were sent to all nodes: in the meeting that began at `beginMs`, or long ago if that is
 * undefined. Also returns those that were not listed before.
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
 * Stores pulled items as listed long ago. Some may really be in flight, and other nodes will date those later. So digests as of the
 * next moments would differ for no loss, and each pull would set off the next one.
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
