/**
 * The table of the soak in the documentation. Its rows may come from several soaks, of some trials each.
 */
import * as Markdown from "../tables/Markdown.ts"
import * as Sections from "../tables/Sections.ts"
import * as Row from "./Row.ts"
import * as Trials from "./Trials.ts"

const command = "npm run soak"

/** The document that has the table. */
export const document = "docs/MEASUREMENTS.md"

/** The table in a document, with the comments around it. */
export const find = (text: string): string => Sections.find(text, command, "soak")

const isOf =
  ({ affliction, profile }: Trials.Trial) =>
  (row: Row.Cells): boolean =>
    row[0] === profile && row[1] === affliction

const runs = (row: Row.Cells): number => Number(row[2]?.replaceAll(",", ""))

/** A document whose table has this row in the place of the one of the same trial, unless that one is of more runs. */
export const renew = (text: string, row: Row.Cells): string => {
  const rows = [row, ...Markdown.rows(find(text))]
  const renewed = Trials.make(Trials.cluster).flatMap((trial) =>
    rows
      .filter(isOf(trial))
      .toSorted((a, b) => runs(b) - runs(a))
      .slice(0, 1)
  )
  return Sections.renew(text, command, { soak: Markdown.table(Row.head, renewed) })
}
