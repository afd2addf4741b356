/**
 * Derives the `problems` of a result from its findings, so that a checker words each failure only once.
 */
import { number, shortList } from "../../node/text/Words.ts"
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

// Histories recorded by other tools may omit the node.
const placeOf = ({ client, node }: OperationRef): string => (node === "" ? client : node)

const describe = (operation: OperationRef): string =>
  `the ${operation.f} at ${placeOf(operation)} (${number(operation.invoked)} ms)`

/** Names the operations of a sentence, because a problem has no numbered list of them. */
const withoutReferences = (text: string, operations: ReadonlyArray<OperationRef>): string =>
  text.replaceAll(reference, (whole, digits = "", place: string | undefined, apposition: string | undefined) => {
    const operation = operations[Number(digits) - 1]
    if (operation === undefined) return whole
    const node = placeOf(operation)
    if (apposition?.includes(node) === true) return apposition
    const rest = place === node ? "" : withoutReferences(whole.slice(`#${digits}`.length), operations)
    return describe(operation) + rest
  })

/** Formats a finding as a sentence that stands alone. An anomaly also names the operations that its text does not. */
export const format = (result: Findings, finding: Finding): string => {
  const { count, operations, text } = finding
  const sentence = withoutReferences(text, operations)
  const total = count > 1 ? ` (one of ${number(count)})` : ""
  if (!isAnomaly(result, finding)) return sentence + total
  const cited = new Set(text.matchAll(reference).map(([, digits]) => Number(digits)))
  const others = operations.filter((_, index) => !cited.has(index + 1)).map(describe)
  return `${nameOf(finding)}: ${sentence}${total}${others.length === 0 ? "" : `; see ${shortList(others)}`}`
}

/** The warnings that count as problems: Maelstrom lets them pass, but no correct node causes them. */
const seriousWarnings: ReadonlySet<string> = new Set(["duplicated", "unexpected", "misaddressed"])

/** The problems that some findings stand for. */
export const of = (result: Findings): ReadonlyArray<string> =>
  (result.findings ?? [])
    .filter(({ fails, kind }) => fails || seriousWarnings.has(kind))
    .flatMap((finding) => [finding.summary ?? [], format(result, finding)].flat())

/** Adds `problems` to the result of a checker that reports findings. */
export const derive = <const Result extends Findings>(result: Result): Result & Pick<Judgement, "problems"> => ({
  ...result,
  problems: of(result)
})
