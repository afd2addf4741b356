/**
 * Reads a list line by line, as `import` does without `--column` and `--where`.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import * as Hosts from "./Hosts.ts"
import * as Layout from "./Layout.ts"
import * as Lines from "./Lines.ts"
import type { List, Placed } from "./List.ts"
import * as ListLines from "./ListLines.ts"
import type { Source } from "./Source.ts"
import * as Csv from "./table/Csv.ts"
import { Differences } from "./table/Differences.ts"
import * as Shape from "./table/Shape.ts"

/** Whether a list of this format can be a table. JSON and P2P cannot, and in a hosts file, tabs are only spacing. */
const mayHaveColumns = ({ format }: Layout.Layout, { separator }: Shape.Shape): boolean =>
  format === "plain" || (format === "hosts" && separator !== "\t")

/** The cell with the address: the first cell that is not empty, or the cell after the `0.0.0.0` of a hosts line. */
const addressIndexOf = (cells: Csv.Cells, { format }: Layout.Layout): number =>
  format === "hosts" && Hosts.sink.test(cells[0] ?? "") ? 1 : cells.findIndex((cell) => cell !== "")

/** Decides whether a separator makes columns, or is only punctuation in remarks and comments. Mutable. */
class ColumnEvidence {
  /** The number of lines like `192.0.2.1,spam`, minus the number of lines like `192.0.2.1 spam, seen twice`. */
  #balance = 0
  #isInAllLines = true

  add(text: string, separator: string): void {
    const end = text.indexOf(separator)
    this.#isInAllLines &&= end !== -1
    if (/ [^\s.:-]+(?!\S)/.test(end === -1 ? text : text.slice(0, end))) this.#balance--
    else if (end !== -1) this.#balance++
  }

  hasColumns(): boolean {
    return this.#isInAllLines || this.#balance > 0
  }
}

/** Reads ahead to find the layout. */
export const open = Effect.fnUntraced(function* (source: Source): Effect.fn.Return<List, Process.UsageError> {
  const lines = Lines.read(source)
  const [layout, shape] = [yield* Layout.detect(lines), yield* Shape.detect(source, [])]
  const { separator } = shape
  const begin: List["begin"] = ({ summarises }) => {
    const leaveOutAllowed = ListLines.makeAllowFilter(layout)
    const differences = summarises && mayHaveColumns(layout, shape) ? new Differences(shape) : undefined
    const evidence = layout.header?.raw.includes(separator) ? undefined : new ColumnEvidence()
    const read = (line: Lines.Line): Placed => {
      const outcome = leaveOutAllowed(line, ListLines.read(line, layout))
      if (differences !== undefined) {
        evidence?.add(line.text, separator)
        const cells = Csv.splitLine(line.raw, separator)
        differences.add(outcome, cells, addressIndexOf(cells, layout))
      }
      return { place: `line ${line.number}`, outcome }
    }
    return {
      outcomes: Stream.map(lines, (chunk) => chunk.map(read)),
      summarise: () => (evidence?.hasColumns() === false ? [] : (differences?.describe() ?? []))
    }
  }
  const rows = Stream.map(Shape.readRows(source, shape), (chunk) => chunk.filter((row) => Shape.isData(shape, row)))
  const { format, isAllowlist } = layout
  return { format, isAllowlist, description: Layout.describe(layout), table: { shape, column: undefined, rows }, begin }
})
