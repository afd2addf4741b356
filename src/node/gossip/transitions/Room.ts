/**
 * Waiting for room. Only removals make room, and nodes with equal digests do not pull. So a full replica with removals ignores offers, and
 * pulls by a timer until it finds that it lacks nothing.
 */
import type { Env } from "../../runtime/parts/Component.ts"
import { type State, update, updatePulls } from "../State.ts"
import * as CatchUp from "./CatchUp.ts"

/** Whether the node pulls only by that timer. */
export const isWaiting = ({ isFull, store }: State): boolean => isFull && store.removals !== undefined

/** When a full node looks for room, in ms of `Env.now`. */
export const dueMs = (state: State): number => (isWaiting(state) ? state.pulls.restUntilMs : Infinity)

/** A peer that is full too proves nothing, so looking for room is a catch-up. */
export const beginSearch = (state: State): State => (state.isFull && state.link ? CatchUp.restart(state) : state)

/** A pull has dropped nothing. */
export const endSearch = (state: State): State => update(state, { isFull: false })

/** A pull ends. A full node then rests for 2 s, or for several times as long as the pages took to handle. */
export const rest = (state: State, { now }: Env): State => {
  const restMs = Math.max(2000, 100 * (state.pulls.active?.transfer.pages ?? 0))
  return state.isFull ? updatePulls(state, { restUntilMs: now + restMs }) : state
}
