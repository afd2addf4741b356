/**
 * The faults of nodes that bear on a finding: crashes, pauses and wrong clocks. Faults of the network show in the fates
 * of its messages instead.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { offsetAfter } from "../../faults/Clock.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { FaultPeriod, Operation } from "../../history/History.ts"
import { readAt } from "../../history/Transmissions.ts"
import type { Case } from "./Case.ts"
import { ms } from "./Messages.ts"

/** What a fault did to a node, phrased to follow its name; undefined if it did not end the node's process. */
export const describeCrash = ({ fault }: FaultPeriod): string | undefined => {
  if (fault._tag === "Crash") return "crashed"
  if (fault._tag === "Restore") return `crashed and got a backup ${ms(fault.age)} old`
  if (fault._tag === "Leave") return "shut down"
  if (fault._tag === "Join" || fault._tag === "ScaleDown") return "left for good"
  if (fault._tag === "Die") return "was killed for good"
  if (fault._tag !== "Amnesia") return undefined
  return fault.disks === true ? "was killed" : "crashed and lost all its state"
}

/** The crashes of a node that began between `since` and the end of the finding's operations, earliest first. */
export const crashesOf = ({ provenAt, run }: Case, node: NodeId, since: number): ReadonlyArray<FaultPeriod> =>
  run.history.faults
    .filter((period) => describeCrash(period) !== undefined && descriptorOf(period.fault).nodes.includes(node))
    .filter(({ from }) => since <= from && from <= provenAt)
    .toSorted((a, b) => a.from - b.from)

/** Shows the crashes, pauses and wrong clocks of the finding's nodes, from its first operation to its last. */
export const showFaults = ({ faults, operations, provenAt, run }: Case): void => {
  const since = Math.min(...operations.map(({ invoked }) => invoked))
  for (const period of run.history.faults) {
    const { fault, from, to } = period
    const isOfNodes = describeCrash(period) !== undefined || fault._tag === "Pause" || fault._tag === "Clock"
    if (!isOfNodes || to < since || from > provenAt) continue
    if (operations.some(({ node }) => descriptorOf(fault).nodes.includes(node))) faults.add(period)
  }
}

/** When an operation's node read the request, and what its clock showed then. */
const clockAt = (found: Case, operation: Operation) => {
  const [request] = found.clientMessagesOf(operation)
  const at = (request && readAt(request)) ?? operation.invoked
  const offsets = found.run.history.faults.flatMap(({ fault, from, to }) =>
    fault._tag === "Clock" && from <= at && at < to
      ? fault.errors.flatMap(([node, error]) => (node === operation.node ? [offsetAfter(error, at - from)] : []))
      : []
  )
  return { node: operation.node, at, shown: at + (offsets.at(-1) ?? 0) }
}

/** Notes that a node made one id twice when its clock, which had gone back, showed one millisecond twice. */
export const noteRepeatedTime = (found: Case): void => {
  const [first, second] = found.operations.map((operation) => clockAt(found, operation))
  if (first === undefined || second?.node !== first.node) return
  if (Math.abs(first.at - second.at) < 1 || Math.abs(first.shown - second.shown) >= 1) return
  found.notes.push(`the clock of ${first.node} went back, and showed the same millisecond at #1 and at #2`)
}
