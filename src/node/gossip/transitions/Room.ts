/**
 * Waiting for room. Only removals make room, and nodes with equal digests do not pull. So a full map pulls only by a timer, until it
 * finds that it lacks nothing. A set never regains room.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import { type State, updatePulls } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"

/** Whether the node pulls only by that timer. */
export const isWaiting = ({ isFull, store }: State): boolean => isFull && store.removals !== undefined

/** When a full node looks for room, in ms of `Env.now`. */
export const dueMs = (state: State): number => (isWaiting(state) ? state.pulls.restUntilMs : Infinity)

/** A peer that is full too proves nothing, so looking for room is a catch-up. */
export const lookForRoom = (state: State): State => (state.isFull && state.link ? CatchUp.restart(state) : state)

/** Several times as long as a page takes to handle. */
const restPerPageMs = 100

/** A full node rests after each attempt. */
export const rest = (state: State, { now }: Env): State => {
  const restMs = Math.max(CatchUp.retryMs, restPerPageMs * (state.pulls.active?.transfer.pages ?? 0))
  return state.isFull ? updatePulls(state, { restUntilMs: now + restMs }) : state
}
