/**
 * The soak table in the documentation. Its rows may come from several partial soak runs.
 */
import * as Markdown from "../tables/Markdown.ts"
import * as Sections from "../tables/Sections.ts"
import * as Row from "./Row.ts"
import * as Configs from "./Configs.ts"

const command = "npm run soak"

/** The document that has the table. */
export const document = "docs/reference/FIGURES.md"

/** The table in a document, with its marker comments. */
const find = (text: string): string => Sections.find(text, command, "soak")

const isOf =
  ({ faults, profile }: Configs.Config) =>
  (row: Row.Cells): boolean =>
    row[0] === profile && row[1] === faults

const runs = (row: Row.Cells): number => Number(row[2]?.replaceAll(",", ""))

/** Whether a row says more than that all its runs passed. */
const isNotable = (row: Row.Cells): boolean =>
  ["healings", "forgotten", "failed"].some((name) => row[Row.header.indexOf(name)] !== "0")

/**
 * Replaces the row of the same configuration in the document's table, unless the existing row has more runs. The table
 * keeps only notable rows.
 */
export const update = (text: string, row: Row.Cells): string => {
  const rows = [row, ...Markdown.rows(find(text))]
  const renewed = Configs.make(Configs.cluster).flatMap((config) =>
    rows
      .filter(isOf(config))
      .toSorted((a, b) => runs(b) - runs(a))
      .slice(0, 1)
  )
  return Sections.update(text, command, { soak: Markdown.table(Row.header, renewed.filter(isNotable)) })
}
