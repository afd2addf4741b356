/**
 * Whether the map has caught up: it has its peers' deltas and announcements, and shows no key that was removed.
 */
import { assess } from "../../node/replication/Assessment.ts"
import * as Readiness from "../../node/runtime/cluster/Readiness.ts"
import * as OfPeers from "./announcements/OfPeers.ts"
import { type State, tableOf } from "./State.ts"

const applyingRemovals = Readiness.catchingUp("applying removals")

/**
 * The map's readiness, on the assumption that an up-to-date peer is available. If there is no such peer,
 * Availability.ts may keep the node ready although it is behind.
 */
export const readinessOf = (state: State): Readiness.Readiness => {
  const own = Readiness.worse(assess(state.replication), OfPeers.assess(state))
  return tableOf(state).showsRemovedItems ? Readiness.worse(own, applyingRemovals) : own
}

/** Whether the map's answers are up to date, as far as it can tell. */
export const isCurrent = (state: State): boolean => Readiness.isCurrent(readinessOf(state))
