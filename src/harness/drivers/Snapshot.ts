/**
 * The report of a run that has not ended. A search looks at it before it stops a run, so that it passes over no
 * failure.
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

/** A run so far. */
export interface Snapshot {
  readonly report: Report.Report<Told>
  /**
   * The categories of finding that mean something by now. Before the final reads, for example, no value counts as lost.
   */
  readonly judged: ReadonlyArray<Category>
}

/**
 * Is called as a run starts, with the function that takes its snapshots. It is a service, so that no backend need pass
 * it on.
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
  // A client has one request at a time. Final requests and probes change nothing that the checker sees.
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
