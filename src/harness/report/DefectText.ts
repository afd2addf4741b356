/**
 * The details of a defect that its finding leaves out: the stack, and the states of the nodes.
 */
import { isDefect } from "../checker/Defects.ts"
import type { Finding } from "../checker/Finding.ts"
import type { Defect } from "../history/History.ts"
import { shortenSentence } from "./PlainText.ts"

/** The defect that a finding reports; undefined for any other finding. */
export const findDefect = (defects: ReadonlyArray<Defect>, finding: Finding): Defect | undefined =>
  defects.find(({ at, node }) => isDefect(finding) && node === finding.event?.node && at === finding.event.at)

/** Formats the stack of a defect and the states of the nodes, as indented lines. */
export const formatDetails = ({ stack, states = [] }: Defect): ReadonlyArray<string> =>
  [...stack, ...(states.length === 0 ? [] : ["the nodes at that moment:", ...states.map((line) => `  ${line}`)])].map(
    (line) => `    ${shortenSentence(line)}`
  )
