/**
 * The overview page of several runs: a row for each seed with a link to its page, and a histogram of each figure.
 *
 * Clicking a column header sorts the rows. Without JavaScript they are in seed order.
 */
import program from "../../../../build/page/Sorting.js.txt"
import { number } from "../../../node/text/Words.ts"
import { formatVerdict, hasPassed, isJudged, nameOf } from "../ChallengeText.ts"
import type { Column } from "../Figure.ts"
import * as RunWarnings from "../RunWarnings.ts"
import * as RunTable from "../RunTable.ts"
import { isStarred, type Measure, median, starLegend, statistics } from "../Statistics.ts"
import { countsFor, measures, type Run } from "../Summary.ts"
import { backlink, badge, document, escape, type Parent, sentence } from "./Html.ts"

/** What the page shows. */
export interface OverviewData {
  /** A one-line description of the scenario. */
  readonly heading: string
  /** The command that reproduces all runs. */
  readonly command: string
  readonly columns: ReadonlyArray<Column>
  readonly runs: ReadonlyArray<Run>
  /** The relative URL of the page of the run with this seed. */
  readonly pageOf: (seed: number) => string
  readonly parent?: Parent | undefined
}

/** How many bars a histogram has; the width of each and the height of the highest, in pixels. */
const bars = 24
const barWidth = 10
const height = 60

/** Counts the numbers in each bar of a histogram. The bars divide the range from the minimum to the maximum equally. */
export const histogram = (numbers: ReadonlyArray<number>): ReadonlyArray<number> => {
  const { max, min } = statistics(numbers)
  const counts = Array.from({ length: bars }, () => 0)
  for (const value of numbers) {
    const bar = max === min ? 0 : Math.min(bars - 1, Math.floor((bars * (value - min)) / (max - min)))
    counts[bar] = (counts[bar] ?? 0) + 1
  }
  return counts
}

/** The median and the histogram of a figure, over the runs that count for it. */
const distribution = (column: Column, runs: ReadonlyArray<Run>, measure: Measure | undefined): string => {
  const heading = `<dt>${escape(column.label)}</dt>`
  if (measure === undefined) return `<div>${heading}<dd>—</dd><small>no run counts for it</small></div>`
  const numbers = runs.flatMap((run) =>
    countsFor(run.outline, column.key) ? (RunTable.valueOf(run, column) ?? []) : []
  )
  const [least, middle, most] = [measure.min, median(numbers), measure.max].map((value) =>
    RunTable.formatCell(column, value)
  )
  const counts = histogram(numbers)
  const highest = Math.max(...counts)
  const drawn = counts.map((count, bar) => {
    const size = (height * count) / highest
    return `<rect x="${bar * barWidth}" y="${height - size}" width="${barWidth - 1}" height="${size}"/>`
  })
  const label = `${column.label}: from ${least} to ${most}`
  const which =
    numbers.length === runs.length ? "every run" : `${number(numbers.length)} of ${number(runs.length)} runs`
  const ofSome = numbers.length === runs.length ? "" : ` of ${which}`
  const hint = measure.min === measure.max ? `in ${which}` : `the median${ofSome}; ${least} to ${most}`
  return `<div>${heading}<dd>${middle}${isStarred(measure, runs.length) ? "*" : ""}</dd><small>${sentence(hint)}</small>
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

/** The warnings in the header of a page. */
export const warningParagraphs = (warnings: ReadonlyArray<string>): string =>
  warnings.map((warning) => `<p><strong>Warning:</strong> ${escape(warning)}.</p>`).join("")

const row = (run: Run, { columns, pageOf }: OverviewData): ReadonlyArray<string> => {
  const { complete, seed, valid } = run.outline
  const isGood = hasPassed(run.outline)
  const verdict = `${valid === true ? "valid" : valid === false ? "not valid" : "validity unknown"}, ${complete ? "complete" : "not complete"}`
  const outcome = isJudged(run.outline) ? formatVerdict(run.outline).toLowerCase() : verdict
  const cells = columns.map((column) => {
    const value = RunTable.valueOf(run, column)
    return sortableCell(value === undefined ? "—" : RunTable.formatCell(column, value), value)
  })
  const link = sortableCell(`<a href="${escape(pageOf(seed))}">${seed}</a>`, seed)
  return [link, `<td data-value="${isGood ? 1 : 0}">${badge(isGood, outcome)}</td>`, ...cells]
}

/** The page as HTML. */
export const overview = (data: OverviewData): string => {
  const { columns, command, heading, parent, runs } = data
  const outlines = runs.map(({ outline }) => outline)
  const figures = measures(runs)
  const good = outlines.filter(hasPassed).length
  const all = runs.length
  // A run that has failed may be shown by its second run, so a run that has passed names the goal.
  const judged = outlines.filter(isJudged)
  const challenge = (judged.find(hasPassed) ?? judged[0])?.challenge
  const goal = challenge === undefined ? "valid and complete" : `passed challenge ${nameOf(challenge)}`
  const hasStar = columns.some(({ key }) => isStarred(figures[key], all))
  return document(
    `maelstrom-gossip, ${number(all)} runs`,
    `<header>${backlink(parent)}
<h1>${number(all)} runs <span class="verdict">${badge(good === all, `${number(good)} of ${number(all)} ${goal}`)}</span></h1>
<p>${sentence(heading)}</p>
<pre>${escape(command)}</pre>
${warningParagraphs(RunWarnings.of(outlines))}
</header>
<dl>
${columns.map((column) => distribution(column, runs, figures[column.key])).join("\n")}
</dl>
<section><h2>Runs</h2><p>Click a column header to sort by it. A seed links to the page of its run. ${escape(RunTable.legend(outlines, columns))} ${hasStar ? starLegend : ""}</p>
${sortableTable(
  ["seed", "verdict", ...columns.map(({ label }) => label)],
  runs.map((run) => row(run, data))
)}</section>`,
    { programs: [program] }
  )
}
