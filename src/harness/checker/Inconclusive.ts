/**
 * Findings that only say that a run has too few successful requests to be judged. Maelstrom fails such a run. But a
 * correct node causes them, too, if the run is tiny or full of faults, as those of a search are.
 */
import { signatureOf } from "./Diagnosis.ts"
import { asWarning } from "./Finding.ts"
import type { Judgement, Verdict } from "./Verdict.ts"

/** A malformed reply is not among the causes of `never-succeeded` here, because no fault explains it. */
const inconclusiveKind =
  /^(?:unknown(?::|$)|search-gave-up$|empty-transaction-graph$|never-succeeded: .*, (?:timeout|error)$)/s

/** Whether a kind of finding only says that the run cannot be judged. */
export const isInconclusive = (kind: string): boolean => inconclusiveKind.test(kind)

/** Turns the inconclusive findings of a verdict into warnings. It passes if no other finding fails it. */
export const allow = <Judged extends Judgement>(verdict: Verdict<Judged>): Verdict<Judged> => {
  const { findings: strict = [], signature: before = [] } = verdict
  if (!before.some(isInconclusive)) return verdict
  const excused = strict.map((finding) => (isInconclusive(finding.kind) ? asWarning(finding) : finding))
  const findings = excused.toSorted((a, b) => Number(b.fails) - Number(a.fails))
  const signature = signatureOf(findings)
  return { ...verdict, findings, signature, ...(signature.length === 0 && { valid: true, problems: [] }) }
}
