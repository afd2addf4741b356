/**
 * Derives the `problems` of a result from its findings, so that a checker words each failure only once.
 */
import { number } from "../../node/text/Words.ts"
import { type Finding, nameOf, type OperationRef } from "./Finding.ts"
import type { Judgement } from "./Judgement.ts"

type Findings = Pick<Judgement, "anomalies" | "findings">

/** Whether a finding is one of the checker's anomalies. */
export const isAnomaly = ({ anomalies = [] }: Findings, { kind }: Finding): boolean =>
  anomalies.some(({ name }) => name === kind)

/**
 * A reference such as `#1`, `#1 at n0` or `#1, the last read of n0,`. The first two alternatives skip users' text: a
 * quoted string, and the reason of a failed request, which ends its sentence.
 */
const reference = /"(?:[^"\\]|\\.)*"|(?:an error|a malformed reply): .*|#(\d+)(?: at ([\w-]+)|, ([^#]*?),(?= ))?/g

/** Names the operations of a sentence, because a problem has no numbered list of them. */
const withoutReferences = (text: string, operations: ReadonlyArray<OperationRef>): string =>
  text.replaceAll(reference, (whole, digits = "", place: string | undefined, apposition: string | undefined) => {
    const operation = operations[Number(digits) - 1]
    if (operation === undefined) return whole
    // Histories recorded by other tools may omit the node.
    const node = operation.node === "" ? operation.client : operation.node
    if (apposition?.includes(node) === true) return apposition
    const rest = place === node ? "" : withoutReferences(whole.slice(`#${digits}`.length), operations)
    return `the ${operation.f} at ${node} (${number(operation.invoked)} ms)${rest}`
  })

/** Formats a finding as a sentence that stands alone. */
export const format = (result: Findings, finding: Finding): string =>
  (isAnomaly(result, finding) ? `${nameOf(finding)}: ` : "") +
  withoutReferences(finding.text, finding.operations) +
  (finding.count > 1 ? ` (one of ${number(finding.count)})` : "")

/** The warnings that count as problems: Maelstrom lets them pass, but no correct node causes them. */
const seriousWarnings: ReadonlySet<string> = new Set(["duplicated", "unexpected", "misaddressed"])

/** The problems that some findings stand for. */
export const of = (result: Findings): ReadonlyArray<string> =>
  (result.findings ?? [])
    .filter(({ fails, kind }) => fails || seriousWarnings.has(kind))
    .map((finding) => format(result, finding))

/** Adds `problems` to the result of a checker that reports findings. */
export const derive = <const Result extends Findings>(result: Result): Result & Pick<Judgement, "problems"> => ({
  ...result,
  problems: of(result)
})
