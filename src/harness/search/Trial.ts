/**
 * What a search keeps of a run. It is plain data, so that a worker thread can return it.
 */
import type * as Effect from "effect/Effect"
import * as Hash from "effect/Hash"
import * as Struct from "effect/Struct"
import { stuck } from "../checker/Failures.ts"
import { type Finding, patternFor } from "../checker/Finding.ts"
import { isInconclusive } from "../checker/Inconclusive.ts"
import type { Report } from "../checker/Report.ts"
import * as MessageLimit from "../drivers/MessageLimit.ts"
import type { Told } from "../drivers/Scenario.ts"
import { descriptorOf } from "../faults/Fault.ts"
import type { Failure as NodeFailure, History } from "../history/History.ts"
import { type Cause, defaultId, type MessageFate } from "../history/Inputs.ts"
import * as EvidenceText from "../report/EvidenceText.ts"
import * as Evidence from "../report/evidence/Evidence.ts"
import * as Terminal from "../report/Terminal.ts"
import * as Crashes from "./Crashes.ts"
import * as Script from "./Script.ts"
import * as Timing from "./Timing.ts"

/** A run that failed. */
export interface Failure {
  /** The kind of its first finding. */
  readonly kind: string
  /** If that is the failure of a process: how it failed. */
  readonly cause?: NodeFailure["cause"] | undefined
  /** The exception that ended a node, or the error that made it unavailable, with numbers, node names and values masked. */
  readonly exception: string | undefined
  /** How often the run has that kind of finding. */
  readonly count: number
  /** Whether the load of the machine might explain it, so that it must be checked again. Default: false. */
  readonly isDoubtful?: boolean
  /** That finding with its requests and likely causes, as lines. */
  readonly evidence: ReadonlyArray<string>
  readonly script: Script.Script
  /** When the workload began, in ms since the start of the run. */
  readonly begunAt: number
  /** False if the nodes could not be run at all. */
  readonly hasRun: boolean
  /** The ids of the requests that the finding and its evidence name. */
  readonly suspects: ReadonlyArray<Cause>
  /** The types of request that change nothing. */
  readonly queries: ReadonlyArray<string>
  /** When the last suspect completed, or the event of the finding happened, in ms since the start of the workload. */
  readonly provenAt: number | undefined
  /** What faults and fates did to single messages. */
  readonly fates: ReadonlyArray<MessageFate>
  readonly timing: Timing.Timing
  readonly messageCount: number
  /** A hash of all messages and their times. */
  readonly digest: number
}

/** The outcome of a run. */
export interface Outcome {
  readonly failure: Failure | undefined
  /** Whether it passed only because it could not be judged. */
  readonly isInconclusive: boolean
  readonly nodeCount: number
  readonly requestCount: number
  readonly succeededCount: number
  /** How long after the quiet period the final reads became right; undefined if they were right at once, or never. */
  readonly lateMs: number | undefined
  /** The kind of each fault that was injected. */
  readonly faults: ReadonlyArray<string>
}

/** Runs a script, and checks the history. */
export type Trial<E, R> = (script: Script.Script) => Effect.Effect<Outcome, E, R>

const fatesOf = ({ inputs, transmissions }: History): ReadonlyArray<MessageFate> => [
  ...(inputs?.fates ?? []),
  ...transmissions.flatMap(({ cause, dest, fate, nth = 1, src, type }) =>
    cause !== undefined && fate._tag === "Dropped" && fate.why === "partition"
      ? [{ fate: "lost" as const, cause, src, dest, type, nth }]
      : []
  )
]

const digestOf = ({ transmissions }: History): number =>
  transmissions.reduce((hash, { sent, text }) => Math.imul(hash, 31) ^ Hash.string(`${sent} ${text}`), 0)

/** The script of a failing run, without the phases at its end that the failure does not need. */
const scriptOf = (report: Report<Told>, { event, kind }: Finding): Script.Script => {
  const { lastRequestsAt, recovery } = report.history
  const script = Script.fromReport(report)
  const hasFailedInRecovery = kind === stuck || (event?.at ?? -Infinity) >= (recovery?.since ?? Infinity)
  if (hasFailedInRecovery) return script
  const checked = Struct.omit(script, ["liveness_timeout"])
  // The time for which the final reads stayed wrong becomes part of the quiet period, and they are made once.
  const waitedMs = recovery === undefined ? 0 : Math.round(lastRequestsAt - recovery.since)
  return waitedMs > 0
    ? { ...Struct.omit(checked, ["convergence_timeout"]), quiet: report.scenario.quiet + waitedMs }
    : checked
}

const failureOf = (report: Report<Told>, finding: Finding): Failure => {
  const { history } = report
  const { event } = finding
  const { begunAt = 0, requests = [] } = history.inputs ?? {}
  const evidence = Evidence.collect(history, [finding]).map((all) => ({ ...all, steps: [], omitted: 0 }))
  const named = evidence
    .flatMap(({ operations }) => operations)
    .filter(({ invoked }) => invoked < (history.recovery?.since ?? history.lastRequestsAt))
  const times = [...named.map(({ completed }) => completed), ...(event ? [event.at] : [])]
  const failed = history.failures?.find(({ at, node }) => at === event?.at && node === event.node)
  const stderr = failed?.cause === "exit" || failed?.cause === "signal" ? (history.logs?.[failed.node] ?? []) : []
  const exception = Crashes.findException(stderr)
  // Node.js ends every crash with its version.
  const shown = exception ?? stderr.findLast((line) => !/^(Node\.js v.*)?$/.test(line))
  const error = finding.kind === "unavailable: error" ? finding.text : exception
  return {
    kind: finding.kind,
    cause: failed?.cause,
    exception: error && patternFor(history.nodes)(error),
    evidence: [
      ...EvidenceText.format(evidence).slice(1),
      ...(shown === undefined ? [] : Terminal.entry("  stderr: ", shown))
    ],
    begunAt,
    script: scriptOf(report, finding),
    count: finding.count,
    queries: [...new Set(history.operations.flatMap(({ f, isQuery }) => (isQuery ? [f] : [])))],
    hasRun: (history.failures ?? []).every(({ hasRun }) => hasRun),
    suspects: named.flatMap(({ invoked, node }) => {
      const at = invoked - begunAt
      const sent = requests.filter((request) => request.at === at && request.node === node)
      return sent.length === 0 ? [defaultId(node, at)] : sent.map(({ id = defaultId(node, at) }) => id)
    }),
    provenAt: times.length === 0 ? undefined : Math.max(...times) - begunAt,
    fates: fatesOf(history),
    timing: Timing.fromHistory(history),
    messageCount: history.transmissions.length,
    digest: digestOf(history)
  }
}

/** Whether a smaller run could have this kind of finding although its nodes are correct, given the availability demanded. */
export const dependsOnSize = (kind: string, availability = 0): boolean =>
  isInconclusive(kind) || (kind.startsWith("unavailable") && availability < 1)

/** Whether a failure stands, whatever the load of the machine was. */
export const isConfirmed = ({ isDoubtful = false }: Failure): boolean => !isDoubtful

/** Whether two runs fail for the same reason. */
export const isSame = (a: Failure, b: Failure): boolean => a.kind === b.kind && a.exception === b.exception

/** The kind of finding for a run that exceeded `max_messages`. */
export const tooManyMessages = `node-failed: ${MessageLimit.exceeded}`

/** Summarizes a run. */
export const outcomeOf = (report: Report<Told>): Outcome => {
  const { history, verdict } = report
  const { findings = [] } = verdict
  const failing = findings.filter(({ fails }) => fails)
  // Correct nodes may retry for as long as a fault lasts, so only a healthy network shows that they never stop.
  const isCutShort = history.faults.length > 0 && failing[0]?.kind === tooManyMessages
  const finding = isCutShort ? undefined : (failing.find(({ kind }) => !dependsOnSize(kind)) ?? failing[0])
  return {
    failure: finding && failureOf(report, finding),
    isInconclusive:
      isCutShort ||
      (finding === undefined && findings.some(({ kind }) => isInconclusive(kind) && !kind.startsWith("never-"))),
    nodeCount: history.nodes.length,
    requestCount: history.operations.length,
    succeededCount: history.operations.filter(({ ending }) => ending === "ok").length,
    lateMs: history.recovery?.lateMs,
    faults: history.faults.map(({ fault }) => descriptorOf(fault).name)
  }
}
