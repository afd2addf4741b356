/**
 * The summary that a search keeps of each run. It is plain data, so that a worker thread can return it.
 */
import type * as Effect from "effect/Effect"
import * as Hash from "effect/Hash"
import * as Struct from "effect/Struct"
import * as SeqKv from "../../node/kv/SeqKv.ts"
import { number } from "../../node/text/Words.ts"
import { isRequest, stuck } from "../checker/Failures.ts"
import { type Category, type Finding, patternFor, report as reportFindings } from "../checker/Finding.ts"
import * as IneffectiveFaults from "../checker/IneffectiveFaults.ts"
import type { Report } from "../checker/Report.ts"
import type { Told } from "../drivers/Scenario.ts"
import { descriptorOf } from "../faults/Fault.ts"
import * as Epilogue from "../history/Epilogue.ts"
import { betweenServers, type Failure as NodeFailure, type History } from "../history/History.ts"
import { type Cause, defaultId, type MessageFate } from "../history/Inputs.ts"
import * as ErrorSummary from "../report/ErrorSummary.ts"
import * as EvidenceText from "../report/EvidenceText.ts"
import * as Evidence from "../report/evidence/Evidence.ts"
import { isWorthShowing, logs, stormAndCaveats, stormWarning } from "../report/ProblemText.ts"
import * as Terminal from "../report/Terminal.ts"
import * as Traced from "../report/Traced.ts"
import { durationOf, truncate, withoutProbes } from "./Edits.ts"
import * as Script from "./Script.ts"
import * as Timing from "./Timing.ts"

/** A run that failed. */
export interface Failure {
  /** The kind of the run's main finding. */
  readonly kind: string
  readonly category: Category | undefined
  /** How a node's process failed, if that is the main finding. */
  readonly cause?: NodeFailure["cause"] | undefined
  /**
   * The exception that ended a node, or the error that made it unavailable, with numbers, node names and values masked.
   */
  readonly exception: string | undefined
  /**
   * Whether a node's output was ignored after it wrote to an unknown destination. That usually causes the other
   * findings. Default: false.
   */
  readonly hasSilence?: boolean
  /** How often the run has that kind of finding. */
  readonly count: number
  /** Whether the failure is unconfirmed: correct nodes might fail in this way if they lacked time. Default: false. */
  readonly isDoubtful?: boolean
  /** The lines to print: the main finding with its causes and requests, other findings, errors, logs and warnings. */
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
  /** The types of scripted request that send nothing, but make the client crash on purpose. Default: none. */
  readonly leavingTypes?: ReadonlyArray<string>
  readonly usesSeqKv: boolean
  /** Whether any node wrote to another, or to a service. */
  readonly hasServerMessages: boolean
  /** When the last suspect completed, or the event of the finding happened, in ms since the start of the workload. */
  readonly provenAt: number | undefined
  /** What faults and fates did to single messages. */
  readonly fates: ReadonlyArray<MessageFate>
  readonly timing: Timing.Timing
  readonly messageCount: number
  /** A hash of all messages and their times. */
  readonly digest: number
}

/**
 * Why the nodes of a failed run may only have been slow:
 *
 * - `CaughtUp`: the final reads were right when they were repeated.
 * - `NotAwaited`: the run could not wait for the nodes to catch up. The final polls of kafka cannot be repeated, and
 *   the limit on messages may end a run while it waits.
 */
export type Lateness = { readonly _tag: "CaughtUp"; readonly afterMs: number } | { readonly _tag: "NotAwaited" }

/** The outcome of a run. */
export interface Outcome {
  readonly failure: Failure | undefined
  /** Whether it passed only because it could not be judged in full. */
  readonly isInconclusive: boolean
  readonly nodeCount: number
  readonly requestCount: number
  readonly succeededCount: number
  /**
   * Set if the nodes may only have been slow. If `failure` is undefined, replays have shown that they were only slow.
   */
  readonly lateness: Lateness | undefined
  /** The kind of each fault that was injected. */
  readonly faults: ReadonlyArray<string>
  /**
   * For a run that passes: the lines of each warning, by kind of finding. A failure has its warnings in its evidence.
   */
  readonly warnings?: ReadonlyMap<string, ReadonlyArray<string>>
  /** For a run that passes: the kinds in `faults` that had no effect. */
  readonly ineffectiveFaults?: ReadonlyArray<IneffectiveFaults.IneffectiveFault>
  /** The warning, if the machine was overloaded. */
  readonly overload?: string | undefined
}

/** A run calls its monitor with a function that judges the run so far. The search uses that when it stops the run. */
export type Monitor = (getPartialOutcome: () => Outcome) => void

/** Runs a script, and checks the history. */
export type Trial<E, R> = (script: Script.Script, monitor?: Monitor) => Effect.Effect<Outcome, E, R>

/** How often a failed run is replayed in real time. The failure may be a race, which not every replay repeats. */
export const realTimeReplays = 3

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
const scriptOf = (report: Report<Told>, { category, event }: Finding): Script.Script => {
  const { failures = [], inputs, lastRequestsAt, recovery } = Epilogue.include(report.history)
  const whole = Script.fromReport(report)
  // A run that was stopped has a shorter script.
  const endMs = Math.ceil(lastRequestsAt - (inputs?.begunAt ?? 0))
  const script = endMs > 0 && endMs < durationOf(whole) ? truncate(whole, endMs) : whole
  const hasFailedInRecovery = [event, ...failures].some((one) => one && recovery && one.at >= recovery.since)
  if (category === "liveness" || hasFailedInRecovery) return script
  const checked = withoutProbes(script)
  // Instead of repeating the final reads, the script waits for the same time in its quiet period, and reads once.
  const waitedMs = recovery === undefined ? 0 : Math.round(lastRequestsAt - recovery.since)
  return waitedMs > 0
    ? { ...Struct.omit(checked, ["convergence_timeout"]), quiet: report.scenario.quiet + waitedMs }
    : checked
}

const failureOf = (report: Report<Told>, finding: Finding, others: ReadonlyArray<Finding>): Failure => {
  const { verdict } = report
  const history = Epilogue.include(report.history)
  const { event } = finding
  const { begunAt = 0, requests = [] } = history.inputs ?? {}
  const script = scriptOf(report, finding)
  // Omit the finding `stuck` if the script has no liveness probes, because a replay would not show that finding.
  const repeated = others.filter(({ kind }) => kind !== stuck || script.probes !== false)
  const all = Evidence.collect(report.history, [finding, ...repeated], 1, () => Traced.hasCarriers(report))
  const evidence = all.slice(0, 1)
  const further = all.slice(1).filter((one) => isWorthShowing(verdict, one))
  const named = evidence
    .flatMap(({ operations }) => operations)
    .filter(({ invoked }) => invoked < (history.recovery?.since ?? history.lastRequestsAt))
  const times = [...named.map(({ completed }) => completed), ...(event ? [event.at] : [])]
  const failed = history.failures?.find(({ at, node }) => at === event?.at && node === event.node)
  const exited = failed?.cause === "exit" || failed?.cause === "signal" ? failed.node : undefined
  // Different crashes have the same exit code, so only the logged exception tells them apart.
  const exception = exited === undefined ? undefined : history.crashes?.[exited]
  const error = finding.category === "availability" && failed === undefined ? finding.text : exception
  return {
    kind: finding.kind,
    category: finding.category,
    cause: failed?.cause,
    exception: error && patternFor(history.nodes)(error),
    evidence: [
      ...EvidenceText.format(evidence, { isBrief: true }).slice(1),
      ...evidence.flatMap(({ defect }) => (defect === undefined ? [] : EvidenceText.formatDetails(defect))),
      ...EvidenceText.format(further, { isBrief: true }),
      ...ErrorSummary.summarize(history).flatMap((text) => ["", ...Terminal.paragraph(`errors: ${text}`)]),
      // Without `showsTimeouts`, because programs read these lines in the field `evidence` of `search --json`.
      ...logs(report),
      // A run has either the warning of a storm, or a storm that it failed with.
      ...[...stormWarning(report), ...stormAndCaveats(report)].flatMap((text) => [
        "",
        ...Terminal.paragraph(`warning: ${text}`)
      ])
    ],
    hasSilence: (history.silences ?? []).length > 0,
    begunAt,
    script,
    count: finding.count,
    queries: [...new Set(history.operations.flatMap(({ f, isQuery }) => (isQuery ? [f] : [])))],
    leavingTypes: [...new Set(history.operations.flatMap((one) => (isRequest(one) ? [] : [one.f])))],
    usesSeqKv: history.transmissions.some(({ dest }) => dest === SeqKv.service.name),
    hasServerMessages: history.transmissions.some(betweenServers(history)),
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

/** Whether a smaller run could fail in this way although its nodes are correct. */
export const dependsOnSize = ({ category, script: { availability = 0 } }: Failure): boolean =>
  category === "inconclusive" || (category === "availability" && availability > 0 && availability < 1)

/** Whether a failure is confirmed: a lack of time cannot explain it. */
export const isConfirmed = ({ isDoubtful = false }: Failure): boolean => !isDoubtful

/** Marks the failure of a run as unconfirmed, unless it is a safety violation, which no delay can explain. */
export const doubt = ({ failure, ...rest }: Outcome): Outcome => ({
  ...rest,
  failure: failure && { ...failure, isDoubtful: failure.category !== "safety" }
})

/** Whether two runs fail for the same reason. */
export const isSame = (a: Failure, b: Failure): boolean =>
  a.kind === b.kind && a.category === b.category && a.exception === b.exception && a.hasSilence === b.hasSilence

/**
 * Chooses the main finding. It prefers a safety violation or an event at a node, such as a crash: a crash cuts the
 * history short, which causes other findings. An inconclusive finding is the last choice.
 */
const blame = (failing: ReadonlyArray<Finding>): Finding | undefined =>
  failing.find(({ category, event }) => category === "safety" || event !== undefined) ??
  failing.find(({ category }) => category !== "inconclusive") ??
  failing[0]

/** The warnings of a passing run, by kind. Inconclusive findings are left out, because the tally counts such runs. */
const warningsOf = (history: History, findings: ReadonlyArray<Finding>): ReadonlyMap<string, ReadonlyArray<string>> => {
  const warnings = findings.filter(({ category }) => category !== "inconclusive")
  const all = warnings.length === 0 ? [] : Evidence.collect(history, warnings, 1)
  return new Map(all.map((one) => [one.finding.kind, EvidenceText.format([one], { isBrief: true }).slice(1)]))
}

/**
 * Summarizes a run. For a run that has not ended, `judged` lists the categories of finding that can already fail it.
 * Such a failure is unconfirmed, unless it is a safety violation.
 */
export const outcomeOf = (report: Report<Told>, judged?: ReadonlyArray<Category>): Outcome => {
  const { history, scenario, verdict } = report
  const { faults, nodes, operations, recovery } = history
  const { findings = [] } = verdict
  // Correct nodes may retry for as long as a fault lasts. So exceeding the limit on messages is a failure only in a run
  // without faults. A message storm consists of no retries, so it is always a failure.
  const isCutShort = faults.length > 0 && history.storm === undefined && findings[0]?.category === "message-limit"
  const finalReads = operations.filter(({ invoked }) => invoked >= (recovery?.since ?? Infinity))
  const counted: ReadonlyArray<Category | undefined> | undefined = isCutShort
    ? ["safety", "liveness", ...(finalReads.length === 0 ? [] : (["convergence"] as const))]
    : judged
  const meaningful = findings.filter(({ category, fails }) => !fails || counted?.includes(category) !== false)
  const finding = blame(meaningful.filter(({ fails }) => fails))
  const supersededReads = finalReads.filter(({ final }) => !final)
  const afterMs = recovery?.lateMs
  // Final reads are repeated only if they were wrong. If the run was stopped during the next round, the superseded
  // reads are the only sign of that.
  const wasWrong = afterMs !== undefined || (counted !== undefined && supersededReads.length > 0)
  const sequel = afterMs === undefined ? "the run was stopped" : `were right ${number(afterMs)} ms later`
  const [late] = reportFindings("late", wasWrong && finding === undefined ? [sequel] : [], () => ({
    category: "convergence",
    text: `the final reads were wrong, and ${sequel} when they were repeated`,
    operations: supersededReads.slice(0, nodes.length)
  }))
  const isNotAwaited =
    scenario.convergence_timeout !== undefined &&
    (finding?.category === "convergence" || finding?.category === "liveness") &&
    (isCutShort || (finding.category === "convergence" && supersededReads.length === 0))
  const lateness: Lateness = afterMs === undefined ? { _tag: "NotAwaited" } : { _tag: "CaughtUp", afterMs }
  const blamed = finding ?? late
  const injected = faults.map(({ fault }) => descriptorOf(fault).name)
  const outcome: Outcome = {
    failure: blamed && failureOf(report, blamed, meaningful),
    isInconclusive:
      blamed === undefined && (isCutShort || findings.some(({ category }) => category === "inconclusive")),
    nodeCount: nodes.length,
    requestCount: operations.filter(isRequest).length,
    succeededCount: operations.filter(({ ending }) => ending === "ok").length,
    lateness: late === undefined ? (isNotAwaited ? { _tag: "NotAwaited" } : undefined) : lateness,
    faults: injected,
    overload: history.overload,
    ...(blamed === undefined && {
      warnings: warningsOf(history, meaningful),
      // The verdict covers only the nemesis, and a search also injects faults at given times.
      ineffectiveFaults: IneffectiveFaults.find(history, { ...scenario, nemesis: injected })
    })
  }
  return outcome.lateness || counted ? doubt(outcome) : outcome
}
