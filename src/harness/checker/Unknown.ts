/**
 * Makes sure that the verdict "unknown" comes with its reason, whichever checker has given it.
 */
import type { Judgement } from "./Judgement.ts"

/** The reason for a run whose nodes have done something that virtual time does not support. */
export const unsupported = "virtual time cannot run the nodes, so the run says nothing about them"

/** The reason if a checker says nothing at all. */
export const tooFewResults = "too few requests succeeded to decide whether the run is valid"

/**
 * Gives a verdict an `unknown_reason` if and only if it is "unknown", and lists that reason among its problems. A
 * user's checker may have given its reason only as a problem or as a finding, or not at all.
 */
export const withReason = <Judged extends Judgement>(verdict: Judged): Judged => {
  const { findings = [], problems, unknown_reason: given, valid } = verdict
  if (valid !== "unknown") return given === undefined ? verdict : { ...verdict, unknown_reason: undefined }
  const reason = given ?? problems[0] ?? findings.find(({ fails }) => fails)?.text ?? tooFewResults
  return { ...verdict, unknown_reason: reason, problems: problems.includes(reason) ? problems : [...problems, reason] }
}
