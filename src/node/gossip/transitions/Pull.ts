/**
 * Repair by pull: a node fetches what it lacks from one peer at a time, a page at a time (see Pages).
 *
 * The next page is asked for when the last one is stored. That is the flow control: a transfer goes at the pace of the puller and of its
 * link, and both nodes handle other inputs between pages. What is pulled is old news, so it is not forwarded.
 *
 * A node with a link catches up this way after every connect. It has caught up once it has pulled from a peer that has caught up itself, or
 * from all peers.
 */
import type { Env } from "../../runtime/Component.ts"
import type { Link } from "../../runtime/Link.ts"
import * as Output from "../../runtime/Output.ts"
import * as Readiness from "../../runtime/Readiness.ts"
import { Printed } from "../../protocol/JsonText.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Batches from "../data/Batches.ts"
import * as Confirmed from "../data/Confirmed.ts"
import * as Digest from "../data/Digest.ts"
import * as HashTrie from "../data/HashTrie.ts"
import { textOf } from "../data/Packed.ts"
import * as Pages from "../data/Pages.ts"
import { type GossipPage, type GossipPull, send } from "../Messages.ts"
import {
  andThen,
  boundsOf,
  type CatchUp,
  countSent,
  digestAsOf,
  initialTimeoutMs,
  maxMessageBytes,
  type Pull,
  type Pulls,
  type PullTarget,
  type State,
  type Step,
  update,
  updateMeetings
} from "../State.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "./Ingest.ts"
import * as Legacy from "./Legacy.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

/** The retransmission timeout is this many round trips, within these bounds. It doubles with each retry of a request. */
const roundTripsPerTimeout = 4
const minTimeoutMs = 250
const maxTimeoutMs = 8000
const maxRetries = 2
/** Further offers are dropped. Their senders repeat them. */
const maxQueued = 64

const updatePulls = (state: State, changes: Partial<Pulls>): State =>
  update(state, { pulls: { ...state.pulls, ...changes } })

/** A pull got no answer. Only a page corrects the timeout, so if round trips have outgrown it, none would ever be in time again. */
const raiseTimeoutToInitial = (state: State): State =>
  updatePulls(state, { timeoutMs: Math.max(state.pulls.timeoutMs, initialTimeoutMs) })

/** This node has all that a peer had confirmed up to a time of the meeting clock. */
export const markVerified = (state: State, { up_to }: Digest.AsOf): State =>
  updatePulls(state, { verifiedMs: Math.max(state.pulls.verifiedMs, up_to - state.clock.leadMs) })

const startCatchUp = (isBehind: boolean): CatchUp => ({ pulled: [], failed: [], isBehind })

/** Whether a node has lost the peer that it needed. That may be paused or partitioned, so what the node has is not all there is. */
const hasLostSource = ({ link, pulls: { catchUp } }: State): boolean =>
  catchUp !== undefined && catchUp.isBehind && catchUp.failed.length > 0 && link?.hasLostPeers === true

const lostSource = Readiness.catchingUp(
  "lost the peer that it was catching up with: start that again, or restart this node"
)
const lookingForPeers = Readiness.catchingUp("looking for peers")

/** Whether this node may lack something that its cluster has, and why. */
export const readiness = (state: State): Readiness.Readiness => {
  const { isFull, link, pulls } = state
  if (link?.isConnected === false) return Readiness.disconnected
  if (isFull) return Readiness.outOfMemory
  if (pulls.catchUp === undefined) return Readiness.current
  if (pulls.active !== undefined) return Readiness.catchingUp(`catching up with ${pulls.active.peer}`)
  return hasLostSource(state) ? lostSource : lookingForPeers
}

/** Whether a peer is sending pages. Until they end, every digest of this node is about to change. */
export const isTransferring = ({ pulls }: State): boolean => (pulls.active?.pages ?? 0) > 0

/** `gossip_pull`: answers with a page. */
export const onRequest = (
  state: State,
  { buckets, id, up_to }: typeof GossipPull.Type,
  peer: NodeId,
  env: Env
): Step => {
  const maxItemBytes = Batches.roomBytes({ message_bytes: maxMessageBytes(state) })
  const { covered, items, omitted, splits } = Pages.answer(
    state.store,
    buckets,
    Pages.boundsOf(boundsOf(state)),
    maxItemBytes
  )
  const confirmed = up_to === undefined ? undefined : digestAsOf(state, up_to)
  const page = send(peer, {
    type: "gossip_page",
    id,
    covered,
    messages: new Printed(() => `[${items.map(textOf).join()}]`),
    splits,
    ...(omitted === 0 ? {} : { omitted }),
    digest: state.store.digest,
    current: Readiness.isReady(readiness(state)) && state.store.hasPendingRemovals !== true,
    ...(confirmed === undefined ? {} : { confirmed })
  })
  const next = items.length + splits.length === 0 ? state : Delivery.onProgress(state, env)
  return items.length === 0 ? [next, [page]] : [countSent(next, 1), [page, Output.count(Ingest.repairsSent, 1)]]
}

const sendRequest = (state: State, pull: Pull, env: Env): Step => {
  const { buckets, pages, peer, requestId: id, upToMs } = pull
  // A joiner's pages are full, and each retry would be a further copy.
  const timeoutMs = Math.max(state.pulls.timeoutMs, state.pulls.catchUp === undefined ? 0 : initialTimeoutMs)
  const next = updatePulls(state, { active: { ...pull, deadlineMs: env.now + timeoutMs * 2 ** pull.timeouts } })
  const recheck = pages === 0 && upToMs !== undefined ? { up_to: upToMs } : {}
  const request = Pages.request(state.store, buckets, boundsOf(state))
  return [next, [Legacy.sendOrProbe(state, peer, { type: "gossip_pull", id, buckets: request, ...recheck })]]
}

const requestPage = (
  state: State,
  pull: Omit<Pull, "requestId" | "timeouts" | "sentMs" | "deadlineMs">,
  env: Env
): Step => {
  // Ids follow the clock, so that a page for an earlier process of this name matches nothing.
  const requestId = Math.max(state.pulls.lastRequestId + 1, Math.floor(env.now))
  const next = { ...pull, requestId, timeouts: 0, sentMs: env.now, deadlineMs: env.now }
  return sendRequest(updatePulls(state, { lastRequestId: requestId }), next, env)
}

const begin = (state: State, target: PullTarget, env: Env): Step => {
  const { catchUp, timeoutMs } = state.pulls
  // A node that catches up needs the latest items too, so equal digests as of some time do not end its pull.
  const upToMs = catchUp === undefined ? target.upToMs : undefined
  return requestPage(
    // A repair begins with a small page, however long the last transfer took for its own.
    catchUp === undefined ? updatePulls(state, { timeoutMs: Math.min(timeoutMs, initialTimeoutMs) }) : state,
    { ...target, upToMs, beganMs: env.now, buckets: [HashTrie.root], pages: 0, omitted: 0, isPeerCaughtUp: true },
    env
  )
}

/** Begins the next pull, if none is active and there is a reason for one. */
const advance = (state: State, env: Env): Step => {
  const { active, catchUp, queue } = state.pulls
  if (active !== undefined || state.link?.isConnected === false) return [state, []]
  const [queued, ...rest] = queue
  if (queued !== undefined) return begin(updatePulls(state, { queue: rest }), queued, env)
  if (catchUp === undefined || state.isFull) return [state, []]
  const candidates = Schedule.repairs(state)
    ? Outbound.peersOf(env).filter((peer) => !catchUp.pulled.includes(peer))
    : []
  const untried = candidates.filter((peer) => !catchUp.failed.includes(peer))
  const peer = Outbound.choosePeer(state, untried.length > 0 ? untried : candidates, env)
  if (peer === undefined) {
    return [
      state.link?.isDiscovered === false || hasLostSource(state) ? state : updatePulls(state, { catchUp: undefined }),
      []
    ]
  }
  const next = untried.length > 0 ? state : updatePulls(state, { catchUp: { ...catchUp, failed: [] } })
  return begin(next, { peer, upToMs: undefined, ackId: undefined, mayOffer: true }, env)
}

/** Pulls from a peer, now or after the active pull. Of several digests that differ, the latest counts: most likely they show the same loss. */
export const enqueue = (state: State, target: PullTarget, env: Env): Step => {
  const { active, queue } = state.pulls
  const isRepeat = target.ackId !== undefined && active?.peer === target.peer && active.ackId === target.ackId
  const others = queue.filter(({ ackId, peer }) =>
    target.ackId === undefined ? ackId !== undefined : peer !== target.peer
  )
  if (isRepeat || others.length >= maxQueued) return [state, []]
  // Prefer a peer that has just sent a message to one that has never answered. But only once: all peers may be slow.
  const isStuck =
    active?.pages === 0 && active.timeouts > 0 && active.peer !== target.peer && active.hasPreempted !== true
  if (!isStuck) return advance(updatePulls(state, { queue: [...others, target] }), env)
  const queued = [{ ...target, hasPreempted: true }, ...others]
  return advance(updatePulls(raiseTimeoutToInitial(state), { active: undefined, queue: queued }), env)
}

const abort = (state: State, { peer }: Pull, env: Env): Step => {
  const { catchUp } = state.pulls
  const next = catchUp === undefined ? undefined : { ...catchUp, failed: [...catchUp.failed, peer] }
  return advance(updatePulls(state, { active: undefined, catchUp: next }), env)
}

const warnOmitted = ({ omitted, peer }: Pull): Output.Note =>
  Output.note(
    `${peer} has ${omitted} values that no message can carry any more: raise max_payload of the NATS server`,
    "Warn"
  )

/** This node has all that the peer had when the pull began. */
const complete = (before: State, pull: Pull, differs: boolean, env: Env): Step => {
  const { ackId, isPeerCaughtUp, mayOffer, omitted, peer } = pull
  const { catchUp } = before.pulls
  const state = updatePulls(update(before, { isFull: false }), {
    active: undefined,
    omitted,
    verifiedMs: Math.max(before.pulls.verifiedMs, pull.beganMs),
    catchUp: catchUp === undefined || isPeerCaughtUp ? undefined : { ...catchUp, pulled: [...catchUp.pulled, peer] }
  })
  const outputs = [
    ...(ackId !== undefined && omitted === 0 && Delivery.mayAcknowledge(state)
      ? [send(peer, { type: "gossip_ack", id: ackId })]
      : []),
    ...(omitted > before.pulls.omitted ? [warnOmitted(pull)] : []),
    ...(differs && mayOffer ? [send(peer, { type: "gossip_offer" })] : [])
  ]
  return andThen([state, outputs], (next) => advance(next, env))
}

/** A peer's IBLT shows that this node lacks nothing. That completes a pull from a legacy peer. */
export const onNothingMissing = (state: State, peer: NodeId, env: Env): Step => {
  const { active } = state.pulls
  return active?.peer === peer && !Legacy.isModern(state, peer) ? complete(state, active, false, env) : [state, []]
}

/**
 * Stores pulled items as confirmed long ago. Some may really be in flight, and other nodes will date those later. So digests as of the
 * next moments would differ for no loss, and each pull would set off the next one.
 */
const storePage = (before: State, { messages }: typeof GossipPage.Type): Ingest.Stored => {
  const [state, merged] = Ingest.merge(before, messages, "peer")
  if (merged.fresh.length === 0) return [state, merged]
  const untilMs = state.clock.timeMs + 2 * state.settings.meeting_ms
  return [updateMeetings(state, { confirmed: Confirmed.invalidateBefore(state.meetings.confirmed, untilMs) }), merged]
}

/**
 * The retransmission timeout after a page. Only items take long on a slow link. A slow page without any comes from a peer that was
 * paused, and must not put off the retries for half a minute.
 */
const timeoutAfter = ({ messages }: typeof GossipPage.Type, roundTripMs: number): number =>
  Math.min(
    messages.length > 0 ? maxTimeoutMs : initialTimeoutMs,
    Math.max(minTimeoutMs, roundTripsPerTimeout * roundTripMs)
  )

/** `gossip_page`: stores its items, and asks for the next one. */
export const onPage = (before: State, page: typeof GossipPage.Type, peer: NodeId, env: Env): Step => {
  const { active, catchUp } = before.pulls
  if (active?.peer !== peer || active.requestId !== page.id) return [before, []]
  const timed = updatePulls(before, { timeoutMs: timeoutAfter(page, env.now - active.sentMs) })
  // By now both nodes have worked off what was queued when the digests were taken. If that was the difference, nothing is lost.
  const ours = page.confirmed === undefined ? undefined : digestAsOf(before, page.confirmed.up_to)
  if (ours !== undefined && page.confirmed !== undefined && Digest.equals(ours, page.confirmed)) {
    return advance(updatePulls(markVerified(timed, ours), { active: undefined }), env)
  }
  const [state, merged] = storePage(timed, page)
  const counted: Step = [state, Ingest.countDuplicates(merged)]
  if (merged.dropped > 0) return andThen(counted, (next) => abort(next, active, env))
  const buckets = [
    ...page.splits.flatMap((split) => Pages.differing(state.store, split)),
    ...active.buckets.slice(Math.max(1, page.covered))
  ]
  const pull = {
    ...active,
    buckets,
    pages: active.pages + 1,
    omitted: active.omitted + (page.omitted ?? 0),
    isPeerCaughtUp: active.isPeerCaughtUp && page.current
  }
  if (buckets.length === 0) {
    const note = Output.note(`pulled from ${peer} in ${pull.pages} pages: ${state.store.size} values here`)
    const differs = !Digest.equals(state.store.digest, page.digest)
    return andThen([state, [...counted[1], note]], (next) => complete(next, pull, differs, env))
  }
  // A node that lacks more than a page knows that it is behind.
  const isBehind =
    state.link !== undefined &&
    merged.fresh.length > 0 &&
    page.covered < Math.min(active.buckets.length, Pages.maxBuckets)
  return andThen(counted, (next) =>
    requestPage(
      isBehind ? updatePulls(next, { catchUp: { ...(catchUp ?? startCatchUp(true)), isBehind } }) : next,
      pull,
      env
    )
  )
}

/** When the outstanding request times out, in ms of `Env.now`. */
export const dueMs = ({ pulls }: State): number => pulls.active?.deadlineMs ?? Infinity

/** Retries a request that has timed out, or gives up on the peer. */
export const onTick = (state: State, env: Env): Step => {
  const { active, catchUp, timeoutMs } = state.pulls
  if (active === undefined || active.deadlineMs > env.now) return [state, []]
  // A joiner does not wait for a peer that may have just died. In case its own link is slow, it gives the next one longer.
  if (catchUp !== undefined && active.pages === 0) {
    return abort(updatePulls(state, { timeoutMs: Math.min(maxTimeoutMs, 2 * timeoutMs) }), active, env)
  }
  if (active.timeouts < maxRetries) return sendRequest(state, { ...active, timeouts: active.timeouts + 1 }, env)
  return abort(raiseTimeoutToInitial(state), active, env)
}

/** The members or the link have changed. `previous` is the link before. */
export const onMembers = (before: State, previous: Link | undefined, env: Env): Step => {
  const { link, pulls } = before
  if (link === undefined) return [before, []]
  if (!link.isConnected || link.connects !== previous?.connects) {
    const catchUp = startCatchUp(previous === undefined || pulls.catchUp?.isBehind === true)
    return advance(updatePulls(before, { active: undefined, timeoutMs: initialTimeoutMs, catchUp }), env)
  }
  const state = updatePulls(before, { queue: pulls.queue.filter(({ peer }) => env.nodes.includes(peer)) })
  const hasLeft = pulls.active !== undefined && !env.nodes.includes(pulls.active.peer)
  return hasLeft ? abort(state, pulls.active, env) : advance(state, env)
}
