/**
 * Whether the map has caught up: with its deltas, with the removals among them, and with its peers' announcements.
 */
import { assess } from "../../node/gossip/transitions/Assessment.ts"
import * as Readiness from "../../node/runtime/transport/Readiness.ts"
import * as OfPeers from "./announcements/OfPeers.ts"
import { type State, tableOf } from "./State.ts"

const applyingRemovals = Readiness.catchingUp("applying removals")

/** The readiness that the map would have if another node did better. */
export const readinessOf = (state: State): Readiness.Readiness => {
  const own = Readiness.worse(assess(state.gossip), OfPeers.assess(state))
  return tableOf(state).hasPendingRemovals ? Readiness.worse(own, applyingRemovals) : own
}

/** Whether the map's answers are up to date, as far as it can tell. */
export const isCurrent = (state: State): boolean => Readiness.isCurrent(readinessOf(state))
