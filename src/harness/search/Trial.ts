/**
 * What a search keeps of a run. It is plain data, so that a worker thread can return it.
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
import { betweenServers, type Failure as NodeFailure, type History } from "../history/History.ts"
import { type Cause, defaultId, type MessageFate } from "../history/Inputs.ts"
import * as EvidenceText from "../report/EvidenceText.ts"
import * as Evidence from "../report/evidence/Evidence.ts"
import { caveats, isWorthShowing } from "../report/ProblemText.ts"
import * as Terminal from "../report/Terminal.ts"
import { durationOf, truncate } from "./Edits.ts"
import * as Script from "./Script.ts"
import * as Timing from "./Timing.ts"

/** A run that failed. */
export interface Failure {
  /** The finding that it is blamed on. */
  readonly kind: string
  readonly category: Category | undefined
  /** If that is the failure of a process: how it failed. */
  readonly cause?: NodeFailure["cause"] | undefined
  /**
   * The exception that ended a node, or the error that made it unavailable, with numbers, node names and values masked.
   */
  readonly exception: string | undefined
  /**
   * Whether a node was ignored after it wrote to a name that nobody has. That explains most of what follows. Default:
   * false.
   */
  readonly hasSilence?: boolean
  /** How often the run has that kind of finding. */
  readonly count: number
  /** Whether correct nodes might have shown it too, for lack of time. Default: false. */
  readonly isDoubtful?: boolean
  /**
   * That finding with its likely causes and requests, and then the other findings and warnings that `test` shows, as
   * lines.
   */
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
  /** The types of scripted request by which a client leaves, and sends nothing. Default: none. */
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
 * Why a failure may be mere lateness: the final reads were right when they were repeated, or the run could not wait for
 * that. The final polls of kafka cannot be repeated, and the limit on messages may end a run while it waits.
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
  /** Set if the nodes may only have been late. Without a failure, replays have shown that they were. */
  readonly lateness: Lateness | undefined
  /** The kind of each fault that was injected. */
  readonly faults: ReadonlyArray<string>
  /**
   * For a run that passes: what `test` would warn of, as lines by kind of finding. A failure has that in its evidence.
   */
  readonly warnings?: ReadonlyMap<string, ReadonlyArray<string>>
  /** For a run that passes: the kinds in `faults` that had no effect. */
  readonly ineffectiveFaults?: ReadonlyArray<IneffectiveFaults.IneffectiveFault>
  /** The warning, if the machine was overloaded. */
  readonly overload?: string | undefined
}

/** Receives the function that judges a run in progress as far as it has got. */
export type Monitor = (getPartialOutcome: () => Outcome) => void

/** Runs a script, and checks the history. */
export type Trial<E, R> = (script: Script.Script, monitor?: Monitor) => Effect.Effect<Outcome, E, R>

/** In real time a failure may be a race, which not every replay repeats. */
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
  const { failures = [], inputs, lastRequestsAt, recovery } = report.history
  const whole = Script.fromReport(report)
  // A run that was stopped has a shorter script.
  const endMs = Math.ceil(lastRequestsAt - (inputs?.begunAt ?? 0))
  const script = endMs > 0 && endMs < durationOf(whole) ? truncate(whole, endMs) : whole
  const hasFailedInRecovery = [event, ...failures].some((one) => one && recovery && one.at >= recovery.since)
  if (category === "liveness" || hasFailedInRecovery) return script
  const checked = Struct.omit(script, ["liveness_timeout"])
  // The time for which the final reads stayed wrong becomes part of the quiet period, and they are made once.
  const waitedMs = recovery === undefined ? 0 : Math.round(lastRequestsAt - recovery.since)
  return waitedMs > 0
    ? { ...Struct.omit(checked, ["convergence_timeout"]), quiet: report.scenario.quiet + waitedMs }
    : checked
}

const failureOf = (report: Report<Told>, finding: Finding, others: ReadonlyArray<Finding>): Failure => {
  const { history, verdict } = report
  const { event } = finding
  const { begunAt = 0, requests = [] } = history.inputs ?? {}
  const script = scriptOf(report, finding)
  // Only a script that probes its nodes shows again that they are stuck.
  const repeated = others.filter(({ kind }) => kind !== stuck || script.liveness_timeout !== undefined)
  const all = Evidence.collect(history, [finding, ...repeated], 1)
  const [evidence, further] = [all.slice(0, 1), all.slice(1).filter((one) => isWorthShowing(verdict, one))]
  const named = evidence
    .flatMap(({ operations }) => operations)
    .filter(({ invoked }) => invoked < (history.recovery?.since ?? history.lastRequestsAt))
  const times = [...named.map(({ completed }) => completed), ...(event ? [event.at] : [])]
  const failed = history.failures?.find(({ at, node }) => at === event?.at && node === event.node)
  const exited = failed?.cause === "exit" || failed?.cause === "signal" ? failed.node : undefined
  // Crashes have the same exit code, so only this tells them apart. The report has a note of it.
  const exception = exited === undefined ? undefined : history.crashes?.[exited]
  const stderr = exited === undefined || exception !== undefined ? [] : (history.logs?.[exited] ?? [])
  // Node.js ends every crash with its version.
  const shown = stderr.findLast((line) => !/^(Node\.js v.*)?$/.test(line))
  const error = finding.category === "availability" && failed === undefined ? finding.text : exception
  return {
    kind: finding.kind,
    category: finding.category,
    cause: failed?.cause,
    exception: error && patternFor(history.nodes)(error),
    evidence: [
      ...EvidenceText.format(evidence, { isBrief: true }).slice(1),
      ...(shown === undefined ? [] : Terminal.entry("  stderr: ", shown)),
      ...EvidenceText.format(further, { isBrief: true }),
      ...caveats(report).flatMap((text) => ["", ...Terminal.paragraph(`warning: ${text}`)])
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

/** Whether a failure stands, however much time the nodes may have lacked. */
export const isConfirmed = ({ isDoubtful = false }: Failure): boolean => !isDoubtful

/** Puts the failure of a run in doubt, unless nothing can explain it. */
export const doubt = ({ failure, ...rest }: Outcome): Outcome => ({
  ...rest,
  failure: failure && { ...failure, isDoubtful: failure.category !== "safety" }
})

/** Whether two runs fail for the same reason. */
export const isSame = (a: Failure, b: Failure): boolean =>
  a.kind === b.kind && a.category === b.category && a.exception === b.exception && a.hasSilence === b.hasSilence

/** A process that fails leaves half a history, and otherwise the surest finding counts. */
const blame = (failing: ReadonlyArray<Finding>): Finding | undefined =>
  failing.find(({ category, event }) => category === "safety" || event !== undefined) ??
  failing.find(({ category }) => category !== "inconclusive") ??
  failing[0]

/** Inconclusive runs are counted in the tally instead. */
const warningsOf = (history: History, findings: ReadonlyArray<Finding>): ReadonlyMap<string, ReadonlyArray<string>> => {
  const warnings = findings.filter(({ category }) => category !== "inconclusive")
  const all = warnings.length === 0 ? [] : Evidence.collect(history, warnings, 1)
  return new Map(all.map((one) => [one.finding.kind, EvidenceText.format([one], { isBrief: true }).slice(1)]))
}

/**
 * Summarizes a run. If it has not ended, only findings of the `judged` categories count, and all but safety stay in
 * doubt.
 */
export const outcomeOf = (report: Report<Told>, judged?: ReadonlyArray<Category>): Outcome => {
  const { history, scenario, verdict } = report
  const { faults, nodes, operations, recovery } = history
  const { findings = [] } = verdict
  // Correct nodes may retry for as long as a fault lasts, so only a healthy network shows that they never stop.
  const isCutShort = faults.length > 0 && findings[0]?.category === "message-limit"
  const finalReads = operations.filter(({ invoked }) => invoked >= (recovery?.since ?? Infinity))
  const counted: ReadonlyArray<Category | undefined> | undefined = isCutShort
    ? ["safety", "liveness", ...(finalReads.length === 0 ? [] : (["convergence"] as const))]
    : judged
  const meaningful = findings.filter(({ category, fails }) => !fails || counted?.includes(category) !== false)
  const finding = blame(meaningful.filter(({ fails }) => fails))
  const supersededReads = finalReads.filter(({ final }) => !final)
  const afterMs = recovery?.lateMs
  // Only wrong reads are repeated, and a run that is stopped during the next round has no other trace of them.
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
