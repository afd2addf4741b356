/**
 * Whether a node has caught up with its cluster. A node with a link has to after every connect, and after it has been without peers. Pull
 * does the work.
 */
import type { Link } from "../../runtime/Link.ts"
import * as Readiness from "../../runtime/Readiness.ts"
import type { CatchUp, State } from "../State.ts"

/** A catch-up that has not pulled from any peer yet. */
export const start = (isBehind: boolean): CatchUp => ({ pulled: [], failed: [], isBehind, wasIsolated: false })

/** The catch-up that a change of the link calls for; undefined if it calls for none. */
export const afterChange = (
  { pulls: { catchUp } }: State,
  previous: Link | undefined,
  link: Link
): CatchUp | undefined => {
  if (!link.isConnected || link.connects !== previous?.connects) {
    return start(previous === undefined || catchUp?.isBehind === true)
  }
  const hasPeersAgain = previous.isIsolated === true && link.isIsolated !== true
  return hasPeersAgain && catchUp === undefined ? { ...start(false), wasIsolated: true } : undefined
}

/** Whether a node has lost the peer that it needed. That may be paused or partitioned, so what the node has is not all there is. */
export const hasLostSource = ({ link, pulls: { catchUp } }: State): boolean =>
  catchUp !== undefined && catchUp.isBehind && catchUp.failed.length > 0 && link?.hasLostPeers === true

const lostSource = Readiness.catchingUp(
  "lost the peer that it was catching up with: start that again, or restart this node"
)
const lookingForPeers = Readiness.catchingUp("looking for peers")

/** Whether this node may lack something that its cluster has, and why. */
export const readiness = (state: State): Readiness.Readiness => {
  const { isFull, link, pulls } = state
  if (link?.isConnected === false) return Readiness.disconnected
  if (isFull) return Readiness.outOfMemory
  if (pulls.catchUp === undefined) return link?.isIsolated === true ? Readiness.isolated : Readiness.current
  if (pulls.catchUp.wasIsolated) return Readiness.isolated
  if (pulls.active !== undefined) return Readiness.catchingUp(`catching up with ${pulls.active.peer}`)
  return hasLostSource(state) ? lostSource : lookingForPeers
}
