/**
 * Formats what a checker found for the terminal: its problems, and the evidence for the first of them.
 */
import * as Arr from "effect/Array"
import { firstLines, number, plural, shortList } from "../../node/text/Words.ts"
import * as Problems from "../checker/Problems.ts"
import type { Report } from "../checker/Report.ts"
import * as StormWarning from "../checker/storm/StormWarning.ts"
import type { Finding, Judgement } from "../checker/Verdict.ts"
import type { History } from "../history/History.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import * as Evidence from "./evidence/Evidence.ts"
import { logTail, shortenSentence } from "./PlainText.ts"
import * as Terminal from "./Terminal.ts"

const maxProblems = 25

/** How many failures get evidence, unless there are more kinds than that. */
const maxEvidence = 3

/**
 * The sentences that a report need not list, because it shows their findings elsewhere: as evidence, or as `isShown`
 * says. A finding's own text counts too, because a sentence of a user's checker becomes the text of its finding. Its
 * evidence does not show its summary.
 */
const sentencesShown = (
  verdict: Judgement,
  evidence: ReadonlyArray<Evidence.Evidence>,
  isShown: (finding: Finding) => boolean
): ReadonlySet<string> => {
  const hasEvidence = ({ kind, text }: Finding) =>
    evidence.some(({ finding }) => finding.kind === kind && finding.text === shortenSentence(text))
  const findings = (verdict.findings ?? []).filter((finding) => isShown(finding) || hasEvidence(finding))
  const summaries = findings.filter(isShown).flatMap(({ summary }) => summary ?? [])
  return new Set([...summaries, ...findings.flatMap((finding) => [finding.text, Problems.format(verdict, finding)])])
}

/** The problems that a report lists, each once. The reason for the verdict "unknown" follows the verdict instead. */
export const select = (
  verdict: Judgement,
  evidence: ReadonlyArray<Evidence.Evidence>,
  isShown: (finding: Finding) => boolean
): ReadonlyArray<string> => {
  const shown = sentencesShown(verdict, evidence, isShown)
  return [...new Set(verdict.problems)].filter((problem) => problem !== verdict.unknown_reason && !shown.has(problem))
}

/** Formats the first problems, and a count of the rest. A user's checker may report one for every request. */
export const format = (problems: ReadonlyArray<string>): ReadonlyArray<string> =>
  firstLines(problems, maxProblems, (problem) => Terminal.entry("", shortenSentence(problem)))

/** What a report says of the convergence of a run that was aborted early. */
export const notChecked = "not checked: the run was aborted before its final reads completed"

/** The line that says that convergence was not checked; none for a run that has completed its final reads. */
export const formatNotChecked = ({ convergence_checked }: Judgement): ReadonlyArray<string> =>
  convergence_checked === false ? Terminal.entry("convergence   ", notChecked) : []

/** The warning of a message storm that the run has survived, if it has one. */
export const stormWarning = ({ verdict }: Report): ReadonlyArray<string> =>
  Arr.fromNullishOr(StormWarning.textIn(verdict.findings)).map(shortenSentence)

/**
 * The warnings about the run itself, not about its nodes: faults without an effect, and an overloaded machine. Values
 * that circle may be what overloads the machine, so beside the warning of a storm the machine is not blamed.
 */
export const caveats = ({ history, verdict }: Report): ReadonlyArray<string> => [
  ...(verdict.ineffective_faults ?? []).map(({ text }) => text),
  ...(history.overload === undefined || StormWarning.textIn(verdict.findings) !== undefined ? [] : [history.overload])
]

/** The {@link caveats}, after a message storm that no finding names. For reports that do not begin with the storm. */
export const stormAndCaveats = (report: Report): ReadonlyArray<string> => {
  const { storm } = report.history
  const isUnnamed = storm !== undefined && report.verdict.findings?.some(({ text }) => text.includes(storm)) !== true
  return [...(isUnnamed ? [`message storm: ${storm}`] : []), ...caveats(report)]
}

/**
 * Says how many requests to a node timed out, and of which types: "3 requests to n1 timed out: 2 add and 1 read". That
 * may be the only reason why a report shows the node's log. Undefined if no request timed out there.
 */
export const describeTimeouts = ({ operations }: History, node: string): string | undefined => {
  const timedOut = operations.filter((operation) => operation.node === node && isTimedOut(operation))
  if (timedOut.length === 0) return undefined
  const types = Object.entries(Arr.groupBy(timedOut, ({ f }) => f)).map(([f, { length }]) => `${number(length)} ${f}`)
  return `${plural(timedOut.length, "request", "requests")} to ${node} timed out: ${shortList(types)}`
}

const maxLogs = 2

interface LogOptions {
  /** The text after the count of the logs that are left out. Default: none. */
  readonly hint?: string
  /** Whether each log comes after a line on its node's timeouts. Default: false. */
  readonly showsTimeouts?: boolean
}

/**
 * Formats the log tails of the nodes that failed or did not reply. The node that failed first comes first, because it
 * may have caused the other failures.
 */
export const logs = (
  { history, verdict }: Report,
  { hint = "", showsTimeouts = false }: LogOptions = {}
): ReadonlyArray<string> => {
  const { failures = [], nodes } = history
  const tails = new Map(Object.entries(verdict.logs ?? {}))
  const all = [...new Set([...failures.map(({ node }) => node), ...nodes])]
    .map((node) => [node, tails.get(node) ?? []] as const)
    .filter(([, lines]) => lines.length > 0)
  const hidden = all.length - maxLogs
  return [
    ...all
      .slice(0, maxLogs)
      .flatMap(([node, lines]) => [
        "",
        ...(showsTimeouts ? Arr.fromNullishOr(describeTimeouts(history, node)) : []),
        `the last lines of ${node} on standard error:`,
        ...logTail(lines).map((line) => `  ${line}`)
      ]),
    ...(hidden > 0 ? [`and of ${plural(hidden, "other node", "other nodes")}${hint}`] : [])
  ].map(Terminal.line)
}

/** The clause that follows the verdict "unknown" with its reason. Empty if the evidence has given that reason. */
export const whyUnknown = (verdict: Judgement, evidence: ReadonlyArray<Evidence.Evidence>): string => {
  const { unknown_reason: reason } = verdict
  return reason === undefined || sentencesShown(verdict, evidence, () => false).has(reason)
    ? ""
    : `: ${shortenSentence(reason)}`
}

/** Whether evidence adds anything to the sentence of its finding, which the list of problems already shows. */
export const isWorthShowing = (judgement: Judgement, { finding, notes, requests, steps }: Evidence.Evidence): boolean =>
  Problems.isAnomaly(judgement, finding) || notes.length + requests.length + steps.length > 0

/** The evidence that a text report shows: that for the first findings. */
export const selectEvidence = (
  history: History,
  judgement: Judgement,
  isTraced?: () => boolean
): ReadonlyArray<Evidence.Evidence> =>
  Evidence.collect(history, judgement.findings ?? [], maxEvidence, isTraced).filter((one) =>
    isWorthShowing(judgement, one)
  )
