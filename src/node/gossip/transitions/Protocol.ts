/**
 * The entry points of the gossip protocol, for any replica: this module says which transition handles which event. The
 * components of the set and of the map call it, and handle their clients' requests themselves.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import type { Health, Link } from "../../runtime/cluster/Link.ts"
import { isCurrent } from "../../runtime/cluster/Readiness.ts"
import { ErrorCode, type NodeId } from "../../protocol/Message.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Backoff from "../data/Backoff.ts"
import * as Unlisted from "../data/Unlisted.ts"
import { type Configure, type Gossip, matchGossip, PeerMessage } from "../Messages.ts"
import * as Settings from "../Settings.ts"
import { andThen, publishAddress, type State, type Step, update, updatePulls, updateRepair } from "../State.ts"
import * as AntiEntropy from "./AntiEntropy.ts"
import * as Assessment from "../replication/Assessment.ts"
import * as CatchUp from "../replication/CatchUp.ts"
import * as Freshness from "../replication/Freshness.ts"
import * as Delivery from "../replication/Delivery.ts"
import * as Forwarding from "./Forwarding.ts"
import * as Meetings from "./Meetings.ts"
import * as Publish from "../replication/Publish.ts"
import * as Pull from "../replication/Pull.ts"
import * as PullServer from "../replication/PullServer.ts"
import * as Renewal from "../replication/Renewal.ts"
import * as Schedule from "../primitives/Schedule.ts"
import * as Sketches from "./Sketches.ts"

export type { PeerMessage } from "../Messages.ts"
export { advanceClock } from "./Meetings.ts"

/** A client's write: its items are stored and spread. */
export const write = (state: State, values: ReadonlyArray<Value>, env: Env): Step =>
  publishAddress(state) === undefined
    ? Forwarding.originate(state, values, undefined, env)
    : [Publish.enqueue(state, values, env), []]

/**
 * Like {@link write}, for a write that any other node could also make by itself, such as the removal of an expired key.
 * Nothing is lost if no peer gets such a write, so the node does not wait for an acknowledgement.
 */
export const derive = (state: State, values: ReadonlyArray<Value>, env: Env): Step => {
  const [next, outputs] = write(state, values, env)
  return [update(next, { delivery: state.delivery }), outputs]
}

const onGossip = (state: State, message: Gossip, peer: NodeId, env: Env): Step =>
  matchGossip(message, {
    forward: (forward) => Forwarding.relay(state, forward, peer, env),
    arrival: (arrival) => Meetings.onArrival(state, arrival, peer, env),
    list: (list) => Meetings.onList(Freshness.markIfLate(state, peer, list.meeting + list.wait), list, peer, env),
    compare: ({ confirmed }) =>
      AntiEntropy.onCompare(Meetings.observeClock(state, confirmed.up_to), confirmed, peer, env)
  })

/** A message from a peer. */
export const onMessage = (before: State, message: PeerMessage, peer: NodeId, env: Env): Step => {
  const state = AntiEntropy.markPeerSeen(before)
  return PeerMessage.match(message, {
    gossip: (gossip): Step => {
      const stored =
        gossip.kind === "compare" || gossip.ack === undefined
          ? onGossip(state, gossip, peer, env)
          : andThen(onGossip(state, gossip, peer, env), (next) => Delivery.acknowledge(next, gossip, peer, env))
      return state.delivery.drain === undefined
        ? stored
        : andThen(stored, (next) => Delivery.reportProgress(state, next, env))
    },
    gossip_ack: (ack): Step => [Delivery.onAck(state, ack, peer, env), []],
    gossip_offer: (offer) => {
      const pulling = AntiEntropy.onOffer(Delivery.onOffer(state, offer, peer, env), offer, peer, env)
      return offer.leaving === true ? andThen(pulling, (next) => Pull.sendKeepalive(next, peer)) : pulling
    },
    gossip_pull: (request) => PullServer.onRequest(state, request, peer, env),
    gossip_page: (page) => {
      // Any page (pull response) from an up-to-date peer resets the count of timeouts, even a page that comes too late.
      // A node with a backlog gets only late pages, and must not conclude that its peers hang. See
      // `Assessment.hasBetterPeer`.
      const answered = page.current ? updatePulls(state, { timeouts: 0 }) : state
      return (page.id === Renewal.requestId ? Renewal.onAnswer : Pull.onPage)(answered, page, peer, env)
    },
    gossip_sketch: (summary) => Sketches.onSketch(state, summary, peer, env),
    gossip_repair: (repair) => Sketches.onRepair(state, repair, peer, env)
  })
}

/** Combines several transitions into one that runs them in order. */
const inOrder =
  (...transitions: ReadonlyArray<(state: State, env: Env) => Step>) =>
  (state: State, env: Env): Step =>
    transitions.reduce<Step>((step, next) => andThen(step, (after) => next(after, env)), [state, []])

/** Does all that is due. */
export const onTick = inOrder(
  Meetings.onTick,
  AntiEntropy.onTick,
  Pull.onTick,
  Renewal.onTick,
  PullServer.onTick,
  Delivery.onTick
)

/** Handles the end of the node's input: sends the items that have not been sent anywhere yet. */
export const onEnd = inOrder(Publish.flush, Meetings.flush, Delivery.acknowledgeAll)

/** Sends the batches that need not wait any longer. */
export const flush = (state: State, env: Env): Step =>
  andThen(env.more === true ? [state, []] : Forwarding.flush(state, env), (next) => Publish.flushIfDue(next, env))

/** Advances the meeting clock to the time of `env`, runs `transition`, and then sends the batches that are due. */
export const step = (before: State, env: Env, transition: (state: State) => Step): Step => {
  const [state, outputs] = transition(Meetings.advanceClock(before, env))
  if (!Forwarding.isHolding(state) && state.publishing.items.length === 0) return [state, outputs]
  return andThen(flush(state, env), (next) => [next, outputs])
}

const isSameEpoch = (before: Link | undefined, after: Link): boolean =>
  before?.epoch !== undefined &&
  before.epoch === after.epoch &&
  before.isConnected === after.isConnected &&
  before.isDiscovered === after.isDiscovered

/** The members or the link have changed. */
export const onMembers = (before: State, env: Env): Step => {
  if (env.link !== undefined && isSameEpoch(before.link, env.link)) return [Delivery.onLink(before, env.link, env), []]
  const isFirstLink = before.link === undefined && env.link !== undefined
  const timed = Meetings.advanceClock(isFirstLink ? Delivery.trackReplayed(before, env) : before, env)
  const selection = timed.selection.withMembers?.(env) ?? timed.selection
  const linked = env.link === undefined ? timed : Delivery.onLink(timed, env.link, env)
  const startedMs = isFirstLink ? linked.clock.timeMs : linked.startedMs
  const state = Meetings.reschedule(update(linked, { selection, startedMs }), env)
  return Pull.onMembers(Delivery.onMembers(AntiEntropy.compareNow(state, env), before.link, env), before.link, env)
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
  // As at startup, naming a profile or a fanout switches from publishing to gossip among random peers.
  const publishes = state.options.publishes && profile === undefined && changes.fanout === undefined
  const next = Meetings.reschedule(update(state, { settings, options: { ...state.options, publishes } }), env)
  const nowMs = next.clock.timeMs
  const baseMs = Schedule.comparisonIntervalMs(next)
  return updateRepair(next, {
    backoff: Backoff.reset(next.repair.backoff ?? Backoff.start(nowMs, baseMs), nowMs, baseMs)
  })
}

/** A graceful shutdown begins. */
export const onDrain = (before: State, env: Env, isDurable: boolean): Step =>
  andThen(Publish.flush(Meetings.advanceClock(before, env), env), (state) => Delivery.beginDrain(state, isDurable, env))

/**
 * When the next tick is due, in ms of `Env.now`; infinite if no tick is needed. `awakeMs` is when the node handled its
 * first message.
 */
export const dueMs = (state: State, awakeMs: number): number => {
  const { leadMs, timeMs } = state.clock
  if (Forwarding.isHolding(state)) return timeMs - leadMs
  const byMeetingClock = Math.min(Meetings.dueMs(state), AntiEntropy.dueMs(state, awakeMs + leadMs))
  const own = Math.min(
    Publish.dueMs(state),
    Pull.dueMs(state),
    Renewal.dueMs(state),
    Freshness.dueMs(state),
    PullServer.dueMs(state),
    Delivery.dueMs(state)
  )
  return Math.ceil(Math.min(byMeetingClock - leadMs, Math.max(own, timeMs - leadMs)))
}

/** What the replica reports to the node: whether it is up to date, and how many writes a shutdown would lose. */
export const health = (
  state: State,
  readiness = Assessment.assess(state),
  revisions?: Health["revisions"]
): Health => ({
  notCurrent: readiness.reason,
  readiness,
  isReasonLogged:
    CatchUp.awaitsLostSource(state) || (!isCurrent(readiness) && Freshness.tooLargeLabels(state).size > 0),
  hasBetterPeer: Assessment.hasBetterPeer(state),
  initialSync: state.initialSync,
  hasData: state.store.digest.count > 0,
  undelivered: Delivery.pendingCount(state),
  isDraining: state.delivery.drain?.deadlineMs !== undefined,
  revisions,
  currentUntilMs: Freshness.expiryMs(state),
  currentUntilWallMs: Freshness.expiryMs(state) + state.clock.wallLeadMs
})

/** How many items may not have left this node: no host has listed them, or no peer has acknowledged them. */
export const unconfirmedCount = (state: State): number =>
  Math.max(Unlisted.size(state.unlisted), Delivery.pendingCount(state))

/** For how long the oldest unconfirmed item has been waiting, in ms. `nowMs` is a time of `Env.now`. */
export const lagMs = (state: State, nowMs: number): number =>
  Math.max(0, nowMs - Math.min(Unlisted.oldestMs(state.unlisted), Delivery.pendingSinceMs(state)))
