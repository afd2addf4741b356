/**
 * Forwarding at once: a value that is new to a node goes to a few random peers, who do the same.
 *
 * This is the gossip of the exercise. It never reaches all nodes for sure: what it misses is up to meetings and comparisons.
 * A value already known is not forwarded again. Nor is one whose meeting has begun: that tells everybody within two latencies, and
 * the last hops are the ones that take most messages.
 *
 * Every exported function is a transition: (state, message, env) → (next state, outputs).
 */
import type { Env } from "../../node/Component.ts"
import type { Output } from "../../node/Output.ts"
import type { Broadcast } from "../../protocol/Broadcast.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Batches from "./Batches.ts"
import * as Learning from "../known/Learning.ts"
import * as MeetingClock from "../meetings/MeetingClock.ts"
import { type Forward, type Gossip, reply, send, type Sent } from "../Messages.ts"
import { counted, type State, type Step, type Transition, update } from "../State.ts"
import * as Store from "../known/Store.ts"

/**
 * To how many peers new values go at once. A node that does not meet others forwards to one peer at least, because it has no
 * other way to spread values. If its peers are bound by a topology, it forwards to all of them, because a whole part of the
 * cluster may be behind each.
 */
const fanoutOf = (state: State, env: Env): number => {
  const { selection, settings } = state
  if (env.nodes.length === 1) return 0
  if (selection.hosts === undefined) return env.nodes.length
  return Learning.meets(state, env) ? settings.fanout : Math.max(1, settings.fanout)
}

/** Sends all these bodies to each of these nodes. */
export const sendTo = (state: State, nodes: ReadonlyArray<NodeId>, bodies: ReadonlyArray<Gossip>): Step => {
  const outputs: Array<Output<Sent>> = []
  // Body by body, because one that goes to many nodes in a row is encoded and printed once.
  for (const body of bodies) for (const node of nodes) outputs.push(send(node, body))
  return [counted(state, outputs.length), outputs]
}

/** Without meetings, or without repair of the lists that are lost, forwarding may be a value's only way to a node. */
const mayEnd = (state: State, env: Env): boolean => Learning.meets(state, env) && state.settings.repair_interval_ms > 0

/**
 * Until when peers forward what this node is given now, in ms of the meeting clock: until it brings that to a meeting. Infinite if
 * it cannot count on that meeting: it has not seen one work yet, or hosts do not wait for everybody.
 */
const endOfForwarding = (state: State, env: Env): number => {
  const { clock, meetings, settings } = state
  if (!mayEnd(state, env) || meetings.wait === undefined || settings.attendance < 1) return Infinity
  return Learning.meetingAfter(clock.time, -Infinity, settings.meeting_ms)
}

/** Notes that the latest values, from this place of the store on, are to be forwarded. */
const note = (state: State, from: number, sender: NodeId | undefined, until: number, env: Env): State => {
  const { store, unforwarded } = state
  if (from === store.size || until <= state.clock.time || fanoutOf(state, env) === 0) return state
  const last = unforwarded.at(-1)
  const isMore = last !== undefined && last.to === from && last.sender === sender
  return update(state, {
    unforwarded: isMore
      ? unforwarded.with(unforwarded.length - 1, {
          from: last.from,
          to: store.size,
          sender,
          until: Math.max(last.until, until)
        })
      : [...unforwarded, { from, to: store.size, sender, until }]
  })
}

/** Forwards what is to be forwarded, to peers other than the one that has brought it. */
export const forward = (before: State, env: Env): Step => {
  let state = update(before, { unforwarded: [] })
  const outputs: Array<Output<Sent>> = []
  for (const { from, sender, to, until } of before.unforwarded) {
    const [peers, selection] = state.selection.take(fanoutOf(state, env), sender, env)
    const lists = Batches.deal(Store.slice(state.store, from, to), state.settings)
    const end = until <= MeetingClock.horizon ? { until } : {}
    const bodies = lists.map((values): Gossip => ({ type: "gossip", kind: "forward", values, ...end }))
    const [next, sent] = sendTo(update(state, { selection }), peers, bodies)
    state = next
    for (const output of sent) outputs.push(output)
  }
  return [state, outputs]
}

// The same body every time, so that it is encoded and printed once.
const acknowledged = [reply({ type: "broadcast_ok" })]

/** `broadcast`: a new value is stored and forwarded; a known one is only acknowledged. */
export const broadcast =
  ({ message }: typeof Broadcast.Type): Transition =>
  (before, { from }, env) => {
    // A peer may forward by `broadcast`. It is no client, so this is no operation to count; what other parts of this node
    // add is one.
    const isPeer = from !== env.self && env.nodes.includes(from)
    const learned = Learning.learn(before, [message], -Infinity, env)
    const { broadcasts, gossipSent } = learned.statistics
    const state = isPeer ? learned : update(learned, { statistics: { broadcasts: broadcasts + 1, gossipSent } })
    return [note(state, before.store.size, isPeer ? from : undefined, endOfForwarding(state, env), env), acknowledged]
  }

/**
 * Stores and forwards values from peers. If peers forward at once, whoever was first will bring them to the next meeting, so
 * this node does so only if no host lists them in time.
 */
export const relay = (
  before: State,
  { until = Infinity, values }: Pick<Forward, "until" | "values">,
  from: NodeId,
  env: Env
): Step => {
  const { fanout, meeting_ms } = before.settings
  const next =
    fanout > 0 && Learning.meets(before, env)
      ? Learning.answerBy(before, Learning.meetingAfter(before.clock.time, -Infinity, meeting_ms))
      : -Infinity
  const state = Learning.learn(before, values, next, env)
  const noted = note(state, before.store.size, from, mayEnd(state, env) ? until : Infinity, env)
  return [noted, Learning.duplicates(values, before, state)]
}
