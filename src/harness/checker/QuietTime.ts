/**
 * The quiet time of a run: from 3 s after the workload's last update until the final requests. Nodes that have
 * converged should send almost no messages in that time.
 */
import type { History, Operation } from "../history/History.ts"

/** How soon after the last update a cluster should stop sending messages. */
const quietAfterMs = 3000

/** The workload's updates. Final requests can be updates too, as in `kafka` and `map`, but are left out. */
export const updatesOf = ({ operations }: History): ReadonlyArray<Operation> =>
  operations.filter(({ final, isQuery }) => !final && !isQuery)

/** The quiet time in ms since the start; undefined if the run ended too soon after its last update to have any. */
export const quietTimeOf = (history: History): { readonly from: number; readonly to: number } | undefined => {
  const { lastRequestsAt, recovery } = history
  const from = updatesOf(history).reduce((last, { invoked }) => Math.max(last, invoked), 0) + quietAfterMs
  // If the final reads were repeated, `lastRequestsAt` is the start of their last round.
  const to = recovery?.since ?? lastRequestsAt
  return from < to ? { from, to } : undefined
}
