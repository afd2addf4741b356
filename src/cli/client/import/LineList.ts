/**
 * Reads a list line by line, as `import` does without `--column` and `--where`.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { sectionOf } from "./Actions.ts"
import { isAddress } from "./Addresses.ts"
import * as Hosts from "./Hosts.ts"
import * as Layout from "./Layout.ts"
import * as Lines from "./Lines.ts"
import type { List, Placed } from "./List.ts"
import * as ListLines from "./ListLines.ts"
import type { Source } from "./Source.ts"
import { type Row, Survey, type Table } from "./Survey.ts"
import * as Csv from "./table/Csv.ts"
import * as Shape from "./table/Shape.ts"
import * as Verdicts from "./Verdicts.ts"

/** A line as a row. Only a line that begins with an address has cells: a name in the P2P format may have any words. */
export const toRow = (line: Lines.Line, split: (line: Lines.Line) => Csv.Cells): Row => {
  const [{ fields, raw, text }, [first = ""]] = [line, line.fields]
  return {
    text,
    split: () => {
      if (fields.length === 1 && !Lines.columnSeparator.test(raw)) return []
      if (!(isAddress(first) || Hosts.sink.test(first))) return []
      // The `;` of nginx's `192.0.2.1 0;` is part of the action.
      return /\s[01];$/.test(text) ? [text] : split(line)
    }
  }
}

/** Splits a line with spaces between its columns. The first cell is the whole line, so that phrases stay whole. */
const toWords = ({ fields, text }: Lines.Line): Csv.Cells => [text, ...fields.slice(1)]

/** The headings of a list, and how to split its lines. */
const columnsOf = (shape: Shape.Shape): Table & { readonly split: (line: Lines.Line) => Csv.Cells } => {
  const [headings, { separator }] = [shape.header?.cells ?? [], shape]
  // Below a header, `#` in a cell hides no later cell.
  if (headings.length > 1) return { headings, shape, split: ({ raw }) => Csv.splitLine(raw, separator) }
  // A header such as `IP Blocked Comment` shows a table with spaces between its columns.
  const [, words] = /^#*\s*(?:ip(?: address)?|address|cidr|network|domain|host)\s+(\S.*)/i.exec(headings[0] ?? "") ?? []
  return words === undefined || /^address$/i.test(words) || shape.width > 1
    ? { headings: [], shape, split: ({ text }) => Csv.splitLine(text, separator) }
    : { headings: ["", ...words.split(/\s+/)], shape: undefined, split: toWords }
}

/** Reads ahead to find the layout, and the columns that say whether to block. */
export const open = Effect.fnUntraced(function* (source: Source): Effect.fn.Return<List, Process.UsageError> {
  const [lines, shape] = [Lines.read(source), yield* Shape.detect(source, [])]
  const { split, ...table } = columnsOf(shape)
  const survey = new Survey(table)
  const layout = yield* Layout.detect(lines, (line) => {
    if (line.number !== shape.header?.firstLine || sectionOf(line.text)) survey.add(toRow(line, split))
  })
  const policy = survey.conclude()
  const begin: List["begin"] = () => {
    const filter = Verdicts.makeFilter(policy)
    const read = (line: Lines.Line): Placed => ({
      place: `line ${line.number}`,
      ...filter(toRow(line, split), ListLines.read(line, layout))
    })
    return { outcomes: Stream.map(lines, (chunk) => chunk.map(read)), summarise: () => [] }
  }
  const rows = Stream.map(Shape.readRows(source, shape), (chunk) => chunk.filter((row) => Shape.isData(shape, row)))
  const description = Layout.describe(layout)
  return { format: layout.format, description, table: { shape, column: undefined, rows }, begin }
})
