/**
 * Adds the findings of rules that Maelstrom lacks to a checker's result. docs/tester/VERDICTS.md has the three rules.
 */
import { asWarning, type Finding, nameOf } from "./Finding.ts"
import type { Judgement } from "./Judgement.ts"
import * as Kinds from "./Kinds.ts"
import * as Problems from "./Problems.ts"

/** Makes a failing finding count against `complete`, and not against `valid`. A warning stays a warning. */
export const leaveValid = (finding: Finding): Finding => (finding.fails ? { ...finding, leaves_valid: true } : finding)

/** Whether a finding fails its run by a rule that Maelstrom lacks. */
export const failsOnlyComplete = ({ fails, leaves_valid }: Finding): boolean => fails && leaves_valid === true

/** The result with further findings. If one of them fails, the result is not complete, but as valid as before. */
export const add = <Judged extends Judgement>(result: Judged, more: ReadonlyArray<Finding>): Judged => {
  if (more.length === 0) return result
  const findings = more.map(leaveValid)
  return {
    ...result,
    complete: result.complete && !findings.some(failsOnlyComplete),
    problems: [...result.problems, ...Problems.of({ findings })],
    findings: [...(result.findings ?? []), ...findings]
  }
}

/** The result as Maelstrom's rules alone give it. The findings of the other rules become warnings. */
export const onlyWarn = (result: Judgement): Judgement => {
  const { findings: all = [], problems } = result
  const own = all.filter(failsOnlyComplete)
  if (own.length === 0) return result
  const findings = all.map((finding) => (own.includes(finding) ? asWarning(finding) : finding))
  const dropped = new Set(Problems.of({ findings: own }))
  return {
    ...result,
    complete: !findings.some((finding) => finding.fails && Kinds.makesIncomplete(nameOf(finding))),
    problems: [
      ...problems.filter((problem) => !dropped.has(problem)),
      ...Problems.of({ findings: own.map(asWarning) })
    ],
    findings
  }
}
