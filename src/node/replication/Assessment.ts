/**
 * A replica's assessment of whether its data is up to date, and of whether a peer is better off. From these two facts,
 * runtime/cluster/Availability.ts decides whether the node is ready.
 */
import { ErrorCode, type ErrorReply } from "../protocol/Message.ts"
import { describeRefusal } from "../runtime/cluster/Availability.ts"
import * as Readiness from "../runtime/cluster/Readiness.ts"
import type { State } from "./State.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Freshness from "./Freshness.ts"
import * as Room from "./Room.ts"

/** Whether the replica's data is up to date. */
export const assessData = (state: State): Readiness.Readiness => {
  if (state.gossip.isFull) return Room.outOfMemory(state)
  return state.catchUp === undefined ? Freshness.assess(state) : Readiness.catchingUp(CatchUp.describe(state))
}

/**
 * The replica's readiness, on the assumption that an up-to-date peer is available. If there is no such peer,
 * Availability.ts may keep the node ready although it is behind.
 */
export const assess = (state: State): Readiness.Readiness => {
  if (state.delivery.drain !== undefined) return Readiness.shuttingDown
  return state.link?.isConnected === false ? Readiness.disconnected : assessData(state)
}

/**
 * The error for a read that cannot be answered before the initial sync is done, because the answer could wrongly say
 * that something does not exist.
 */
export const refuseDuringInitialSync = (state: State): typeof ErrorReply.Type => ({
  type: "error",
  code: ErrorCode.temporarilyUnavailable,
  text: describeRefusal(assess(state))
})

/**
 * After this many pull requests in a row have timed out, the node assumes that the peers that claim to be up to date
 * hang.
 */
const maxPullTimeouts = 2

/**
 * Whether some peer is up to date and answers pulls. After a connect, the node assumes that such a peer exists until
 * the running nodes have had time to answer its discovery.
 */
export const hasBetterPeer = ({ link, pulls }: State): boolean => {
  const haveAnswered = link?.isDiscovered === true || (link?.awaited?.length ?? 0) > 0
  return !haveAnswered || (link?.currentPeers?.size !== 0 && pulls.timeouts < maxPullTimeouts)
}
