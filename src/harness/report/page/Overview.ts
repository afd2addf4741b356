/**
 * The overview page of several runs: a row for each seed with a link to its page, and a histogram of each figure.
 *
 * Clicking a column header sorts the rows. Without JavaScript they are in seed order.
 */
import program from "../../../../build/page/Sorting.js.txt"
import { number } from "../../../node/text/Words.ts"
import { badge, document, escape, sentence } from "./Html.ts"

/** A column: one figure of every run. Some runs may lack it. */
export interface Column {
  readonly name: string
  /** Formats a number of this column, with its unit. */
  readonly text: (value: number) => string
}

/** One run. */
export interface Row {
  readonly seed: number
  /** The relative URL of the run's page. */
  readonly page: string
  readonly isValid: boolean | "unknown"
  readonly isComplete: boolean
  /** One number for each column; undefined where the run lacks the figure. */
  readonly numbers: ReadonlyArray<number | undefined>
}

/** What the page shows. */
export interface OverviewData {
  /** A one-line description of the scenario. */
  readonly scenario: string
  /** The command that reproduces all runs. */
  readonly command: string
  readonly columns: ReadonlyArray<Column>
  /** What the columns mean. */
  readonly legend: string
  /** What the rows have no room for, such as the reason why a verdict is unknown. Default: nothing. */
  readonly notes?: ReadonlyArray<string>
  readonly rows: ReadonlyArray<Row>
}

/** How many bars a histogram has; the width of each and the height of the highest, in pixels. */
const bars = 24
const barWidth = 10
const height = 60

/** Counts the numbers in each bar of a histogram. The bars divide the range from the minimum to the maximum equally. */
export const histogram = (numbers: ReadonlyArray<number>): ReadonlyArray<number> => {
  const least = numbers.reduce((one, other) => Math.min(one, other), Infinity)
  const most = numbers.reduce((one, other) => Math.max(one, other), -Infinity)
  const counts = Array.from({ length: bars }, () => 0)
  for (const value of numbers) {
    const bar = most === least ? 0 : Math.min(bars - 1, Math.floor((bars * (value - least)) / (most - least)))
    counts[bar] = (counts[bar] ?? 0) + 1
  }
  return counts
}

const distribution = (column: Column, numbers: ReadonlyArray<number>, runCount: number): string => {
  const heading = `<dt>${escape(column.name)}</dt>`
  const sorted = numbers.toSorted((a, b) => a - b)
  const [least] = sorted
  const most = sorted.at(-1)
  if (least === undefined || most === undefined) return `<div>${heading}<dd>—</dd><small>no run has it</small></div>`
  const median = sorted[Math.floor(sorted.length / 2)] ?? least
  const counts = histogram(numbers)
  const highest = Math.max(...counts)
  const drawn = counts.map((count, bar) => {
    const size = (height * count) / highest
    return `<rect x="${bar * barWidth}" y="${height - size}" width="${barWidth - 1}" height="${size}"/>`
  })
  const label = `${column.name}: from ${column.text(least)} to ${column.text(most)}`
  const everyRun =
    numbers.length === runCount ? "in every run" : `in ${number(numbers.length)} of ${number(runCount)} runs`
  const hint = least === most ? everyRun : `the median; ${column.text(least)} to ${column.text(most)}`
  return `<div>${heading}<dd>${column.text(median)}</dd><small>${sentence(hint)}</small>
<svg class="histogram" viewBox="0 0 ${bars * barWidth} ${height}" role="img" aria-label="${escape(label)}">${drawn.join("")}</svg></div>`
}

/** A cell of a {@link sortableTable}: HTML, and the number by which it is sorted. Without a number, it sorts last. */
export const sortableCell = (content: string, value: number | undefined): string =>
  `<td class="number" data-value="${value ?? "Infinity"}">${content}</td>`

/** The table that the script `Sorting.ts` sorts. A page can have one. */
export const sortableTable = (heads: ReadonlyArray<string>, rows: ReadonlyArray<ReadonlyArray<string>>): string =>
  `<div class="rows"><table id="runs"><thead><tr>${heads.map((head) => `<th><button>${escape(head)}</button></th>`).join("")}</tr></thead><tbody>
${rows.map((cells) => `<tr>${cells.join("")}</tr>`).join("\n")}
</tbody></table></div>`

const row = (
  { isComplete, isValid, numbers, page, seed }: Row,
  columns: ReadonlyArray<Column>
): ReadonlyArray<string> => {
  const isGood = isValid === true && isComplete
  const verdict = `${isValid === true ? "valid" : isValid === false ? "not valid" : "validity unknown"}, ${isComplete ? "complete" : "not complete"}`
  const cells = columns.map((column, index) => {
    const value = numbers[index]
    return sortableCell(value === undefined ? "—" : column.text(value), value)
  })
  const link = sortableCell(`<a href="${escape(page)}">${seed}</a>`, seed)
  return [link, `<td data-value="${isGood ? 1 : 0}">${badge(isGood, verdict)}</td>`, ...cells]
}

/** The page as HTML. */
export const overview = ({ columns, command, legend, notes = [], rows, scenario }: OverviewData): string => {
  const good = rows.filter(({ isComplete, isValid }) => isValid === true && isComplete).length
  const heads = ["seed", "verdict", ...columns.map(({ name }) => name)]
  return document(
    `maelstrom-gossip, ${number(rows.length)} runs`,
    `<header>
<h1>${number(rows.length)} runs <span class="verdict">${badge(good === rows.length, `${number(good)} of ${number(rows.length)} valid and complete`)}</span></h1>
<p>${sentence(scenario)}</p>
<pre>${escape(command)}</pre>
${notes.map((note) => `<p><strong>Warning:</strong> ${escape(note)}.</p>`).join("")}
</header>
<dl>
${columns
  .map((column, index) =>
    distribution(
      column,
      rows.flatMap(({ numbers }) => numbers[index] ?? []),
      rows.length
    )
  )
  .join("\n")}
</dl>
<section><h2>Runs</h2><p>Click a column header to sort by it. A seed links to the page of its run. ${escape(legend)}</p>
${sortableTable(
  heads,
  rows.map((one) => row(one, columns))
)}</section>`,
    { programs: [program] }
  )
}
