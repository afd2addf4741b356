/**
 * The findings of a run: those of its workload's checker, and those that all workloads have in common.
 */
import type { History } from "../history/History.ts"
import * as Anomaly from "./Anomaly.ts"
import * as Defects from "./Defects.ts"
import * as Failures from "./Failures.ts"
import * as Finding from "./Finding.ts"
import * as NodeFailures from "./NodeFailures.ts"
import * as StormWarning from "./storm/StormWarning.ts"
import * as Unknown from "./Unknown.ts"

/** The part of a checker's result that the findings depend on. */
interface Result {
  readonly valid: boolean | "unknown"
  readonly unknown_reason?: string | undefined
  readonly complete: boolean
  readonly problems: ReadonlyArray<string>
  readonly anomalies?: ReadonlyArray<Anomaly.Anomaly>
  readonly findings?: ReadonlyArray<Finding.Finding>
}

/** The limit on findings made from a checker's sentences. Free-form sentences could each become a separate kind. */
const maxSentenceFindings = 30

/** Turns the sentences of a checker without findings into findings, one kind for each pattern. */
const fromSentences = ({ nodes }: History, { complete, problems, valid }: Result): ReadonlyArray<Finding.Finding> => {
  const patternOf = Finding.patternFor(nodes)
  const isUnknown = valid === "unknown" && complete
  const kindOf = (problem: string) => `${isUnknown ? "unknown" : "problem"}: ${patternOf(problem)}`
  return Finding.reportByKind(problems, kindOf, (text) => ({
    text,
    ...(isUnknown && { category: "inconclusive" })
  })).slice(0, maxSentenceFindings)
}

/** The finding of a checker that does not accept a history, but has neither a finding nor a problem to show for it. */
const unexplained = ({ unknown_reason = Unknown.tooFewResults, valid }: Result): ReadonlyArray<Finding.Finding> => {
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
export const ofChecker = (history: History, result: Result): ReadonlyArray<Finding.Finding> => {
  const { anomalies = [], complete, findings = Anomaly.toFindings(anomalies), problems, valid } = result
  if (valid === true && complete) return findings.map(Finding.asWarning)
  if (findings.some(isFailing)) return findings
  // If a checker with findings has only warnings left after an abort, its sentences are about those warnings.
  const hasOwnSentences = problems.length > 0 && !(result.findings !== undefined && Failures.isAbortedEarly(history))
  return [...(hasOwnSentences ? fromSentences(history, result) : unexplained(result)), ...findings]
}

/** The kinds of finding that only say that there was too little to check. They are dropped if the cause is known. */
const symptomKinds = new Set(["unknown", "incomplete", Failures.noFinalRead])

/**
 * All findings of a run. Those that fail it come first, and causes come before their likely consequences.
 * `unmetAvailability` is the availability that was demanded, if the run falls short of it.
 */
export const ofRun = (
  history: History,
  result: Result,
  unmetAvailability: number | undefined
): ReadonlyArray<Finding.Finding> => {
  const { operations } = history
  const failures = [...NodeFailures.findFailures(history), ...Defects.find(history)]
  // The storm has left the nodes no time to answer, so only a wrong answer still says something.
  // A finding on convergence is not premature here, because `Aborted.check` has removed those that are.
  if (NodeFailures.isAbortedByStorm(history)) {
    const checked = ofChecker(history, result)
    return [...failures, ...checked.filter(({ category }) => category === "safety" || category === "convergence")]
  }
  const causes = [...failures, ...Failures.findNeverSucceeded(history)]
  const checked = ofChecker(history, result).filter(({ kind }) => causes.length === 0 || !symptomKinds.has(kind))
  const warnings = [
    ...StormWarning.find(history),
    ...NodeFailures.findSilences(history),
    ...Failures.findMalformedReplies(operations),
    ...Failures.findUnresponsiveNodes(operations),
    ...Failures.findLateReply(history),
    ...NodeFailures.findSecondInitOk(history)
  ]
  return [
    ...causes,
    ...checked.filter(isFailing),
    ...Failures.findStuck(history),
    ...(unmetAvailability === undefined ? [] : Failures.findUnavailable(history, unmetAvailability)),
    ...checked.filter((finding) => !isFailing(finding)),
    ...warnings.map(Finding.asWarning)
  ]
}

/** The distinct kinds of the findings that fail a run, sorted. */
export const signatureOf = (findings: ReadonlyArray<Finding.Finding>): ReadonlyArray<string> =>
  [...new Set(findings.filter(isFailing).map(({ kind }) => kind))].toSorted()
