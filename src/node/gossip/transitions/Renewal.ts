/**
 * Renews the lease of a node that hears no equal digest in time: the one that publishes the digests, for one. It asks a random ready peer for
 * its digest, and pulls if that differs. The request is a pull of no buckets, which needs no state at either end and holds up no repair.
 *
 * A node also asks the peers that it takes to be ahead. After its own pause it may have all their writes, but a quiet peer would not prove that.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import { type Page, send } from "../Messages.ts"
import { type State, type Step, updateLease } from "../State.ts"
import * as Currency from "./Currency.ts"
import * as Legacy from "./Legacy.ts"
import * as Outbound from "./Outbound.ts"
import * as Pull from "./Pull.ts"
import * as Schedule from "./Schedule.ts"

/** The id of the request, which no pull has. */
export const requestId = 0

/** The least time between two requests, so that a few dead peers cost no lease. A peer that is not ahead gets one a second at most, on average. */
const minIntervalMs = 250

const leaseDueMs = (state: State): number => Currency.expiryMs(state) - Currency.leaseMs + Currency.renewAfterMs

/** The peers that may only seem to be ahead. No digest agrees while a value is too large, and a legacy peer cannot answer. */
const peersToRecheck = (state: State): ReadonlyArray<NodeId> =>
  Schedule.repairs(state) && Currency.tooLargeLabels(state).size === 0
    ? Currency.peersAhead(state).filter((peer) => Legacy.isModern(state, peer) && !Outbound.isSilent(state, peer))
    : []

/** When the next request is due, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  const { catchUp, isFull, lease, link } = state
  if (link?.isConnected !== true || isFull || catchUp !== undefined) return Infinity
  const intervalMs = Math.max(minIntervalMs, 1000 / (link.peers?.size || 1))
  return Math.max(peersToRecheck(state).length > 0 ? -Infinity : leaseDueMs(state), lease.askedMs + intervalMs)
}

/** Asks a peer, if that is due. */
export const onTick = (state: State, env: Env): Step => {
  if (dueMs(state) > env.now) return [state, []]
  // The lease comes first, or a peer that does not answer would cost it.
  const ahead = peersToRecheck(state)
  const candidates = Outbound.peersOf(env).filter((peer) =>
    leaseDueMs(state) <= env.now ? state.link?.peers?.get(peer)?.current === true : ahead.includes(peer)
  )
  const peer = Outbound.choosePeer(state, candidates, env)
  const request = { type: "gossip_pull", id: requestId, buckets: [], up_to: state.clock.timeMs } as const
  return [updateLease(state, { askedMs: env.now }), peer === undefined ? [] : [send(peer, request)]]
}

/** The answer of a peer. */
export const onAnswer = (state: State, { confirmed }: Page, peer: NodeId, env: Env): Step => {
  const verified = Currency.verify(state, peer, confirmed)
  if (verified !== undefined) return [verified, []]
  return Pull.enqueue(state, { peer, upToMs: confirmed?.up_to, mayOffer: true }, env)
}
