/**
 * Formats defects for verdicts and reports.
 */
import type { Defect, History } from "../history/History.ts"
import { number } from "../../node/text/Words.ts"
import * as Finding from "./Finding.ts"

/** Formats where a defect occurred, with the sender of the message that triggered it, if any. */
export const formatLocation = ({ from, where }: Defect): string =>
  from === undefined ? where : `${where} from ${from}`

const firstLine = ({ text }: Defect): string => text.split("\n", 1)[0] ?? ""

const formatDefect = (defect: Defect): string =>
  `the program has a defect at ${defect.node} after ${number(defect.at)} ms, ` +
  `${formatLocation(defect)}: ${firstLine(defect)}`

/** Reports the first defect of each kind. */
export const find = ({ defects, nodes }: History): ReadonlyArray<Finding.Finding> => {
  const patternOf = Finding.patternFor(nodes)
  return Finding.reportByKind(
    defects,
    (defect) => `defect: ${defect.where}: ${patternOf(firstLine(defect))}`,
    (defect) => ({
      category: "safety",
      text: formatDefect(defect),
      event: { node: defect.node, at: defect.at }
    }),
    1
  )
}

/** The defect that a finding reports, if any. A node may have several at one instant, so the text must match too. */
export const resolve = ({ defects }: History, { event, text }: Finding.Finding): Defect | undefined =>
  defects.find((defect) => defect.at === event?.at && formatDefect(defect) === text)

/** Whether a finding is a defect. */
export const isDefect = (finding: Finding.Finding): boolean => Finding.nameOf(finding) === "defect"
