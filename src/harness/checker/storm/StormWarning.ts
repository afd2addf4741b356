/**
 * The warning of a message storm that the run has survived. It never fails a run, because a correct protocol may pass a
 * token round forever, or resend its values forever.
 */
import type { History } from "../../history/History.ts"
import * as Finding from "../Finding.ts"
import * as Circling from "./Circling.ts"

/** The kind of the finding. */
export const kind = "message-storm"

/** Reports the signs of a storm, unless the run has failed with a storm. Its report then begins with that storm. */
export const find = (history: History): ReadonlyArray<Finding.Finding> => {
  const signs = history.storm === undefined ? (history.stormWarning ?? Circling.find(history)) : undefined
  return Finding.report(kind, signs === undefined ? [] : [signs], (text) => ({
    text: `signs of a message storm: ${text}`
  }))
}

/** The text of the warning among these findings; undefined if they do not have it. */
export const textIn = (findings: ReadonlyArray<Finding.Finding> = []): string | undefined =>
  findings.find((finding) => finding.kind === kind)?.text
