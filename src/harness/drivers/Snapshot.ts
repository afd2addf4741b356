/**
 * A report on a run that is still in progress. `search` checks it before it stops a run early, so that it does not miss
 * a failure that has already happened.
 */
import * as Context from "effect/Context"
import { constVoid } from "effect/Function"
import * as Result from "effect/Result"
import type { Category } from "../checker/Finding.ts"
import * as Report from "../checker/Report.ts"
import type { History, Operation } from "../history/History.ts"
import { bodyOf } from "../history/Transmissions.ts"
import type { Workload } from "../workload/Workload.ts"
import * as Requests from "./Requests.ts"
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
 * Adds the requests that are in flight, as if they timed out now. Without them, a read could show a value that nobody
 * wrote.
 */
export const withPending = <Op extends Operation>(
  workload: Workload<Op>,
  history: History<Op>,
  now: number
): History<Op> => {
  const { operations, recovery, transmissions } = history
  const servers = new Set([...history.nodes, ...history.services])
  const lastInvoked = new Map(operations.map(({ client, invoked }) => [client, invoked]))
  // A client has one request at a time, so only its latest request can be in flight. Final requests and probes are
  // skipped, because they change nothing that the checker sees.
  const latest = new Map(
    transmissions
      .filter(({ sent, src }) => !servers.has(src) && sent < (recovery?.since ?? Infinity))
      .map((message) => [message.src, message])
  )
  const pending = [...latest.values()].flatMap((message) => {
    const { dest: node, sent: invoked, src: client, type } = message
    if (invoked <= (lastInvoked.get(client) ?? -Infinity)) return []
    const request = Result.getOrUndefined(Requests.decode(workload, { ...bodyOf(message), type }))
    const asked = request && workload.ask?.(request)
    return asked?.conclude({ client, node, final: false, invoked, completed: now }, undefined) ?? []
  })
  return { ...history, operations: [...operations, ...pending].toSorted((a, b) => a.invoked - b.invoked) }
}

/** Takes a snapshot. `hasFinalReads` says whether a round of final requests has completed. */
export const take = <Op extends Operation>(
  { scenario, workload }: { readonly scenario: Told; readonly workload: Workload<Op> },
  history: History<Op>,
  now: number,
  hasFinalReads: boolean
): Snapshot => {
  const { operations, recovery } = history
  const succeeded = operations.filter(({ ending }) => ending === "ok")
  const soFar = { ...withPending(workload, history, now), ...(recovery === undefined && { lastRequestsAt: now }) }
  const judged: Array<Category> = ["safety", "crash"]
  if (hasFinalReads) judged.push("convergence", "liveness")
  if (succeeded.length < scenario.availability * operations.length) judged.push("availability")
  return { report: Report.assess(scenario, workload, soFar), judged }
}
