/**
 * The entry points of replication, for any replica. Most wrap the entry point of gossip that has the same name, and
 * Reactions.ts handles what gossip returns. The components of the set and of the map call these entry points, and
 * handle their clients' requests themselves.
 */
import * as Unlisted from "../gossip/data/Unlisted.ts"
import type { Configure, GossipPull, PeerMessage as GossipMessage } from "../gossip/Messages.ts"
import type * as GossipState from "../gossip/State.ts"
import type * as GossipStep from "../gossip/Step.ts"
import * as AntiEntropy from "../gossip/transitions/AntiEntropy.ts"
import * as Gossip from "../gossip/transitions/Protocol.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Health, Link } from "../runtime/cluster/Link.ts"
import { isCurrent } from "../runtime/cluster/Readiness.ts"
import type { Env } from "../runtime/parts/Component.ts"
import * as Steps from "../runtime/parts/Steps.ts"
import * as Assessment from "./Assessment.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Delivery from "./Delivery.ts"
import * as Digests from "./Digests.ts"
import * as Freshness from "./Freshness.ts"
import { type Batch, type GossipOffer, type Page, PeerMessage } from "./Messages.ts"
import * as Publish from "./Publish.ts"
import * as Pulls from "./Pulls.ts"
import { react } from "./Reactions.ts"
import * as Renewal from "./Renewal.ts"
import { andThen, type State, type Step, update, updateControls, updatePulls, withGossip } from "./State.ts"

/** Turns a transition of gossip into a transition of replication. */
const wrap =
  (transition: (gossip: GossipState.State, env: Env) => GossipStep.Step) =>
  (state: State, env: Env): Step =>
    react(state, transition(state.gossip, env), env)

/** Reads the meeting clock. Every step begins with this. */
export const advanceClock = (state: State, env: Env): State => withGossip(state, Gossip.advanceClock(state.gossip, env))

/** A client's write: its items are stored and spread. */
export const write = (state: State, values: ReadonlyArray<Value>, env: Env): Step =>
  react(state, Gossip.write(state.gossip, values, env), env)

/**
 * Like {@link write}, for a write that any other node could also make by itself, such as the removal of an expired key.
 * Nothing is lost if no peer gets such a write, so the node does not wait for an acknowledgement.
 */
export const derive = (state: State, values: ReadonlyArray<Value>, env: Env): Step => {
  const [next, outputs] = write(state, values, env)
  return [update(next, { delivery: state.delivery }), outputs]
}

/** Lets gossip handle a message. */
const delegate = (state: State, message: GossipMessage, peer: NodeId, env: Env): Step =>
  react(state, Gossip.onMessage(state.gossip, message, peer, env), env)

const onBatch = (before: State, batch: Batch, peer: NodeId, env: Env): Step => {
  const state = batch.kind === "list" ? Freshness.markIfLate(before, peer, batch.meeting + batch.wait) : before
  const stored = andThen(delegate(state, batch, peer, env), (next) => Delivery.acknowledge(next, batch, peer, env))
  if (state.delivery.drain === undefined) return stored
  return andThen(stored, (next) => Delivery.reportProgress(state, next, env))
}

const onOffer = (before: State, offer: typeof GossipOffer.Type, peer: NodeId, env: Env): Step => {
  const state = Delivery.onOffer(before, offer, peer, env)
  const pull = (): Step => {
    if (offer.ack === undefined) return delegate(state, offer, peer, env)
    // A peer that waits for an acknowledgement is served even if repair is off.
    if (!Delivery.mayAcknowledge(state)) return [state, []]
    return Pulls.enqueue(state, { ...AntiEntropy.targetOf(offer, peer), ackId: offer.ack }, env)
  }
  return offer.leaving === true ? andThen(pull(), (next) => Pulls.sendKeepalive(next, peer)) : pull()
}

/** Serves a page, which also tells the peer whether this node is up to date. */
const onPull = (state: State, request: typeof GossipPull.Type, peer: NodeId, env: Env): Step => {
  const [next, outputs] = delegate(state, request, peer, env)
  const described = outputs.map((output) => {
    if (output._tag !== "Send" || output.body.type !== "gossip_page") return output
    if (output.body.current && isCurrent(Assessment.assessData(state))) return output
    return { ...output, body: { ...output.body, current: false, ...CatchUp.pageFields(state, env) } }
  })
  return [next, described]
}

const onPage = (before: State, page: Page, peer: NodeId, env: Env): Step => {
  // Any page (pull response) from an up-to-date peer resets the count of timeouts, even a page that comes too late. A
  // node with a backlog gets only late pages, and must not conclude that its peers hang. See
  // `Assessment.hasBetterPeer`.
  const answered = page.current ? updatePulls(before, { timeouts: 0 }) : before
  if (page.id === Renewal.requestId) return Renewal.onAnswer(answered, page, peer, env)
  const [state, inspected] = Pulls.inspectPage(answered, page, peer, env)
  return delegate(state, inspected, peer, env)
}

/** A message from a peer. */
export const onMessage = (before: State, message: PeerMessage, peer: NodeId, env: Env): Step => {
  const state = withGossip(before, AntiEntropy.markPeerSeen(before.gossip))
  return PeerMessage.match(message, {
    gossip: (gossip) =>
      gossip.kind === "compare" ? Digests.onCompare(state, gossip, peer, env) : onBatch(state, gossip, peer, env),
    gossip_sketch: (summary) => delegate(state, summary, peer, env),
    gossip_repair: (repair) => delegate(state, repair, peer, env),
    gossip_offer: (offer) => onOffer(state, offer, peer, env),
    gossip_pull: (request) => onPull(state, request, peer, env),
    gossip_page: (page) => onPage(state, page, peer, env),
    gossip_ack: (ack): Step => [Delivery.onAck(state, ack, peer, env), []]
  })
}

/** Does all that is due: gossip's timers, with Digests.ts in charge of its comparisons, and those of replication. */
export const onTick = Steps.inOrder(
  ...Gossip.timers.map((timer) => (timer === AntiEntropy.onTick ? Digests.onTick : wrap(timer))),
  Pulls.advance,
  Renewal.onTick,
  Delivery.onTick
)

/** Handles the end of the node's input: sends the items that have not been sent anywhere yet. */
export const onEnd = Steps.inOrder(Publish.flush, wrap(Gossip.onEnd), Delivery.acknowledgeAll)

/** Ends every step: sends the batches that need not wait any longer. */
export const flush = (state: State, env: Env): Step =>
  andThen(react(state, Gossip.flush(state.gossip, env), env), (next) => Publish.flushIfDue(next, env))

/** Advances the meeting clock to the time of `env`, runs `transition`, and then sends the batches that are due. */
export const step = (before: State, env: Env, transition: (state: State) => Step): Step => {
  const [state, outputs] = transition(advanceClock(before, env))
  if (!Gossip.isHolding(state.gossip) && state.gossip.withheld.length === 0) return [state, outputs]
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
  const replayed = isFirstLink ? Delivery.trackReplayed(before, env) : before
  const linked = env.link === undefined ? replayed : Delivery.onLink(replayed, env.link, env)
  const gossip = Gossip.onMembers(linked.gossip, env)
  const startedMs = isFirstLink ? gossip.clock.timeMs : linked.startedMs
  const state = Digests.onMembers(update(linked, { gossip, startedMs }), env)
  return Pulls.onMembers(Delivery.onMembers(state, before.link, env), before.link, env)
}

/** `configure`. As at startup, a profile or a fanout may switch from publishing to gossip among random peers. */
export const reconfigure = (before: State, message: typeof Configure.Type, env: Env): State => {
  const publishes = before.options.publishes && !Publish.asksForForwarding(message.profile, message.fanout)
  const state = updateControls(before, { options: { ...before.options, publishes } })
  return withGossip(state, Gossip.reconfigure(state.gossip, message, env))
}

/** A graceful shutdown begins. */
export const onDrain = (before: State, env: Env, isDurable: boolean): Step =>
  andThen(Publish.flush(advanceClock(before, env), env), (state) => Delivery.beginDrain(state, isDurable, env))

/**
 * When the next tick is due, in ms of `Env.now`; infinite if no tick is needed. `awakeMs` is when the node handled its
 * first message.
 */
export const dueMs = (state: State, awakeMs: number): number => {
  const ownMs = Math.min(
    Publish.dueMs(state),
    Pulls.dueMs(state),
    Renewal.dueMs(state),
    Freshness.dueMs(state),
    Delivery.dueMs(state)
  )
  return Gossip.dueMs(state.gossip, awakeMs, ownMs)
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
  hasData: state.gossip.store.digest.count > 0,
  undelivered: Delivery.pendingCount(state),
  isDraining: state.delivery.drain?.deadlineMs !== undefined,
  revisions,
  currentUntilMs: Freshness.expiryMs(state),
  currentUntilWallMs: Freshness.expiryMs(state) + state.gossip.clock.wallLeadMs
})

/** How many items may not have left this node: no host has listed them, or no peer has acknowledged them. */
export const unconfirmedCount = (state: State): number =>
  Math.max(Unlisted.size(state.gossip.unlisted), Delivery.pendingCount(state))

/** For how long the oldest unconfirmed item has been waiting, in ms. `nowMs` is a time of `Env.now`. */
export const lagMs = (state: State, nowMs: number): number =>
  Math.max(0, nowMs - Math.min(Unlisted.oldestMs(state.gossip.unlisted), Delivery.pendingSinceMs(state)))
