/**
 * Findings that only say that a run has too few successful requests to be judged. Maelstrom fails such a run. But
 * correct nodes get these findings too if a run is tiny or full of faults, as many runs of a search are.
 */
import { signatureOf } from "./Diagnosis.ts"
import { asWarning, type Finding } from "./Finding.ts"
import type { Judgement } from "./Judgement.ts"
import * as Problems from "./Problems.ts"
import * as Unknown from "./Unknown.ts"

const isInconclusive = ({ category }: Finding): boolean => category === "inconclusive"

/** Turns the inconclusive findings of a verdict into warnings. It passes if no other finding fails it. */
export const allow = <Judged extends Judgement>(verdict: Judged): Judged => {
  const { findings: strict = [] } = verdict
  if (!strict.some((finding) => finding.fails && isInconclusive(finding))) return verdict
  const excused = strict.map((finding) => (isInconclusive(finding) ? asWarning(finding) : finding))
  const findings = excused.toSorted((a, b) => Number(b.fails) - Number(a.fails))
  const failing = findings.filter(({ fails }) => fails)
  const isValid = failing.every(({ leaves_valid }) => leaves_valid === true)
  return Unknown.withReason({
    ...verdict,
    findings,
    signature: signatureOf(findings),
    ...(isValid && { valid: true, problems: Problems.of({ findings: failing }) })
  })
}
