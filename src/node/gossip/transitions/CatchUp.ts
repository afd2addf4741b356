/**
 * Catch-up: after every connect, a node pulls from one peer that is current, or else from all peers. Silent members are left out.
 */
import type { NodeId } from "../../protocol/Message.ts"
import type { Env } from "../../runtime/parts/Component.ts"
import { type CatchUp, type Pull, type State, update } from "../State.ts"
import * as Outbound from "./Outbound.ts"
import * as Schedule from "./Schedule.ts"

const start: CatchUp = { pulled: [], failed: [], startedEmpty: false, source: undefined, notBeforeMs: 0 }

/** The least time from one fruitless attempt to the next. */
export const retryMs = 2000

/** Replaces fields of the catch-up, if one is under way. */
export const change = (state: State, changes: Partial<CatchUp>): State =>
  state.catchUp === undefined ? state : update(state, { catchUp: { ...state.catchUp, ...changes } })

/** Begins a catch-up, or the one under way anew. */
export const restart = (state: State, changes?: Partial<CatchUp>): State =>
  update(state, { catchUp: { ...start, ...state.catchUp, pulled: [], notBeforeMs: 0, ...changes } })

/** The connection has broken or is new. `isFirst` says whether the process has just started. */
export const onSessionChange = (state: State, isFirst: boolean, env: Env): State => {
  const startedEmpty = state.store.digest.count === 0 && env.hasStoredData !== true
  return restart(state, { failed: [], ...(isFirst && { startedEmpty }) })
}

/** Whether a node that has never had the data has lost the peer that had it. Only an operator can know whether that will return. */
const hasLostSource = ({ catchUp, link }: State): boolean => {
  if (catchUp?.startedEmpty !== true) return false
  const isHeard = (peer: NodeId): boolean => link?.peers?.has(peer) === true && link.peers.get(peer)?.isSilent !== true
  return link?.isIsolated === true || (catchUp.source !== undefined && !isHeard(catchUp.source))
}

/** The peer to pull from next: not one that has failed, and a current one, as far as there is a choice. Undefined if none is left. */
export const choosePeer = (state: State, env: Env): NodeId | undefined => {
  const { failed, pulled } = state.catchUp ?? start
  const left = Outbound.peersOf(env).filter((peer) => !pulled.includes(peer) && !Outbound.isSilent(state, peer))
  const notLast = Outbound.prefer(left, (peer) => peer !== failed.at(-1))
  const others = Outbound.prefer(notLast, (peer) => !failed.includes(peer))
  const best = Outbound.prefer(others, (peer) => state.link?.currentPeers?.has(peer) === true)
  return Schedule.repairs(state) || state.isFull ? Outbound.choosePeer(state, best, env) : undefined
}

/** No peer is left to pull from, so the node has all that it can get. But one that had no data does not settle for a part of it: it looks again. */
export const conclude = (state: State, env: Env): State => {
  const notBeforeMs = env.now + retryMs
  if (state.link?.isDiscovered === false) return change(state, { notBeforeMs })
  // What it had no room for has gone with the peers that had it.
  const withRoom = update(state, { isFull: false })
  return hasLostSource(state) ? restart(withRoom, { notBeforeMs }) : update(withRoom, { catchUp: undefined })
}

/** A peer has sent a page. */
export const onPage = (state: State, peer: NodeId, isCurrent: boolean): State =>
  change(state, { failed: [], ...(isCurrent && { source: peer }) })

/** A pull has timed out. Only the last hundred are remembered. */
export const onTimeout = (state: State, peer: NodeId): State =>
  change(state, { failed: [...(state.catchUp?.failed ?? []), peer].slice(-100) })

/** A pull is complete. */
export const onPulled = (state: State, { peer, transfer }: Pull): State => {
  const { pulled, source } = state.catchUp ?? start
  if (transfer.isPeerCurrent) return update(state, { catchUp: undefined })
  return change(state, { pulled: [...pulled, peer], source: source === peer ? undefined : source })
}

/** What the node is doing, for operators. */
export const describe = (state: State): string => {
  if (hasLostSource(state) && state.link?.hasCurrentPeer !== true) {
    return `lost ${state.catchUp?.source ?? "its peers"} before it had all data: start that again, or start any other node to go on with the data that is left`
  }
  return state.pulls.active === undefined ? "looking for peers" : `catching up with ${state.pulls.active.peer}`
}
