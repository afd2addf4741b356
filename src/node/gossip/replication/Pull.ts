/**
 * Repair by pull: a node fetches the items that it lacks from one peer at a time. Each response of the peer is a *page*
 * of bounded size (see Pages.ts and Transfer.ts). A node pulls for three reasons:
 * - A digest or an offer shows that it differs from the peer.
 * - It is catching up after a connect (see CatchUp.ts).
 * - It has dropped items for lack of memory, and tries again (see Room.ts).
 *
 * The node asks for the next page only when it has stored the last one. That is the flow control: a transfer goes at
 * the pace of the pulling node and its connection, and both nodes handle other inputs between pages. Pulled items have
 * already spread through the cluster, so they are not forwarded.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import type { Link } from "../../runtime/cluster/Link.ts"
import * as Output from "../../runtime/contract/Output.ts"
import type { NodeId } from "../../protocol/Message.ts"
import * as Digest from "../data/Digest.ts"
import * as HashTrie from "../data/HashTrie.ts"
import * as Pages from "../data/Pages.ts"
import * as Transfer from "../data/Transfer.ts"
import { type Page, send } from "../Messages.ts"
import { andThen, boundsOf, type Pull, type PullTarget, type State, type Step, update, updatePulls } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Freshness from "./Freshness.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Outbound from "../primitives/Outbound.ts"
import * as Room from "./Room.ts"

/** The bounds of the timeout for a request's first attempt. The lower bound is the same as TCP's (RFC 6298). */
const minTimeoutMs = 1000
const maxTimeoutMs = 8000
const maxRetries = 2
/** With this many pulls queued, further offers are dropped. Their senders will repeat them. */
const maxQueued = 64

/** The timeout is four round trips. It doubles with each retry, and with each failed pull of a catch-up. */
const timeoutMs = ({ catchUp }: State, { retries, roundTripMs }: Pull["request"]): number =>
  Math.min(maxTimeoutMs, Math.max(minTimeoutMs * 2 ** (catchUp?.backoffExponent ?? 0), 4 * roundTripMs)) * 2 ** retries

/** Whether a pull is under way and has brought a page. Until it ends, any digest of this node is about to change. */
export const isTransferring = ({ pulls }: State): boolean => (pulls.active?.transfer.pages ?? 0) > 0

/** Whether all pages of the pull have come, and its removals are being merged. */
export const isMergingRemovals = ({ pulls }: State): boolean => pulls.active?.transfer.buckets.length === 0

/** The field in which a request states the largest page that can reach this node. */
const sizeLimitOf = ({ link }: State): { readonly max_bytes?: number } =>
  link !== undefined && link.maxBytes < Infinity ? { max_bytes: link.maxBytes } : {}

const sendRequest = (state: State, pull: Omit<Pull, "dueMs">, env: Env): Step => {
  const { store } = state
  const { peer, request, transfer, upToMs } = pull
  const body = {
    type: "gossip_pull",
    id: request.id,
    buckets: Pages.request(store, transfer.buckets, boundsOf(state)),
    ...(transfer.pages === 0 && upToMs !== undefined && { up_to: upToMs }),
    ...(transfer.snapshot !== undefined && store.removals !== undefined && { snapshot: transfer.snapshot }),
    ...sizeLimitOf(state),
    ...(state.isFull && { full: true })
  } as const
  const active = { ...pull, dueMs: env.now + timeoutMs(state, request) }
  return [updatePulls(state, { active, lastRequestId: request.id }), [send(peer, body)]]
}

const requestPage = (state: State, pull: Omit<Pull, "request" | "dueMs">, roundTripMs: number, env: Env): Step => {
  // Ids are derived from the clock, so that a restarted node does not mistake a page that was meant for its previous
  // process for the answer to its own request.
  const id = Math.max(state.pulls.lastRequestId + 1, Math.floor(env.now))
  return sendRequest(state, { ...pull, request: { id, sentMs: env.now, retries: 0, roundTripMs } }, env)
}

const begin = (state: State, target: PullTarget, env: Env): Step => {
  // A digest as of a past time leaves out the latest items. A node that is catching up needs those too, so equal
  // digests must not end its pull early.
  const upToMs = state.catchUp === undefined ? target.upToMs : undefined
  return requestPage(state, { ...target, upToMs, beganMs: env.now, transfer: Transfer.begin(state.store) }, 0, env)
}

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  if (state.link?.isConnected === false) return Infinity
  return state.pulls.active?.dueMs ?? (state.isFull ? Room.dueMs(state) : (state.catchUp?.notBeforeMs ?? Infinity))
}

/** Begins the next pull, if none is active and there is a reason for one. */
const advance = (before: State, env: Env): Step => {
  if (before.pulls.active !== undefined || before.link?.isConnected === false) return [before, []]
  const [queued, ...queue] = before.pulls.queue
  if (queued !== undefined) return begin(updatePulls(before, { queue }), queued, env)
  if (env.now < dueMs(before)) return [before, []]
  const state = Room.catchUpIfFull(before)
  const peer = CatchUp.choosePeer(state, env)
  if (peer === undefined) return andThen(CatchUp.conclude(state, env), (next) => [Room.pause(next, env), []])
  return begin(state, { peer, mayOffer: true }, env)
}

const end = (state: State, env: Env): Step =>
  advance(state.pulls.active ? updatePulls(Room.pause(state, env), { active: undefined }) : state, env)

/**
 * Pulls from a peer, at once or after the active pull. Of the queued pulls that ask for no acknowledgement, only the
 * latest is kept, because several digests that differ most likely show the same lost message.
 */
export const enqueue = (state: State, target: PullTarget, env: Env): Step => {
  const { active, queue } = state.pulls
  const isRepeat = target.ackId !== undefined && active?.peer === target.peer && active.ackId === target.ackId
  const others = queue.filter(({ ackId, peer }) =>
    target.ackId === undefined ? ackId !== undefined : peer !== target.peer
  )
  if (isRepeat || others.length >= maxQueued || Room.isWaiting(state)) return [state, []]
  // If the active pull has timed out without any answer, switch to the new peer, which has just sent a message. The new
  // pull is not replaced in turn: if all peers are slow, no pull would ever finish.
  const isStuck = active !== undefined && active.request.retries > 0 && !isTransferring(state)
  return isStuck && active.peer !== target.peer && active.hasPreempted !== true
    ? end(updatePulls(state, { queue: [{ ...target, hasPreempted: true }, ...others] }), env)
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
  const { initialSync, pulls, store } = state
  const isQueued =
    isTransferring(state) && pulls.active?.peer !== peer && pulls.queue.some((next) => next.peer === peer)
  if (initialSync.isDone || !isQueued || !Delivery.mayAcknowledge(state)) return [state, []]
  const buckets = Pages.request(store, [HashTrie.root], boundsOf(state))
  return [state, [send(peer, { type: "gossip_pull", id: keepaliveId, buckets, ...sizeLimitOf(state) })]]
}

const warnOmitted = ({ omitted, omitted_labels = [] }: Page, peer: NodeId): Output.Note => {
  const names = omitted_labels.slice(0, 5).map((label) => JSON.stringify(label))
  const problem = `${peer} has ${omitted} values that no message to this node can carry`
  const text = `${problem} (${names.join(", ")}): ${Freshness.tooLargeAdvice}`
  return { _tag: "Note", level: "Warn", topic: "omitted", text }
}

/**
 * Completes a pull. This node now has all that the peer had when the pull began, except for items that are too large
 * for a message.
 */
const complete = (before: State, pull: Pull, env: Env): Step => {
  const { ackId, mayOffer, peer, transfer } = pull
  const state = CatchUp.onPulled(Freshness.onPulled(update(before, { isFull: false }), pull), pull)
  const acknowledges = ackId !== undefined && transfer.omitted === undefined && Delivery.mayAcknowledge(state)
  const differs = transfer.snapshot !== undefined && !Digest.equals(state.store.digest, transfer.snapshot)
  const ack = acknowledges ? [Delivery.sendAck(state, peer, ackId)] : []
  const offer = differs && mayOffer ? [send(peer, { type: "gossip_offer" })] : []
  return andThen([state, [...ack, ...offer]], (next) => end(next, env))
}

/** Merges one batch of the removals, which were held back until all pages had come. The last batch ends the pull. */
const mergeRemovals = (before: State, pull: Pull, env: Env): Step => {
  const [batch, rest] = Transfer.takeRemovals(pull.transfer)
  const [merged, { dropped }] = Ingest.storePulled(before, batch)
  const transfer = { ...rest, hasDropped: rest.hasDropped || dropped.length > 0 }
  const state = updatePulls(merged, { active: { ...pull, transfer, dueMs: env.now + 1 } })
  if (transfer.removals.length > 0) return [state, []]
  return transfer.hasDropped ? end(updatePulls(state, { queue: [] }), env) : complete(state, pull, env)
}

/** `gossip_page`: stores the page's items, and asks for the next page. */
export const onPage = (before: State, page: Page, peer: NodeId, env: Env): Step => {
  const { active } = before.pulls
  if (active?.peer !== peer || active.request.id !== page.id || isMergingRemovals(before)) return [before, []]
  const answered = CatchUp.onPage(before, page, peer, env)
  // The digests may have differed only because messages were still queued. Both nodes have handled those messages by
  // now, so if the digests are now equal, nothing is missing and the pull ends.
  const verified = Freshness.verify(answered, peer, page.confirmed)
  if (verified !== undefined) return end(verified, env)
  const items = page.messages.filter((item) => !Transfer.isRemoval(active.transfer, item))
  const [stored, merged] = Ingest.storePulled(answered, items)
  const isSynced = CatchUp.isSenderSynced(page)
  const pull = { ...active, transfer: Transfer.addPage(active.transfer, page, merged, isSynced) }
  const { buckets, hasDropped, isTorn, pages } = pull.transfer
  const outputs = [...Ingest.countDuplicates(merged), ...(page.omitted ? [warnOmitted(page, peer)] : [])]
  return andThen([stored, outputs], (state) => {
    // At the memory limit, a set gives up the pull. A map goes on, because the pull's removals may free memory.
    if (hasDropped && state.store.removals === undefined) return end(state, env)
    if (buckets.length === 0) {
      const note = Output.note(`pulled from ${peer} in ${pages} pages: ${state.store.size} values here`)
      // A torn pull did not come from a single state of the peer, so it starts again. The items that it has stored are
      // kept, so the second pull is short.
      return andThen([state, [note]], (next) => (isTorn ? begin(next, pull, env) : mergeRemovals(next, pull, env)))
    }
    // Only a page with items says how slow the connection is. If a page without items was slow, the peer was paused,
    // and that must not lengthen the timeout.
    const roundTripMs = page.messages.length > 0 ? env.now - active.request.sentMs : 0
    return requestPage(Freshness.onPage(state, active, page, merged.fresh.length > 0), pull, roundTripMs, env)
  })
}

/** Begins a pull that is due, retries a request that has timed out, or gives up on the peer. */
export const onTick = (before: State, env: Env): Step => {
  const { active, timeouts } = before.pulls
  if (active === undefined || active.dueMs > env.now) return advance(before, env)
  if (isMergingRemovals(before)) return mergeRemovals(before, active, env)
  const state = updatePulls(before, { timeouts: timeouts + 1 })
  const { request } = active
  // The peer may have just died. So a node that is catching up retries only if the peer has already sent a page.
  const mayRetry = request.retries < maxRetries && (state.catchUp === undefined || isTransferring(state))
  if (!mayRetry) return end(CatchUp.onTimeout(state, active.peer, env), env)
  return sendRequest(state, { ...active, request: { ...request, retries: request.retries + 1 } }, env)
}

/** Handles a change of the members or of the link. `previous` is the link before the change. */
export const onMembers = (given: State, previous: Link | undefined, env: Env): Step => {
  const { link, pulls } = given
  if (link === undefined) return [given, []]
  const isSameSession = link.isConnected && link.connects === previous?.connects
  const inSession = isSameSession ? given : CatchUp.onSessionChange(given, previous === undefined, env)
  return andThen(CatchUp.onMembers(inSession, previous, env), (noted) => {
    const before = Freshness.dropBacklogs(noted, (peer) => !env.nodes.includes(peer))
    if (!isSameSession) return end(updatePulls(before, { timeouts: 0 }), env)
    const isHeard = ({ peer }: PullTarget): boolean => env.nodes.includes(peer) && !Outbound.isSilent(before, peer)
    const state = updatePulls(Freshness.onMembers(before, previous), { queue: pulls.queue.filter(isHeard) })
    const goesOn = pulls.active === undefined || isHeard(pulls.active) || isMergingRemovals(state)
    return goesOn ? advance(CatchUp.change(state, { notBeforeMs: 0 }), env) : end(state, env)
  })
}
