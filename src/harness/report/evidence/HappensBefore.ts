/**
 * Finds the operations that cannot have influenced a read, by Lamport's happens-before relation.
 *
 * The harness cannot tell what a message means, so any message may carry all that its sender knows. But a node learns
 * nothing without a message, and `amnesia` erases what it has learned.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import {
  betweenServers,
  type FaultPeriod,
  type History,
  type Operation,
  type Transmission
} from "../../history/History.ts"
import { readAt } from "../../history/Transmissions.ts"

/** An operation from which no chain of delivered messages leads to the read. */
export interface Unreachable {
  readonly operation: Operation
  /** The later amnesia of the operation's node, if a chain leads from that node's restart to the read. */
  readonly amnesia: FaultPeriod | undefined
}

/** The `operations` that cannot have influenced `read`, in their order. It sweeps the run backwards from `read`. */
export const findUnreachable = (
  history: History,
  operations: ReadonlyArray<Operation>,
  read: Operation
): ReadonlyArray<Unreachable> => {
  /** The servers whose state, at the time of the sweep, can reach the read. */
  const sources = new Set([read.node])
  /** The messages that such a server has read. */
  const carriers = new Set<Transmission>()
  const amnesias = new Map<NodeId, FaultPeriod>()
  const unreachable = new Map<Operation, Unreachable>()
  const reachable = new Set<Operation>()

  const visit = (operation: Operation) => {
    if (sources.has(operation.node)) reachable.add(operation)
    else unreachable.getOrInsert(operation, { operation, amnesia: amnesias.get(operation.node) })
  }
  const wipe = (period: FaultPeriod) => {
    if (period.fault._tag !== "Amnesia" || period.fault.disks === true) return
    for (const node of period.fault.nodes) if (sources.delete(node)) amnesias.set(node, period)
  }
  // The sort is stable, so the events of one instant get the order that lets the most information through.
  const events = [
    // A request may wait for a restart, so the process that acknowledges it need not be the one that it was sent to.
    ...operations.flatMap((one) => [one.invoked, one.completed].map((at) => ({ at, run: () => visit(one) }))),
    ...history.transmissions.filter(betweenServers(history)).flatMap((one) => [
      { at: one.sent, run: () => carriers.has(one) && sources.add(one.by ?? one.src) },
      { at: readAt(one) ?? Infinity, run: () => sources.has(one.dest) && carriers.add(one) }
    ]),
    ...history.faults.map((period) => ({ at: period.from, run: () => wipe(period) }))
  ].filter(({ at }) => at <= read.completed)
  for (const { run } of events.toSorted((a, b) => a.at - b.at).toReversed()) run()
  return operations.flatMap((one) => (reachable.has(one) ? [] : (unreachable.get(one) ?? [])))
}
