/**
 * What a node does when it is out of memory (`isFull`), after it has dropped items from its peers. "Room" is free
 * memory.
 *
 * Only removals free memory, so a set never recovers. A map may recover, but it takes a complete pull to find that out,
 * and nodes with equal digests would never start one. So a map that is out of memory pulls on a timer, and not because
 * of digests or offers, until a pull shows that it lacks nothing.
 */
import { adviceFor } from "../gossip/Admission.ts"
import type { Readiness } from "../runtime/cluster/Readiness.ts"
import type { Env } from "../runtime/parts/Component.ts"
import { type State, updatePulls } from "./State.ts"
import * as CatchUp from "./CatchUp.ts"

/** Whether the replica is a map that is out of memory, and so pulls only on that timer. */
export const isWaiting = ({ gossip: { isFull, store } }: State): boolean => isFull && store.removals !== undefined

/** When a map that is out of memory pulls again, in ms of `Env.now`. */
export const dueMs = (state: State): number => (isWaiting(state) ? state.pulls.pausedUntilMs : Infinity)

/**
 * Starts a catch-up if the node is out of memory. A single pull would not be enough, because the peer may be out
 * of memory too, and lack the same items.
 */
export const catchUpIfFull = (state: State): State =>
  state.gossip.isFull && state.link ? CatchUp.restart(state) : state

/** The pause after a pull, for each page (pull response) that it took. Handling a page takes a fraction of this. */
const pausePerPageMs = 100

/** Makes a node that is out of memory pause after an attempt to pull. The more pages it took, the longer the pause. */
export const pause = (state: State, pageCount: number, { now }: Env): State => {
  const pauseMs = Math.max(CatchUp.retryMs, pausePerPageMs * pageCount)
  return state.gossip.isFull ? updatePulls(state, { pausedUntilMs: now + pauseMs }) : state
}

/** The readiness of a node that has dropped its peers' values because it is out of memory. */
export const outOfMemory = (state: State): Readiness => ({
  state: "out-of-memory",
  reason: `no room for its peers' values: ${adviceFor(state.gossip)}`
})
