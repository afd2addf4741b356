/**
 * The findings of a run, and the verdict that follows from them. The findings are those of its workload's checker, and
 * those that all workloads have in common.
 */
import type { History } from "../history/History.ts"
import * as Anomaly from "./Anomaly.ts"
import * as Availability from "./Availability.ts"
import * as Completeness from "./Completeness.ts"
import * as Defects from "./Defects.ts"
import * as Failures from "./Failures.ts"
import * as Finding from "./Finding.ts"
import type { Judgement } from "./Judgement.ts"
import * as Kinds from "./Kinds.ts"
import * as NodeFailures from "./NodeFailures.ts"
import * as Problems from "./Problems.ts"
import * as SharedState from "./SharedState.ts"
import * as StormWarning from "./storm/StormWarning.ts"
import * as Unknown from "./Unknown.ts"

/** The limit on findings made from a checker's sentences. Free-form sentences could each become a separate kind. */
const maxSentenceFindings = 30

/** Turns the sentences of a checker without findings into findings, one kind for each pattern. */
const fromSentences = (
  { nodes }: History,
  { complete, problems, valid }: Judgement
): ReadonlyArray<Finding.Finding> => {
  const patternOf = Finding.patternFor(nodes)
  const isUnknown = valid === "unknown" && complete
  const kindOf = (problem: string) => `${isUnknown ? "unknown" : "problem"}: ${patternOf(problem)}`
  return Finding.reportByKind(problems, kindOf, (text) => ({
    text,
    ...(isUnknown && { category: "inconclusive" })
  })).slice(0, maxSentenceFindings)
}

/** The finding of a checker that does not accept a history, but has neither a finding nor a problem to show for it. */
const unexplained = ({ unknown_reason = Unknown.tooFewResults, valid }: Judgement): ReadonlyArray<Finding.Finding> => {
  const [kind, text] =
    valid === false
      ? ["invalid", "the checker rejects the history"]
      : valid === "unknown"
        ? ["unknown", unknown_reason]
        : ["incomplete", "the checker finds the run incomplete"]
  return Finding.report(kind, [text], () => ({ text, ...(valid === "unknown" && { category: "inconclusive" }) }))
}

const isFailing = ({ fails }: Finding.Finding): boolean => fails

/**
 * The findings of a checker, whether it reports findings, anomalies or only sentences. If it accepts the history, they
 * are warnings.
 */
export const ofChecker = (history: History, result: Judgement): ReadonlyArray<Finding.Finding> => {
  const { anomalies = [], complete, findings = Anomaly.toFindings(anomalies), problems, valid } = result
  if (valid === true && complete) return findings.map(Finding.asWarning)
  if (findings.some(isFailing)) return findings
  // If a checker with findings has only warnings left after an abort, its sentences are about those warnings.
  const isAboutWarnings = result.findings !== undefined && Failures.isAbortedEarly(history)
  const derived = new Set(Problems.of(result))
  const own = isAboutWarnings ? [] : problems.filter((problem) => !derived.has(problem))
  return [...(own.length > 0 ? fromSentences(history, { ...result, problems: own }) : unexplained(result)), ...findings]
}

/** Gives a finding that all workloads have in common the effect that its kind declares. */
export const applyEffect = (finding: Finding.Finding): Finding.Finding => {
  const effect = Kinds.effectOf(Finding.nameOf(finding))
  if (effect === "warning") return Finding.asWarning(finding)
  return effect === "not complete" ? Completeness.leaveValid(finding) : finding
}

/** The kinds of finding that only say that there was too little to check. They are dropped if the cause is known. */
const symptomKinds = new Set(["unknown", "incomplete", Failures.noFinalRead])

/** The findings of a run. Causes come before their likely consequences. */
export interface Diagnosis {
  /** What may have made the checker fail, such as a node that exited. */
  readonly causes: ReadonlyArray<Finding.Finding>
  /** The findings of the checker. */
  readonly checked: ReadonlyArray<Finding.Finding>
  /** The other findings that all workloads have in common. */
  readonly others: ReadonlyArray<Finding.Finding>
}

const findFailures = (history: History): ReadonlyArray<Finding.Finding> => [
  ...NodeFailures.findFailures(history),
  ...Defects.find(history)
]

/** The failures and defects of the epilogue. Maelstrom would have ended the run before them. */
const findLateFailures = (history: History): ReadonlyArray<Finding.Finding> => {
  const { defects = [], failures = [] } = history.epilogue ?? {}
  return findFailures({ ...history, defects, failures }).map(Completeness.leaveValid)
}

/** Diagnoses a run. The fraction `demanded` of its requests must succeed. */
export const ofRun = (history: History, result: Judgement, demanded: number): Diagnosis => {
  const { operations } = history
  const failures = findFailures(history)
  const all = ofChecker(history, result)
  // The storm has left the nodes no time to answer, so only a wrong answer still says something.
  // A finding on convergence is not premature here, because `Aborted.check` has removed those that are.
  if (NodeFailures.isAbortedByStorm(history)) {
    const checked = all.filter(({ category }) => category === "safety" || category === "convergence")
    return { causes: failures, checked, others: [] }
  }
  const causes = [...failures, ...Failures.findNeverSucceeded(history)]
  const others = [
    ...Availability.find(history, demanded),
    ...StormWarning.find(history),
    ...NodeFailures.findSilences(history),
    ...Failures.findMalformedReplies(operations),
    ...Failures.findUnresponsiveNodes(operations),
    ...Failures.findLateReply(history),
    ...NodeFailures.findSecondInitOk(history)
  ]
  return {
    causes: [...causes, ...findLateFailures(history)],
    checked: all.filter(({ kind }) => causes.length === 0 || !symptomKinds.has(kind)),
    others: [...Failures.findStuck(history), ...others].map(applyEffect)
  }
}

/** The distinct kinds of the findings that fail a run, sorted. */
export const signatureOf = (findings: ReadonlyArray<Finding.Finding>): ReadonlyArray<string> =>
  [...new Set(findings.filter(isFailing).map(({ kind }) => kind))].toSorted()

/**
 * Combines the result of a checker with the diagnosis of its run. `isUnsupported` says that the nodes have done
 * something that virtual time does not support. Such a run proves nothing, so its validity is unknown.
 */
export const decide = <Judged extends Judgement>(
  result: Judged,
  { causes, checked, others }: Diagnosis,
  isUnsupported: boolean
): Judged & { readonly signature: ReadonlyArray<string> } => {
  const common = [...causes, ...others]
  // `shared-state` and `stuck` come before the other findings that leave the run valid, because they may explain them.
  const last = checked.filter((finding) => Completeness.failsOnlyComplete(finding) && finding.kind !== SharedState.kind)
  const first = checked.filter((finding) => !last.includes(finding))
  const findings = [...causes, ...first, ...others, ...last].toSorted((a, b) => Number(b.fails) - Number(a.fails))
  const problemsOf = (some: Diagnosis["causes"]) => Problems.of({ ...result, findings: some })
  return Unknown.withReason({
    ...result,
    ...(common.some((finding) => isFailing(finding) && !Completeness.failsOnlyComplete(finding)) && { valid: false }),
    ...(common.some(Completeness.failsOnlyComplete) && { complete: false }),
    ...(isUnsupported && { valid: "unknown", unknown_reason: Unknown.unsupported }),
    problems: [...problemsOf(causes), ...result.problems, ...problemsOf(others)],
    findings,
    signature: signatureOf(findings)
  })
}
