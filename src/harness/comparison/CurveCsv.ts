/**
 * The infection curves of a comparison as CSV, for a chart of one's own.
 */
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import { json } from "../report/page/Html.ts"
import * as Csv from "./Csv.ts"
import * as Rows from "./Rows.ts"

const columns = ["ms", "coverage"]

const decodePlotData = Schema.decodeUnknownOption(
  Schema.fromJsonString(Schema.Struct({ curves: Schema.Array(Schema.Struct({ shares: Schema.Array(Schema.Finite) })) }))
)

/**
 * Whether this CSV was written with this page of a comparison: it has exactly the coverages that the page embeds. A
 * file's name and header prove nothing, because a user would choose the same.
 */
export const belongsToPage = (csv: string, html: string): boolean => {
  const [, data] = /<script type="application\/json" id="data">([^<]*)</.exec(html) ?? []
  const embedded = Option.getOrUndefined(decodePlotData(data))?.curves.flatMap(({ shares }) => shares) ?? []
  const [, ...lines] = csv.trimEnd().split("\n")
  const written = lines.map((line) => Number(line.split(",").at(-1)))
  return embedded.length > 0 && json(written) === json(embedded)
}

/** Has a line for each step of each curve, at the curve's own `stepMs`. Undefined if no variant has a curve. */
export const format = (comparison: Rows.Comparison): string | undefined => {
  const lines = comparison.rows.flatMap(({ curve, variant }) =>
    curve === undefined
      ? []
      : curve.shares.map((share, step) => [...Object.values(variant), step * curve.stepMs, share])
  )
  return lines.length === 0 ? undefined : Csv.format([[...Rows.namesOf(comparison), ...columns], ...lines])
}
