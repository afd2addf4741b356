/**
 * Whether the map has caught up: with its deltas, with the removals among them, and with its peers' announcements.
 */
import { decide } from "../../node/gossip/transitions/Availability.ts"
import * as Readiness from "../../node/runtime/transport/Readiness.ts"
import * as OfPeers from "./announcements/OfPeers.ts"
import { type State, tableOf } from "./State.ts"

const applyingRemovals = Readiness.catchingUp("applying removals")

/** The readiness of the map. */
export const readinessOf = (state: State): Readiness.Readiness => {
  const { gossip } = state
  const own = Readiness.worse(decide(gossip), decide(gossip, OfPeers.assess(state)))
  return tableOf(state).hasPendingRemovals ? Readiness.worse(own, decide(gossip, applyingRemovals)) : own
}

/** Whether the map's answers are up to date, as far as it can tell. */
export const isCurrent = (state: State): boolean => Readiness.isCurrent(readinessOf(state))
