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

/** The first crash of a node that began between `since` and the end of the finding's operations. */
export const firstCrash = ({ provenAt, run }: Case, node: NodeId, since: number): FaultPeriod | undefined =>
  run.history.faults
    .filter((period) => describeCrash(period) !== undefined && descriptorOf(period.fault).nodes.includes(node))
    .filter(({ from }) => since <= from && from <= provenAt)
    .toSorted((a, b) => a.from - b.from)[0]

/** Notes the first node that took part in an operation of the finding, and crashed before the last operation ended. */
export const noteCrash = (found: Case): void => {
  for (const operation of found.operations.toSorted((a, b) => a.invoked - b.invoked)) {
    for (const node of new Set([operation.node, ...found.messagesOf(operation).map(({ dest }) => dest)])) {
      const crash = firstCrash(found, node, operation.invoked)
      if (crash === undefined) continue
      const when = crash.from < operation.completed ? "during" : `${ms(crash.from - operation.completed)} after`
      found.faults.add(crash)
      found.notes.push(`${node} ${describeCrash(crash)} at ${ms(crash.from)}, ${when} ${found.cite(operation)}`)
      return
    }
  }
}

/** Notes the first pause that held up a request that did not succeed. */
export const notePause = (found: Case): void => {
  for (const operation of found.operations.filter(({ ending }) => ending !== "ok")) {
    const involved = new Set([operation.node, ...found.messagesOf(operation).map(({ dest }) => dest)])
    for (const period of found.run.history.faults) {
      const { fault, from, to } = period
      const node = fault._tag === "Pause" ? fault.nodes.find((one) => involved.has(one)) : undefined
      if (node === undefined || to <= operation.invoked || from >= operation.completed) continue
      found.faults.add(period)
      found.notes.push(`${node} was paused from ${ms(from)} to ${ms(to)}, during ${found.cite(operation)}`)
      return
    }
  }
}

/** The clock of an operation's node when it read the request. */
const clockAt = (found: Case, operation: Operation) => {
  const [request] = found.messagesOf(operation)
  const at = (request && readAt(request)) ?? operation.invoked
  const errors = found.run.history.faults.flatMap((period) => {
    const { fault, from, to } = period
    const [, error] =
      (fault._tag === "Clock" ? fault.errors.find(([node]) => node === operation.node) : undefined) ?? []
    return error !== undefined && from <= at && at < to ? [{ period, offset: offsetAfter(error, at - from) }] : []
  })
  return { operation, at, offset: 0, period: undefined, ...errors.at(-1) }
}

const formatOffset = (offset: number): string =>
  offset === 0 ? "right" : `${ms(Math.abs(offset))} ${offset > 0 ? "ahead" : "behind"}`

/** Notes that a node's clock went back between two operations, or else that it was wrong at one. */
export const noteClock = (found: Case): void => {
  const readings = found.operations.map((operation) => clockAt(found, operation)).toSorted((a, b) => a.at - b.at)
  const wrong = readings.find(({ period }) => period !== undefined)
  if (wrong?.period === undefined) return
  for (const [index, early] of readings.entries()) {
    const { node } = early.operation
    const late = readings.slice(index + 1).find((one) => one.operation.node === node && one.offset < early.offset)
    if (late === undefined) continue
    const [first, second] = [early, late].map(({ operation }) => found.cite(operation))
    const [earlyTime, lateTime] = [early.at + early.offset, late.at + late.offset]
    for (const { period } of [early, late]) if (period !== undefined) found.faults.add(period)
    found.notes.push(
      `the clock of ${node} went back: it was ${formatOffset(early.offset)} at ${first}, and ${formatOffset(late.offset)} at ${second}`,
      Math.abs(earlyTime - lateTime) < 1
        ? `so it showed the same millisecond at ${first} and at ${second}`
        : `so it showed ${ms(earlyTime)} at ${first}, and ${ms(lateTime)} at ${second}`
    )
    return
  }
  found.faults.add(wrong.period)
  found.notes.push(
    `the clock of ${wrong.operation.node} was ${formatOffset(wrong.offset)} at ${found.cite(wrong.operation)}`
  )
}
