/**
 * The entry points of the gossip protocol, for any replica: this module says which transition handles which event.
 * Clients' requests depend on the replica, so its component handles them, as ../Component.ts does for the set.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import * as Steps from "../../runtime/parts/Steps.ts"
import { ErrorCode, type NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Backoff from "../data/Backoff.ts"
import { type Configure, type Gossip, matchGossip, PeerMessage } from "../Messages.ts"
import * as Settings from "../Settings.ts"
import { type State, update, updateRepair } from "../State.ts"
import type { Step } from "../Step.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Schedule from "../primitives/Schedule.ts"
import * as AntiEntropy from "./AntiEntropy.ts"
import * as Forwarding from "./Forwarding.ts"
import * as Meetings from "./Meetings.ts"
import * as Pull from "./Pull.ts"
import * as PullServer from "./PullServer.ts"
import * as Sketches from "./Sketches.ts"

export { isHolding } from "./Forwarding.ts"
export { advanceClock } from "./Meetings.ts"

/** A client's write: its items are stored and spread. */
export const write = (state: State, values: ReadonlyArray<Value>, env: Env): Step =>
  state.controls.withholdsWrites
    ? Ingest.storeWithheld(state, values)
    : Forwarding.originate(state, values, undefined, env)

const onGossip = (state: State, message: Gossip, peer: NodeId, env: Env): Step =>
  matchGossip(message, {
    forward: (forward) => Forwarding.relay(state, forward, peer, env),
    arrival: (arrival) => Meetings.onArrival(state, arrival, peer, env),
    list: (list) => Meetings.onList(state, list, peer),
    compare: ({ confirmed }) => AntiEntropy.onCompare(Meetings.observeClock(state, confirmed.up_to), confirmed, peer)
  })

/** A message from a peer. */
export const onMessage = (before: State, message: PeerMessage, peer: NodeId, env: Env): Step => {
  const state = AntiEntropy.markPeerSeen(before)
  return PeerMessage.match(message, {
    gossip: (gossip) => onGossip(state, gossip, peer, env),
    gossip_sketch: (summary) => Sketches.onSketch(state, summary, peer),
    gossip_repair: (repair) => Sketches.onRepair(state, repair, peer, env),
    gossip_offer: (offer) => AntiEntropy.onOffer(state, offer, peer),
    gossip_pull: (request) => PullServer.onRequest(state, request, peer, env),
    gossip_page: (page) => Pull.onPage(state, page, peer, env)
  })
}

/** The transitions of a tick, in their order. Each does nothing unless its time has come. */
export const timers = [Meetings.onTick, AntiEntropy.onTick, Pull.onTick, PullServer.onTick]

/** Does all that is due. */
export const onTick = Steps.inOrder(...timers)

/** Handles the end of the node's input: sends the items that have not been sent anywhere yet. */
export const onEnd = Meetings.flush

/** Ends every step: forwards the values that were held back, unless more input of the same chunk follows. */
export const flush = (state: State, env: Env): Step => (env.more === true ? [state, []] : Forwarding.flush(state, env))

/** The members have changed. */
export const onMembers = (before: State, env: Env): State => {
  const state = Meetings.advanceClock(before, env)
  const selection = state.selection.withMembers?.(env) ?? state.selection
  return AntiEntropy.compareNow(Meetings.reschedule(update(state, { selection }), env))
}

/** The error with which a node answers `configure` if it was started with `--refuse-configure`. */
export const configureRefusal = {
  code: ErrorCode.notSupported,
  text: "configure: this node was started with --refuse-configure; restart it with other settings instead"
}

/**
 * `configure`: starts from the given profile, or from the present settings if no profile is given, and applies the
 * given settings.
 */
export const reconfigure = (state: State, { profile, ...changes }: typeof Configure.Type, env: Env): State => {
  const settings = Settings.change(profile === undefined ? state.settings : Settings.profiles[profile], changes)
  const next = Meetings.reschedule(update(state, { settings }), env)
  const nowMs = next.clock.timeMs
  const baseMs = Schedule.comparisonIntervalMs(next)
  return updateRepair(next, {
    backoff: Backoff.reset(next.repair.backoff ?? Backoff.start(nowMs, baseMs), nowMs, baseMs)
  })
}

/**
 * When the next tick is due, in ms of `Env.now`; infinite if no tick is needed. `awakeMs` is when the node handled its
 * first message. `callerDueMs` is when the caller needs a tick for itself.
 */
export const dueMs = (state: State, awakeMs: number, callerDueMs = Infinity): number => {
  const { leadMs, timeMs } = state.clock
  if (Forwarding.isHolding(state)) return timeMs - leadMs
  const byMeetingClock = Math.min(Meetings.dueMs(state), AntiEntropy.dueMs(state, awakeMs + leadMs))
  const byOwnClock = Math.min(Pull.dueMs(state), PullServer.dueMs(state), callerDueMs)
  return Math.ceil(Math.min(byMeetingClock - leadMs, Math.max(byOwnClock, timeMs - leadMs)))
}
