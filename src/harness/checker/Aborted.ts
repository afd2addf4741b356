/**
 * Checks a run that may have been aborted. A workload's checker takes every history for that of a whole run, so it
 * would call a value lost that was still on its way at the abort. This module removes such claims from the checker's
 * result. The verdict, the reports and `judge` all start from the result that it returns, so they agree.
 */
import * as Arr from "effect/Array"
import * as Schema from "effect/Schema"
import type { History, Operation } from "../history/History.ts"
import * as Pending from "../history/Pending.ts"
import * as Anomaly from "./Anomaly.ts"
import { isAbortedEarly, noFinalRead } from "./Failures.ts"
import type { Finding } from "./Finding.ts"
import type { Checker, Judgement } from "./Judgement.ts"
import * as Problems from "./Problems.ts"
import type { SetJudgement } from "./set/SetFull.ts"

/** The findings that only say that the run ended too soon to have the requests that the checker needs. */
const insufficientDataKinds: ReadonlySet<string> = new Set([noFinalRead, "empty-transaction-graph"])

/**
 * The map's findings on convergence, which have no category. Its final reads are repeated until the nodes agree, so an
 * abort may have come between two of them. A `not-current` is dropped even if its node had missed the deadline.
 */
const unconvergedMapKinds: ReadonlySet<string> = new Set(["divergent-key", "hidden-version", "not-current"])

/**
 * Whether the rest of the run might have cleared a finding. Kafka's `lost-write` is the exception among the findings on
 * convergence: the polls have already skipped its message.
 */
const isPremature = (kind: string, category: Finding["category"]): boolean =>
  insufficientDataKinds.has(kind) ||
  unconvergedMapKinds.has(kind) ||
  (category === "convergence" && kind !== "lost-write")

const undecided = { valid: "unknown", unknown_reason: "the run was aborted before it had enough results" } as const

/**
 * Removes the premature findings, with their anomalies. Nothing says which of a checker's sentences belongs to which
 * finding, so the problems are rebuilt from the findings that stay.
 */
const withoutPremature = <Judged extends Judgement>(judgement: Judged): Judged => {
  const { anomalies, figures, findings: all = Anomaly.toFindings(anomalies ?? []), valid } = judgement
  const findings = all.filter(({ category, kind }) => !isPremature(kind, category))
  if (findings.length === all.length) return judgement
  const kinds = new Set(findings.map(({ kind }) => kind))
  const kept = anomalies?.filter(({ name }) => kinds.has(name))
  const countOf = (name: string): number => findings.find(({ kind }) => kind === name)?.count ?? 0
  const anomalyCount = Arr.dedupe((kept ?? []).map(({ name }) => name)).reduce((sum, name) => sum + countOf(name), 0)
  const hasWrongAnswer = findings.some(
    ({ category, fails, leaves_valid }) => fails && leaves_valid !== true && category !== "liveness"
  )
  const isInconclusive = all.some(({ category }) => category === "inconclusive")
  return {
    ...judgement,
    ...(valid === false && !hasWrongAnswer && (isInconclusive ? undecided : { valid: true })),
    findings,
    problems: Problems.of({ ...judgement, findings }),
    ...(kept && { anomalies: kept }),
    ...(kept && "anomalies" in figures && { figures: { ...figures, anomalies: anomalyCount } })
  }
}

// The name of the field is not enough, because a user's checker may return anything as `set`.
const List = Schema.Array(Schema.Unknown)
const hasSetFigures = Schema.is(
  Schema.Struct({ set: Schema.Struct({ lost: List, incomplete: List, duplicated: List, unexpected: List }) })
)
const isSetJudgement = (judgement: Judgement): judgement is SetJudgement => hasSetFigures(judgement)

/** Removes the lost and the missing values from the result of the set checker. */
const withoutLostValues = <Judged extends SetJudgement>(judgement: Judged): Judged => {
  const set = { ...judgement.set, lost_count: 0, lost: [], incomplete_count: 0, incomplete: [] }
  return {
    ...judgement,
    ...(judgement.valid === true && set.stable_count === 0 && undecided),
    set,
    figures: { ...judgement.figures, lost: 0 },
    problems: Problems.of(judgement)
  }
}

/**
 * Runs a checker on the completed and the pending operations of a history. If the run was aborted before its final
 * reads had completed, the result has only the findings that more time could not have cleared.
 */
export const check = <Op extends Operation, Judged extends Judgement>(
  checker: Pick<Checker<Op, Judged>, "asksLast" | "check">,
  history: History<Op>
): Judged => {
  const { failures = [] } = history
  const judgement = checker.check(Pending.merge(history))
  const asksLast = checker.asksLast === true
  if (!isAbortedEarly(history)) {
    return asksLast && failures.length > 0 ? { ...judgement, convergence_checked: true } : judgement
  }
  const proven = withoutPremature(judgement)
  return {
    ...(isSetJudgement(proven) ? withoutLostValues(proven) : proven),
    ...(asksLast && { complete: false, convergence_checked: false })
  }
}
