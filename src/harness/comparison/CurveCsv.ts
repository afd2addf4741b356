/**
 * The infection curves of a comparison as CSV, for a chart of one's own.
 */
import * as Csv from "./Csv.ts"
import * as Rows from "./Rows.ts"

const columns = ["ms", "coverage"]

/** Whether a text begins with the header that {@link format} writes for varied flags, as in `fanout,ms,coverage`. */
export const hasHeader = (text: string): boolean => {
  const [firstLine = ""] = text.split("\n", 1)
  return firstLine.endsWith(`,${columns.join(",")}`)
}

/** Has a line for each point of each curve, at the curve's own resolution. Undefined if no variant has a curve. */
export const format = (comparison: Rows.Comparison): string | undefined => {
  const lines = comparison.rows.flatMap(({ curve, variant }) =>
    curve === undefined
      ? []
      : curve.shares.map((share, step) => [...Object.values(variant), step * curve.stepMs, share])
  )
  return lines.length === 0 ? undefined : Csv.format([[...Rows.namesOf(comparison), ...columns], ...lines])
}
