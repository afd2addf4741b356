/**
 * Builds the recording of a run, from which the viewer draws, out of its report.
 */
import { isPassed } from "../../checker/Judgement.ts"
import { key } from "../../../node/protocol/Value.ts"
import * as Anomaly from "../../checker/Anomaly.ts"
import { isRequest } from "../../checker/Failures.ts"
import type { Finding } from "../../checker/Finding.ts"
import { lastReads } from "../../checker/propagation/LastReads.ts"
import { type Carriage, carriages } from "../../checker/propagation/Propagation.ts"
import { reason } from "../../checker/set/Forgotten.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import { betweenServers, type FaultPeriod, type Operation, type Transmission } from "../../history/History.ts"
import { endedAt } from "../../history/Transmissions.ts"
import { isTimedOut } from "../../history/OperationCause.ts"
import { allOperations, isPending } from "../../history/Pending.ts"
import type { Evidence } from "../evidence/Evidence.ts"
import { Fate, type FaultSpan, type Suspect, withDeliveries, type Message, type Recording } from "./Recording.ts"
import { shorten } from "../../../node/text/Untrusted.ts"
import * as Report from "../../checker/Report.ts"
import * as MessageType from "../../history/MessageType.ts"
import * as Traced from "../Traced.ts"
import * as Losses from "./Losses.ts"
import { micros } from "./Time.ts"

/** The maximum length of a failure reason, in characters. Nodes may send arbitrary text. */
const maxReasonChars = 200

/** A string table: interns texts, and numbers them in order of first use. */
const stringTable = (known: ReadonlyArray<string> = []) => {
  const texts = [...known]
  const indices = new Map(known.map((text, index) => [text, index]))
  const intern = (text: string): number => {
    const index = indices.getOrInsert(text, texts.length)
    if (index === texts.length) texts.push(text)
    return index
  }
  return { texts, intern }
}

const fateOf = ({ fate }: Transmission, isRefused: boolean): number => {
  switch (fate._tag) {
    case "Delivered":
      return isRefused ? Fate.Refused : Fate.Delivered
    case "Dropped":
      return { partition: Fate.Partition, loss: Fate.Loss, crash: Fate.Crash, nobody: Fate.Nobody }[fate.why]
    case "InFlight":
      return Fate.InFlight
  }
}

/** Converts a fault period for the recording, unless it had no impact. */
const spanOf = ({ fault, from, to }: FaultPeriod, indexOf: (name: string) => number): ReadonlyArray<FaultSpan> => {
  const { impact } = descriptorOf(fault)
  if (impact === undefined) return []
  const label = `${impact.subject} ${impact.condition}`
  return [{ from: micros(from), to: micros(to), label, nodes: impact.nodes.map(indexOf) }]
}

/** The operations in the evidence of a run's failures. Those of the first failure have their labels. */
const suspectsOf = (
  operations: ReadonlyArray<Operation>,
  failures: ReadonlyArray<Evidence>
): ReadonlyArray<Suspect> => {
  const labelled = failures[0]?.operations ?? []
  return [...new Set(failures.flatMap((one) => one.operations))].map((operation) => ({
    operation: operations.indexOf(operation),
    label: labelled.includes(operation) ? `#${labelled.indexOf(operation) + 1}` : ""
  }))
}

/** The index of the operation that the viewer selects at first. It prefers an update to the read that exposes it. */
const focusOperation = (operations: ReadonlyArray<Operation>, { operations: cited }: Evidence): number => {
  const operation = cited.findLast(({ isQuery }) => !isQuery) ?? cited[0]
  return operation === undefined ? -1 : operations.indexOf(operation)
}

/** The failures that the headline may name and the viewer may select. "Too little to check" does not count. */
export const failuresOf = ({ verdict: { findings = [] } }: Report.Report): ReadonlyArray<Finding> =>
  findings.filter(({ fails, kind }) => fails && kind !== "unknown")

/**
 * Builds the recording of a run. The viewer will at first select the first failure. `withValues` says whether it
 * records the values of a broadcast run instead of the operations. Default: true if they can be traced.
 */
export const record = (
  report: Report.Report,
  evidence: ReadonlyArray<Evidence> = [],
  { withValues = Traced.ifTraceable(report) !== undefined } = {}
): Recording => {
  const { history, verdict } = report
  const { lastRequestsAt, nodes, transmissions } = history
  const cited = new Set(evidence.flatMap((one) => one.operations))
  // Omit the operations in which a client crashes on purpose. They would be drawn like requests that failed, and so
  // would those that were open at an abort.
  const operations = allOperations(history).filter((one) => (isRequest(one) && !isPending(one)) || cited.has(one))
  const services = history.services.filter((name) => transmissions.some(({ dest }) => dest === name))
  const isReadable = withValues && Report.isBroadcast(report)
  const names = stringTable([...nodes, ...services])
  const types = stringTable()
  const keys = stringTable()
  const reasons = stringTable()

  const carriers = new Map<Transmission, Carriage>(
    (isReadable ? carriages(history) : []).map((one) => [one.transmission, one])
  )
  const isBetweenServers = betweenServers(history)
  const messages = transmissions
    .filter((one) => isBetweenServers(one) || carriers.has(one))
    .map((one): Message => {
      const { arrived, values = [] } = carriers.get(one) ?? {}
      return {
        id: one.id,
        from: names.intern(one.src),
        to: names.intern(one.dest),
        type: types.intern(MessageType.describe(one.type)),
        sent: micros(one.sent),
        ended: micros(one.fate._tag === "InFlight" ? Math.max(one.sent, lastRequestsAt) : endedAt(one)),
        fate: fateOf(one, arrived === Infinity),
        // The trace has left out status texts, such as "ok".
        carried: values.flatMap(({ id }) => (isReadable && report.courses.byKey.has(id) ? [keys.intern(id)] : []))
      }
    })

  const reads = isReadable ? lastReads(report.history) : []
  const reasonsForgotten = new Map((isReadable ? report.forgotten : []).map((one) => [key(one.value), reason(one)]))
  const losses = isReadable ? Losses.find(report, messages, keys.texts) : []
  const values = keys.texts.map((text, index) => {
    const why = reasonsForgotten.get(text)
    return {
      text,
      missing: reads.flatMap(({ isFinal, node, shown }) => (isFinal && !shown.has(text) ? [node] : [])),
      losses: losses[index] ?? [],
      ...(why === undefined ? {} : { forgotten: `nobody has it: ${why}` })
    }
  })

  const faults = history.faults.flatMap((period) => spanOf(period, names.intern)).toSorted((a, b) => a.from - b.from)
  const operationOf = (one: Operation) => ({
    type: types.intern(one.f),
    node: names.intern(one.node),
    from: micros(one.invoked),
    to: micros(one.completed),
    reason: one.reason === undefined ? -1 : reasons.intern(shorten(one.reason, maxReasonChars)),
    isTimedOut: isTimedOut(one),
    content: Anomaly.formatContent(one)
  })
  const recording = withDeliveries({
    names: names.texts,
    nodeCount: nodes.length,
    serviceCount: services.length,
    suspects: [],
    types: types.texts,
    reasons: reasons.texts,
    messages,
    values,
    faults,
    operations: [],
    isReadable,
    end: faults.reduce((latest, { to }) => Math.max(latest, to), 0)
  })
  // If the run passed, end the timeline before the quiet period, which would only take up space.
  const shown = isReadable && isPassed(verdict) ? operations.filter(({ final }) => !final) : operations
  const descriptions = history.descriptions?.map(({ at, node, text }) => ({
    node: names.intern(node),
    at: micros(at),
    text
  }))
  const [defect] = history.defects
  const ends = [
    descriptions?.at(-1)?.at ?? 0,
    micros(defect?.at ?? 0),
    ...recording.values.map(({ deliveries, sentAt }) => messages[deliveries.at(-1) ?? -1]?.ended ?? sentAt),
    ...shown.map(({ completed }) => micros(completed))
  ]
  const failures = evidence.filter(({ finding }) => finding.fails)
  const [first] = failures
  const value = failuresOf(report)[0]?.value
  const focusValue = value === undefined ? -1 : keys.texts.indexOf(key(value))
  const focus = isReadable || first === undefined ? focusValue : focusOperation(operations, first)
  return {
    ...recording,
    // The viewer shows operations only if it cannot trace values.
    ...(isReadable ? {} : { operations: operations.map(operationOf), suspects: suspectsOf(operations, failures) }),
    ...(verdict.convergence_checked === false && { isAbortedEarly: true }),
    ...(descriptions && { descriptions }),
    ...(defect && { defectAt: micros(defect.at) }),
    ...(focus === -1 ? {} : { focus }),
    ...(shown.some(({ final }) => final) ? { finalReadsAt: micros(lastRequestsAt) } : {}),
    end: ends.reduce((latest, at) => Math.max(latest, at), recording.end)
  }
}
