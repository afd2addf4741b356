/**
 * Renews the lease (see Freshness.ts) of a node that has not received an equal digest in time. That happens, for
 * example, to the node that publishes the digests, because nobody answers an equal digest.
 *
 * The node asks a random ready peer for its digest, and pulls if the digest differs. The request is a `gossip_pull`
 * without buckets, so it needs no state at either node, and does not hold up a repair.
 *
 * A node also asks the peers that it believes to be ahead. After a pause, the node may have handled all their writes,
 * but a peer that sends nothing more would never prove that.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import { type Page, send } from "./Messages.ts"
import { hasDigest } from "../gossip/State.ts"
import { type State, type Step, updateLease } from "./State.ts"
import * as Freshness from "./Freshness.ts"
import { peersOf } from "../gossip/primitives/Outbound.ts"
import * as Outbound from "./Outbound.ts"
import * as Pulls from "./Pulls.ts"
import * as Schedule from "../gossip/primitives/Schedule.ts"

/** The id of every renewal request. No real pull uses this id. */
export const requestId = 0

/**
 * The least time between two requests. It is short, so that the node can try a few dead peers before its lease runs
 * out. With fewer than four peers, `dueMs` uses a longer interval, so that a peer that is not ahead gets at most one
 * request a second on average.
 */
const minIntervalMs = 250

const leaseDueMs = (state: State): number => Freshness.expiryMs(state) - Freshness.leaseMs + Freshness.renewAfterMs

/**
 * The peers that seem to be ahead, and whose digests could show that they no longer are. There are none while an item
 * is too large for a message, because no digest can be equal then.
 */
const peersToRecheck = (state: State): ReadonlyArray<NodeId> =>
  Schedule.repairs(state.gossip) && Freshness.tooLargeLabels(state).size === 0
    ? Freshness.peersAhead(state).filter((peer) => !Outbound.isSilent(state, peer))
    : []

/** When the next request is due, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  const { catchUp, gossip, lease, link } = state
  if (link?.isConnected !== true || gossip.isFull || catchUp !== undefined) return Infinity
  const intervalMs = Math.max(minIntervalMs, 1000 / (link.peers?.size || 1))
  return Math.max(peersToRecheck(state).length > 0 ? -Infinity : leaseDueMs(state), lease.askedMs + intervalMs)
}

/** Asks a peer for its digest, if a request is due. */
export const onTick = (state: State, env: Env): Step => {
  if (dueMs(state) > env.now) return [state, []]
  // Renewing the lease takes priority over rechecking. Otherwise a peer that seems to be ahead and never answers would
  // get all requests, and the lease would run out.
  const ahead = peersToRecheck(state)
  const candidates = peersOf(env).filter((peer) =>
    leaseDueMs(state) <= env.now ? state.link?.peers?.get(peer)?.current === true : ahead.includes(peer)
  )
  const peer = Outbound.choosePeer(state, candidates, env)
  const request = { type: "gossip_pull", id: requestId, buckets: [], up_to: state.gossip.clock.timeMs } as const
  return [updateLease(state, { askedMs: env.now }), peer === undefined ? [] : [send(peer, request)]]
}

/** Handles a peer's answer: an equal digest renews the lease, and any other answer starts a pull. */
export const onAnswer = (state: State, { confirmed }: Page, peer: NodeId, env: Env): Step => {
  if (confirmed !== undefined && hasDigest(state.gossip, confirmed)) {
    return [Freshness.markEqual(state, peer, confirmed.up_to), []]
  }
  return Pulls.enqueue(state, { peer, upToMs: confirmed?.up_to, mayOffer: true }, env)
}
