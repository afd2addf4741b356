/**
 * Decides which pull gossip runs next, and draws the conclusions from a pull. A node pulls for three reasons:
 * - A digest or an offer shows that it differs from a peer.
 * - It is catching up after a connect (see CatchUp.ts).
 * - It has dropped items for lack of memory, and tries again (see Room.ts).
 */
import * as HashTrie from "../gossip/data/HashTrie.ts"
import type * as Gossip from "../gossip/State.ts"
import type { PageStored } from "../gossip/Step.ts"
import * as Pull from "../gossip/transitions/Pull.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Link } from "../runtime/cluster/Link.ts"
import type { Note } from "../runtime/contract/Output.ts"
import type { Env } from "../runtime/parts/Component.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Delivery from "./Delivery.ts"
import * as Freshness from "./Freshness.ts"
import { type Page, send } from "./Messages.ts"
import * as Outbound from "./Outbound.ts"
import * as Room from "./Room.ts"
import { andThen, type QueuedPull, type State, type Step, updatePulls, withGossip } from "./State.ts"

/** With this many pulls queued, further offers are dropped. Their senders will repeat them. */
const maxQueued = 64

const begin = (state: State, { ackId, hasPreempted, mayOffer, peer, upToMs }: QueuedPull, env: Env): Step => {
  const { catchUp } = state
  // A digest as of a past time leaves out the latest items. A node that is catching up needs those too, so equal
  // digests must not end its pull early. And the peer may have just died, so the node soon tries another one.
  const target = catchUp === undefined ? { peer, mayOffer, upToMs } : { peer, mayOffer, failsFast: true }
  const firstTimeoutMs = Pull.minTimeoutMs * 2 ** (catchUp?.backoffExponent ?? 0)
  const [gossip, requests] = Pull.begin(state.gossip, target, env, firstTimeoutMs)
  const latest = { ackId, hasPreempted, isPeerCurrent: true, isPeerSynced: true }
  return [updatePulls(withGossip(state, gossip), { latest }), requests]
}

/** When the node begins a pull of its own accord, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  if (state.gossip.pull !== undefined || state.link?.isConnected === false) return Infinity
  return state.gossip.isFull ? Room.dueMs(state) : (state.catchUp?.notBeforeMs ?? Infinity)
}

/** Begins the next pull, if none is under way and there is a reason for one. */
export const advance = (before: State, env: Env): Step => {
  if (before.gossip.pull !== undefined || before.link?.isConnected === false) return [before, []]
  const [queued, ...queue] = before.pulls.queue
  if (queued !== undefined) return begin(updatePulls(before, { queue }), queued, env)
  if (env.now < dueMs(before)) return [before, []]
  const state = Room.catchUpIfFull(before)
  const peer = CatchUp.choosePeer(state, env)
  if (peer === undefined) return andThen(CatchUp.conclude(state, env), (next) => [Room.pause(next, 0, env), []])
  return begin(state, { peer, mayOffer: true }, env)
}

/** A pull has ended, so the next one may begin. A map that has run out of memory drops the queued pulls. */
export const onEnded = (before: State, { transfer }: Gossip.Pull, isOutOfMemory: boolean, env: Env): Step => {
  const state = isOutOfMemory && Room.isWaiting(before) ? updatePulls(before, { queue: [] }) : before
  return advance(Room.pause(state, transfer.pages, env), env)
}

/** Ends the pull that is under way, if there is one, and begins the next. */
const cancel = (state: State, env: Env): Step => {
  const { pull } = state.gossip
  if (pull === undefined) return advance(state, env)
  const [gossip] = Pull.end(state.gossip)
  return onEnded(withGossip(state, gossip), pull, false, env)
}

/**
 * Gossip's hook `StartPull`: pulls from a peer, at once or after the pull that is under way. Of the queued pulls that
 * ask for no acknowledgement, only the latest is kept, because several digests that differ most likely show the same
 * lost message.
 */
export const enqueue = (state: State, target: QueuedPull, env: Env): Step => {
  const { pull } = state.gossip
  const { latest, queue } = state.pulls
  const isRepeat = target.ackId !== undefined && pull?.peer === target.peer && latest.ackId === target.ackId
  const others = queue.filter(({ ackId, peer }) =>
    target.ackId === undefined ? ackId !== undefined : peer !== target.peer
  )
  if (isRepeat || others.length >= maxQueued || Room.isWaiting(state)) return [state, []]
  // If the active pull has timed out without any answer, switch to the new peer, which has just sent a message. The new
  // pull is not replaced in turn: if all peers are slow, no pull would ever finish.
  const isStuck = pull !== undefined && pull.request.retries > 0 && !Pull.isTransferring(state.gossip)
  return isStuck && pull.peer !== target.peer && latest.hasPreempted !== true
    ? cancel(updatePulls(state, { queue: [{ ...target, hasPreempted: true }, ...others] }), env)
    : advance(updatePulls(state, { queue: [...others, target] }), env)
}

/** No pull uses this request id, so the page that answers a keepalive is ignored. */
const keepaliveId = -1

/**
 * Answers the offer of a leaving peer whose pull is queued behind a transfer of this node's initial sync. That peer
 * gives up if nobody asks it for data for seconds, and reports its writes as lost. A request for the first page tells
 * it that this node is still copying.
 */
export const sendKeepalive = (state: State, peer: NodeId): Step => {
  const { gossip, initialSync, pulls } = state
  const isQueued =
    Pull.isTransferring(gossip) && gossip.pull?.peer !== peer && pulls.queue.some((next) => next.peer === peer)
  if (initialSync.isDone || !isQueued || !Delivery.mayAcknowledge(state)) return [state, []]
  return [state, [send(peer, Pull.requestOf(gossip, keepaliveId, [HashTrie.root]))]]
}

/** Records what a page says about its sender, and returns the page as gossip should store it. */
export const inspectPage = (before: State, page: Page, peer: NodeId, env: Env): readonly [State, Page] => {
  const pull = Pull.findAnswered(before.gossip, page, peer)
  if (pull === undefined) return [before, page]
  const { latest } = before.pulls
  // A torn pull starts again with its first page.
  const isFirst = pull.transfer.pages === 0
  const wasSynced = isFirst || latest.isPeerSynced
  const isSynced = CatchUp.isSenderSynced(page)
  const state = updatePulls(CatchUp.onPage(before, page, peer, env), {
    latest: {
      ...latest,
      isPeerCurrent: (isFirst || latest.isPeerCurrent) && page.current,
      isPeerSynced: wasSynced && isSynced
    }
  })
  // If the peer finishes its initial sync during the pull, it has more items than its earlier pages showed.
  return [state, isSynced && !wasSynced ? { ...page, torn: true } : page]
}

const warnOmitted = ({ omitted, omitted_labels = [] }: Page, peer: NodeId): Note => {
  const names = omitted_labels.slice(0, 5).map((label) => JSON.stringify(label))
  const problem = `${peer} has ${omitted} values that no message to this node can carry`
  const text = `${problem} (${names.join(", ")}): ${Freshness.tooLargeAdvice}`
  return { _tag: "Note", level: "Warn", topic: "omitted", text }
}

/** Gossip has stored a page. */
export const onPageStored = (state: State, { hasMore, hasNews, page, pull }: PageStored): Step => [
  hasMore ? Freshness.onPage(state, pull, page, hasNews) : state,
  page.omitted ? [warnOmitted(page, pull.peer)] : []
]

/** A request for a page has timed out. If it `isFinal`, gossip has given up on the peer. */
export const onTimeout = (before: State, peer: NodeId, isFinal: boolean, env: Env): State => {
  const state = updatePulls(before, { timeouts: before.pulls.timeouts + 1 })
  return isFinal ? CatchUp.onTimeout(state, peer, env) : state
}

/** A complete pull renews the lease, may end a catch-up, and is acknowledged if the peer has asked for that. */
export const onCompleted = (before: State, pull: Gossip.Pull): Step => {
  const { ackId } = before.pulls.latest
  const state = CatchUp.onPulled(Freshness.onPulled(before, pull), pull.peer)
  const acknowledges = ackId !== undefined && pull.transfer.omitted === undefined && Delivery.mayAcknowledge(state)
  return [state, acknowledges ? [Delivery.sendAck(state, pull.peer, ackId)] : []]
}

/** Handles a change of the members or of the link. `previous` is the link before the change. */
export const onMembers = (given: State, previous: Link | undefined, env: Env): Step => {
  const { gossip, link, pulls } = given
  if (link === undefined) return [given, []]
  const isSameSession = link.isConnected && link.connects === previous?.connects
  const inSession = isSameSession ? given : CatchUp.onSessionChange(given, previous === undefined, env)
  return andThen(CatchUp.onMembers(inSession, previous, env), (noted) => {
    const before = Freshness.dropBacklogs(noted, (peer) => !env.nodes.includes(peer))
    if (!isSameSession) return cancel(updatePulls(before, { timeouts: 0 }), env)
    const isHeard = ({ peer }: Gossip.PullTarget): boolean =>
      env.nodes.includes(peer) && !Outbound.isSilent(before, peer)
    const state = updatePulls(Freshness.onMembers(before, previous), { queue: pulls.queue.filter(isHeard) })
    const goesOn = gossip.pull === undefined || isHeard(gossip.pull) || Pull.isMergingRemovals(gossip)
    return goesOn ? advance(CatchUp.change(state, { notBeforeMs: 0 }), env) : cancel(state, env)
  })
}
