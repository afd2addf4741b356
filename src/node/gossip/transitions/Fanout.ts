/**
 * Gossip fanout, the exercise: a value that is new to a node goes to K random peers, who do the same. See {@link gossip}.
 *
 * Fanout alone may miss nodes: meetings and anti-entropy reach those.
 */
import * as Chunk from "effect/Chunk"
import type { Env } from "../../runtime/Component.ts"
import type { NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as MeetingClock from "../data/MeetingClock.ts"
import { andThen, type State, type Step, type Unforwarded, update } from "../State.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "./Ingest.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

/** Values, and where they come from. */
export interface Rumor {
  readonly values: ReadonlyArray<Value>
  /** The peer that has sent them; undefined for a client. */
  readonly sender: NodeId | undefined
  /** When forwarding ends, in ms of the meeting clock. */
  readonly untilMs: number
  /** The values are not brought to a meeting that begins before this time. */
  readonly notBeforeMs: number
}

/** New? Store it, and forward it to K random peers other than the sender. */
export const gossip = (before: State, { notBeforeMs, sender, untilMs, values }: Rumor, env: Env): Step => {
  const [stored, merged] = Ingest.merge(before, values, sender === undefined ? "client" : "peer")
  const duplicates = sender === undefined ? [] : Ingest.countDuplicates(merged)
  if (merged.fresh.length === 0) return [stored, duplicates]

  const tracked = sender === undefined ? Delivery.track(stored, merged.fresh, env) : stored
  const state = Ingest.markUnconfirmed(tracked, merged.fresh, notBeforeMs, env)
  if (untilMs <= state.clock.timeMs || fanoutOf(state, env) === 0) return [state, duplicates]

  const batch = { items: Chunk.fromIterable(merged.fresh), sender, untilMs }
  // Values that arrive together share their messages.
  if (env.more === true || state.unforwarded.length > 0) return [enqueue(state, batch), duplicates]
  return andThen(forward(state, batch, env), (next) => [next, duplicates])
}

const forward = (state: State, { items, sender, untilMs }: Unforwarded, env: Env): Step => {
  const [peers, selection] = state.selection.take(fanoutOf(state, env), sender, env)
  const until = untilMs <= MeetingClock.horizonMs ? { until: untilMs } : {}
  return Outbound.sendItems(update(state, { selection }), peers, Chunk.toReadonlyArray(items), env, (values) => ({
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

const enqueue = (state: State, batch: Unforwarded): State => {
  const { unforwarded } = state
  const last = unforwarded.at(-1)
  if (last === undefined || last.sender !== batch.sender) return update(state, { unforwarded: [...unforwarded, batch] })
  const items = Chunk.appendAll(last.items, batch.items)
  const untilMs = Math.max(last.untilMs, batch.untilMs)
  return update(state, {
    unforwarded: unforwarded.with(unforwarded.length - 1, { items, sender: batch.sender, untilMs })
  })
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
  return gossip(state, { values, sender, untilMs, notBeforeMs: -Infinity }, env)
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
  return gossip(state, { values, sender, untilMs: mayEnd(state, env) ? until : Infinity, notBeforeMs }, env)
}
