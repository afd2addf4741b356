/**
 * Results as a Markdown table.
 */

/** What one run has measured, by the id of its row. */
export type Sample = Readonly<Record<string, number>>

export type Goal = { readonly min: number } | { readonly max: number }

export interface Row {
  readonly id: string
  readonly label: string
  readonly goal?: Goal
}

/** By nearest rank. NaN if there are no values. */
export const quantile = (values: ReadonlyArray<number>, share: number): number =>
  values.toSorted((a, b) => a - b)[Math.ceil(share * values.length) - 1] ?? NaN

export const median = (values: ReadonlyArray<number>): number => quantile(values, 0.5)

/** Three significant digits, or all before the point. */
export const formatNumber = (value: number): string =>
  value.toLocaleString("en-US", value >= 100 ? { maximumFractionDigits: 0 } : { maximumSignificantDigits: 3 })

/** The median of the runs, and their range if they differ. */
export const formatRuns = (values: ReadonlyArray<number>): string => {
  if (values.length === 0) return "–"
  const [least, most] = [Math.min(...values), Math.max(...values)].map(formatNumber)
  return formatNumber(median(values)) + (least === most ? "" : ` (${least}–${most})`)
}

export const formatGoal = (goal: Goal | undefined): string => {
  if (goal === undefined) return ""
  return "min" in goal ? `at least ${goal.min}` : `at most ${goal.max}`
}

/** Whether the median of the runs meets the goal. */
export const formatMet = (goal: Goal | undefined, values: ReadonlyArray<number>): string => {
  if (goal === undefined || values.length === 0) return ""
  return ("min" in goal ? median(values) >= goal.min : median(values) <= goal.max) ? "yes" : "no"
}

export const formatSample = (sample: Sample): string =>
  Object.entries(sample)
    .map(([id, value]) => `${id} ${formatNumber(value)}`)
    .join(", ")

export const formatTable = (head: ReadonlyArray<string>, rows: ReadonlyArray<ReadonlyArray<string>>): string => {
  const widths = head.map((_, column) => Math.max(3, ...[head, ...rows].map((row) => row[column]?.length ?? 0)))
  return [head, widths.map((width) => "-".repeat(width)), ...rows]
    .map((row) => `| ${widths.map((width, column) => (row[column] ?? "").padEnd(width)).join(" | ")} |`)
    .join("\n")
}
