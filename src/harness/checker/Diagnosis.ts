/**
 * The findings of a run, and the verdict that follows from them. The findings are those of its workload's checker, and
 * those that all workloads have in common.
 */
import type { History } from "../history/History.ts"
import * as Anomaly from "./Anomaly.ts"
import * as Availability from "./Availability.ts"
import * as Defects from "./Defects.ts"
import * as Failures from "./Failures.ts"
import * as Finding from "./Finding.ts"
import type { Judgement } from "./Judgement.ts"
import * as NodeFailures from "./NodeFailures.ts"
import * as Problems from "./Problems.ts"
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

/** The kinds of finding that only say that there was too little to check. They are dropped if the cause is known. */
const symptomKinds = new Set(["unknown", "incomplete", Failures.noFinalRead])

/** The findings of a run. Causes come before their likely consequences. */
export interface Diagnosis {
  /** What may have made the checker fail, such as a node that exited. */
  readonly causes: ReadonlyArray<Finding.Finding>
  /** The findings of the checker. */
  readonly checked: ReadonlyArray<Finding.Finding>
  /** The findings of rules that Maelstrom lacks. They keep the run from being complete, but not from being valid. */
  readonly incomplete: ReadonlyArray<Finding.Finding>
  /** The other findings that all workloads have in common. */
  readonly others: ReadonlyArray<Finding.Finding>
}

/** Diagnoses a run, apart from the rules for `incomplete`. The fraction `demanded` of its requests must succeed. */
export const ofRun = (history: History, result: Judgement, demanded: number): Omit<Diagnosis, "incomplete"> => {
  const { operations } = history
  const failures = [...NodeFailures.findFailures(history), ...Defects.find(history)]
  const all = ofChecker(history, result)
  // The storm has left the nodes no time to answer, so only a wrong answer still says something.
  // A finding on convergence is not premature here, because `Aborted.check` has removed those that are.
  if (NodeFailures.isAbortedByStorm(history)) {
    const checked = all.filter(({ category }) => category === "safety" || category === "convergence")
    return { causes: failures, checked, others: [] }
  }
  const causes = [...failures, ...Failures.findNeverSucceeded(history)]
  const warnings = [
    ...StormWarning.find(history),
    ...NodeFailures.findSilences(history),
    ...Failures.findMalformedReplies(operations),
    ...Failures.findUnresponsiveNodes(operations),
    ...Failures.findLateReply(history),
    ...NodeFailures.findSecondInitOk(history)
  ]
  return {
    causes,
    checked: all.filter(({ kind }) => causes.length === 0 || !symptomKinds.has(kind)),
    others: [
      ...Failures.findStuck(history),
      ...Availability.find(history, demanded),
      ...warnings.map(Finding.asWarning)
    ]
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
  { causes, checked, incomplete, others }: Diagnosis,
  isUnsupported: boolean
): Judged & { readonly signature: ReadonlyArray<string> } => {
  const marked = incomplete.map((finding) => ({ ...finding, leaves_valid: true }))
  const findings = [...causes, ...checked, ...marked, ...others].toSorted((a, b) => Number(b.fails) - Number(a.fails))
  const problemsOf = (some: Diagnosis["causes"]) => Problems.of({ ...result, findings: some })
  return Unknown.withReason({
    ...result,
    ...([...causes, ...others].some(isFailing) && { valid: false }),
    ...(incomplete.length > 0 && { complete: false }),
    ...(isUnsupported && { valid: "unknown", unknown_reason: Unknown.unsupported }),
    problems: [...problemsOf(causes), ...result.problems, ...problemsOf([...incomplete, ...others])],
    findings,
    signature: signatureOf(findings)
  })
}
