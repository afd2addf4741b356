/**
 * Decides whether a node is ready. **A node leaves service for a reason of its own, or when another can do better. It never waits for a
 * particular peer.** Its own reasons are the first catch-up, no connection, and shutdown. Only the first catch-up may wait for data that
 * another node has: one that replays its journal in a cold start, or the lost source of a node that has never had the data.
 *
 * A peer that is current is ready. So nodes that leave service for each other's sake cannot all be out of it.
 */
import * as Readiness from "../../runtime/transport/Readiness.ts"
import * as Admission from "../Admission.ts"
import type { State } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Currency from "./Currency.ts"

/** The readiness that the replica would have if another node did better. */
export const assess = (state: State): Readiness.Readiness => {
  if (state.isFull) return Admission.outOfMemory(state)
  return state.catchUp === undefined ? Currency.assess(state) : Readiness.catchingUp(CatchUp.describe(state))
}

/** A lack of room ends the first catch-up of a node that has started with data. One that has started empty would deny keys that exist. */
const isFirstCatchUp = ({ catchUp, link }: State, assessed: Readiness.Readiness): boolean =>
  link?.hasBeenReady !== true && (assessed.state === "catching-up" || catchUp?.startedEmpty === true)

/** After so many timeouts in a row, the peers that say that they are current are taken to hang. */
const maxPullTimeouts = 2

/** A peer does better if it is current and answers pulls. Until discovery has ended, one is assumed to. */
const hasBetterPeer = ({ link, pulls }: State): boolean =>
  link?.isDiscovered !== true || (link.currentPeers?.size !== 0 && pulls.timeouts < maxPullTimeouts)

/** The readiness of a node with this assessment. The map also passes those of its announcements and removals. */
export const decide = (state: State, assessed: Readiness.Readiness = assess(state)): Readiness.Readiness => {
  if (state.delivery.drain !== undefined) return Readiness.shuttingDown
  if (state.link?.isConnected === false) return Readiness.disconnected
  if (assessed.reason === undefined || Readiness.isReady(assessed)) return assessed
  return isFirstCatchUp(state, assessed) || hasBetterPeer(state) ? assessed : Readiness.stale(assessed.reason)
}
