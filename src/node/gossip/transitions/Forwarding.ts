/**
 * Runs gossip fanout (../Fanout.ts) among the rest of the protocol. It decides how far values are forwarded, records them for meetings
 * and acknowledgements, and lets values that arrive together share their messages.
 */
import * as Chunk from "effect/Chunk"
import type { Env } from "../../runtime/parts/Component.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import { maxPeerHeapBytes } from "../Admission.ts"
import * as MeetingClock from "../data/MeetingClock.ts"
import * as Fanout from "../Fanout.ts"
import { andThen, type State, type Step, type Unforwarded, update } from "../State.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "./Ingest.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

/** Times in ms of the meeting clock. */
interface Timing {
  /** When forwarding ends. */
  readonly untilMs: number
  /** The values are not brought to a meeting that begins before this time. */
  readonly notBeforeMs: number
}

const spread = (before: State, rumor: Fanout.Rumor, { notBeforeMs, untilMs }: Timing, env: Env): Step => {
  const { sender } = rumor
  const isOver = untilMs <= before.clock.timeMs
  const last = before.unforwarded.at(-1)
  // A batch that waits for the rest of its input chunk has its peers already.
  const batch = isOver || last?.sender !== sender ? undefined : last
  const maxHeapBytes = sender === undefined ? Infinity : maxPeerHeapBytes(before)
  const fanout = isOver || batch !== undefined ? 0 : fanoutOf(before, env)
  const node = { store: before.store, selection: before.selection, maxHeapBytes }
  const { merged, selection, sendTo } = Fanout.gossip(node, rumor, fanout, env)

  const stored = Ingest.accept(selection === before.selection ? before : update(before, { selection }), merged)
  const duplicates = sender === undefined ? [] : Ingest.countDuplicates(merged)
  if (merged.fresh.length === 0) return [stored, duplicates]
  const tracked = sender === undefined ? Delivery.track(stored, merged.fresh, env) : stored
  const state = Ingest.markUnlisted(tracked, merged.fresh, notBeforeMs, env)
  if (batch === undefined && sendTo.length === 0) return [state, duplicates]

  const next = { items: Chunk.fromIterable(merged.fresh), sender, sendTo, untilMs }
  if (batch !== undefined)
    return [update(state, { unforwarded: state.unforwarded.toSpliced(-1, 1, join(batch, next)) }), duplicates]
  if (env.more === true || last !== undefined)
    return [update(state, { unforwarded: [...state.unforwarded, next] }), duplicates]
  return andThen(forward(state, next, env), (after) => [after, duplicates])
}

const join = (batch: Unforwarded, { items, untilMs }: Unforwarded): Unforwarded => ({
  ...batch,
  items: Chunk.appendAll(batch.items, items),
  untilMs: Math.max(batch.untilMs, untilMs)
})

const forward = (state: State, { items, sendTo, untilMs }: Unforwarded, env: Env): Step => {
  const until = untilMs <= MeetingClock.horizonMs ? { until: untilMs } : {}
  return Outbound.sendItems(state, sendTo, Chunk.toReadonlyArray(items), env, (values) => ({
    type: "gossip",
    kind: "forward",
    values,
    ...until
  }))
}

/**
 * K. A node that takes no part in meetings forwards to at least one peer, because it has no other way to spread values. If a topology
 * limits its peers, it forwards to all of them, because each may be the only way to a part of the cluster.
 */
const fanoutOf = (state: State, env: Env): number => {
  const { selection, settings } = state
  if (env.nodes.length === 1) return 0
  if (selection.hosts === undefined) return env.nodes.length
  return Schedule.meets(state, env) ? settings.fanout : Math.max(1, settings.fanout)
}

/** Forwards the batches that were held back until the end of their input chunk. */
export const flush = (state: State, env: Env): Step =>
  state.unforwarded.length === 0
    ? [state, []]
    : state.unforwarded.reduce<Step>(
        (step, batch) => andThen(step, (next) => forward(next, batch, env)),
        [update(state, { unforwarded: [] }), []]
      )

/** Without meetings, or without repair of lost lists, forwarding may be a value's only way to a node. */
const mayEnd = (state: State, env: Env): boolean => Schedule.meets(state, env) && Schedule.repairs(state)

/**
 * Values from a client, or from a peer that forwards by `broadcast`. Forwarding ends when their meeting begins: its list reaches everybody
 * within two latencies, and the last hops take the most messages. It does not end if this node cannot count on that meeting: it has not
 * seen one work yet, or hosts do not wait for everybody.
 */
export const originate = (state: State, values: ReadonlyArray<Value>, sender: NodeId | undefined, env: Env): Step => {
  const isReliable = mayEnd(state, env) && state.meetings.waitMs !== undefined && state.settings.attendance >= 1
  const untilMs = isReliable ? Schedule.nextMeetingMs(state, state.clock.timeMs) : Infinity
  return spread(state, { values, sender }, { untilMs, notBeforeMs: -Infinity }, env)
}

/**
 * Values that a peer has forwarded. Their first node will bring them to the next meeting, so this one does so only if no host lists them
 * in time.
 */
export const relay = (state: State, values: ReadonlyArray<Value>, sender: NodeId, env: Env, until = Infinity): Step => {
  const notBeforeMs =
    state.settings.fanout > 0 && Schedule.meets(state, env)
      ? Schedule.listDeadlineMs(state, Schedule.nextMeetingMs(state, state.clock.timeMs))
      : -Infinity
  return spread(state, { values, sender }, { untilMs: mayEnd(state, env) ? until : Infinity, notBeforeMs }, env)
}
