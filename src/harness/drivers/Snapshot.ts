/**
 * A report on a run that is still in progress. `search` checks it before it stops a run early, so that it does not miss
 * a failure that has already happened.
 */
import * as Context from "effect/Context"
import { constVoid } from "effect/Function"
import type { Category } from "../checker/Finding.ts"
import * as Report from "../checker/Report.ts"
import type { History, Operation } from "../history/History.ts"
import type { Workload } from "../workload/Workload.ts"
import type { Told } from "./Scenario.ts"

/** The report on an unfinished run. */
export interface Snapshot {
  readonly report: Report.Report<Told>
  /**
   * The categories of finding that can already be judged. Before the final reads, for example, no value counts as lost.
   */
  readonly judged: ReadonlyArray<Category>
}

/**
 * A hook that is called when a run starts, with a function that takes a snapshot of that run. It is an Effect service,
 * so that the backends do not have to pass it down to the driver.
 */
export const Watcher = Context.Reference<(take: () => Snapshot) => void>("maelstrom-gossip/drivers/Watcher", {
  defaultValue: () => constVoid
})

/**
 * Takes a snapshot of a history, which has the open requests as `pending`. `hasFinalReads` says whether a round of
 * final requests has completed.
 */
export const take = <Op extends Operation>(
  { scenario, workload }: { readonly scenario: Told; readonly workload: Workload<Op> },
  history: History<Op>,
  now: number,
  hasFinalReads: boolean
): Snapshot => {
  const { operations, recovery } = history
  const succeeded = operations.filter(({ ending }) => ending === "ok")
  const soFar = { ...history, ...(recovery === undefined && { lastRequestsAt: now }) }
  const judged: Array<Category> = ["safety", "crash"]
  if (hasFinalReads) judged.push("convergence", "liveness")
  if (succeeded.length < scenario.availability * operations.length) judged.push("availability")
  return { report: Report.assess(scenario, workload, soFar), judged }
}
