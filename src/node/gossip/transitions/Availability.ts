/**
 * Decides whether a node is ready. **A node leaves service for a reason of its own, or when another can do better. It never waits for a
 * particular peer.** Its own reasons are the first catch-up, no connection, and shutdown.
 *
 * A peer that is current is ready. So nodes that leave service for each other's sake cannot all be out of it.
 */
import * as Readiness from "../../runtime/transport/Readiness.ts"
import * as Admission from "../Admission.ts"
import type { State } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"
import * as Currency from "./Currency.ts"

/** The readiness that the replica would have if another node did better. A lost source counts for more than a lack of room. */
export const assess = (state: State): Readiness.Readiness => {
  if (state.isFull && !CatchUp.hasLostSource(state)) return Admission.outOfMemory(state)
  return state.catchUp === undefined ? Currency.assess(state) : Readiness.catchingUp(CatchUp.describe(state))
}

/** A peer does better if it is current, and this node's pulls get answers. Until discovery has ended, 1.5 s after a connect, one is assumed to. */
const hasBetterPeer = ({ link, pulls }: State): boolean =>
  link?.isDiscovered !== true || (link.currentPeers?.size !== 0 && (pulls.timeouts < 2 || link.hasBeenReady !== true))

/** The readiness of a node with this assessment. The map also passes those of its announcements and removals. */
export const decide = (state: State, assessed: Readiness.Readiness = assess(state)): Readiness.Readiness => {
  if (state.delivery.drain !== undefined) return Readiness.shuttingDown
  if (state.link?.isConnected === false) return Readiness.disconnected
  if (assessed.reason === undefined || Readiness.isReady(assessed)) return assessed
  // A full node has all that it can get, so its first catch-up is over.
  const isFirstCatchUp = state.link?.hasBeenReady !== true && assessed.state === "catching-up"
  return isFirstCatchUp || hasBetterPeer(state) ? assessed : Readiness.stale(assessed.reason)
}
