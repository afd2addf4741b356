/**
 * What a replica says of its data and of its peers. The node's Availability is decided from that.
 */
import { ErrorCode, type ErrorReply } from "../../protocol/Message.ts"
import { describeRefusal } from "../../runtime/step/Availability.ts"
import * as Readiness from "../../runtime/transport/Readiness.ts"
import * as Admission from "../Admission.ts"
import type { State } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Currency from "./Currency.ts"

/** Whether the replica's data is up to date. */
export const assessData = (state: State): Readiness.Readiness => {
  if (state.isFull) return Admission.outOfMemory(state)
  return state.catchUp === undefined ? Currency.assess(state) : Readiness.catchingUp(CatchUp.describe(state))
}

/** The readiness that the replica would have if another node did better. */
export const assess = (state: State): Readiness.Readiness => {
  if (state.delivery.drain !== undefined) return Readiness.shuttingDown
  return state.link?.isConnected === false ? Readiness.disconnected : assessData(state)
}

/** The reply to a read that would deny something before the initial sync is done. */
export const refuseRead = (state: State): typeof ErrorReply.Type => ({
  type: "error",
  code: ErrorCode.temporarilyUnavailable,
  text: describeRefusal(assess(state))
})

/** After so many timeouts in a row, the peers that say that they are current are taken to hang. */
const maxPullTimeouts = 2

/** A peer does better if it is current and answers pulls. Until the running nodes have answered, one is assumed to. */
export const hasBetterPeer = ({ link, pulls }: State): boolean => {
  const haveAnswered = link?.isDiscovered === true || (link?.awaited?.length ?? 0) > 0
  return !haveAnswered || (link?.currentPeers?.size !== 0 && pulls.timeouts < maxPullTimeouts)
}
