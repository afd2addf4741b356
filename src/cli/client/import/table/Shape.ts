/**
 * Finds the separator and the header of a table from its first lines. The messages, `--column` and `--where`
 * all use this module, so a column name that a message prints means the same column in a flag.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Order from "effect/Order"
import * as Stream from "effect/Stream"
import type * as Process from "../../../Process.ts"
import { addressLike, beginsWithAddress, isAddress, kindOf } from "../line/Addresses.ts"
import { hasDefanged } from "../line/Defanged.ts"
import * as Lines from "../line/Lines.ts"
import * as Csv from "./Csv.ts"

/** How a table is laid out. */
export interface Shape {
  readonly separator: string
  readonly header: Csv.Row | undefined
  /** The first row that is neither empty nor a comment. It may be a title or the header. */
  readonly firstRow: Csv.Row | undefined
  /** The number of cells in the first row of data with an address, or else in the header. */
  readonly width: number
}

/** The shape of a list without separators, whose columns have only numbers. */
export const ofList: Shape = { separator: ",", header: undefined, firstRow: undefined, width: 1 }

/** Whether the name of a column is a number rather than a heading. */
export const isNumber = (name: string): boolean => /^\s*\d+\s*$/.test(name)

/** Removes the leading `#` and the quotes of a heading, and collapses its white space. A lone `#` is kept. */
export const cleanHeading = (cell: string): string =>
  cell
    .trim()
    .replace(/^#+\s*(?=[^#])/, "")
    .replace(/^"(.*)"$/s, "$1")
    .replaceAll(/\s+/g, " ")

/** Whether a name that the user has typed means this heading. */
export const isSameHeading = (name: string, cell: string): boolean =>
  cleanHeading(name).toLowerCase() === cleanHeading(cell).toLowerCase()

/** A line of dashes, as below the header of a table in Markdown, counts as empty. */
const isEmpty = ({ cells }: Csv.Row): boolean => cells.every((cell) => /^(?::?-+:?)?$/.test(cell))

const hasAddress = ({ cells }: Csv.Row): boolean => cells.some(beginsWithAddress)

const commentStart = /^[\s"']*(?:[#;!]|\/\/|sep=)/

/** If `;` is the separator, a row that begins with it may just have an empty first cell. */
export const isComment = (row: Csv.Row): boolean =>
  commentStart.test(row.raw) && (row.cells[0] !== "" || !hasAddress(row))

/**
 * Whether a leading `;` ends an empty first cell, and does not begin a comment. `;192.0.2.999;yes` has no valid
 * address, but is as wide as the table, so it must be reported as an invalid row.
 */
const lacksFirstCell = ({ separator, width }: Shape, { cells, raw }: Csv.Row): boolean =>
  separator === ";" && cells.length === width && /^;\S/.test(raw)

/** Whether a row is below the header, and is neither empty nor a comment. */
export const isData = (shape: Shape, row: Csv.Row): boolean =>
  row.firstLine > (shape.header?.firstLine ?? 0) && !isEmpty(row) && (!isComment(row) || lacksFirstCell(shape, row))

/** The item with the highest rank. Later numbers of a rank break ties, and then the first item wins. */
const bestOf = <A>(items: ReadonlyArray<A>, rankOf: (item: A) => ReadonlyArray<number | boolean>): A | undefined =>
  Arr.sortWith(items, (item) => rankOf(item).map((part) => -Number(part)), Arr.makeOrder(Order.Number))[0]

const countNames = (row: Csv.Row | undefined, names: ReadonlyArray<string>): number =>
  names.filter((name) => row?.cells.some((cell) => isSameHeading(name, cell))).length

/**
 * Counts the cells that look like headings. Such a cell has a letter before any digit, unlike a date or a count. It
 * does not look like an address, and does not occur in the same column of `data`.
 */
const countHeadings = ({ cells }: Csv.Row, data: ReadonlyArray<Csv.Row> = []): number =>
  cells.filter(
    (cell, index) =>
      /^\P{N}*\p{L}/u.test(cell) && !addressLike.test(cell) && !data.some((row) => row.cells[index] === cell)
  ).length

const hasIp = (row: Csv.Row | undefined): boolean =>
  row?.cells.some((cell) => kindOf(cell.split(" ", 1)[0] ?? "") === "ip") ?? false

/** Whether each comma of a row, if it has any, is followed by a space. */
const hasSpacedCommas = ({ raw }: Csv.Row): boolean => !/,(?! )/.test(raw)

/** A signature of the row's first address, such as its column. A title's signature differs from those of the data. */
const addressFormOf = ({ cells }: Csv.Row): string => {
  const index = cells.findIndex(beginsWithAddress)
  return [index, cells[index]?.includes("@"), cells[index]?.includes(" "), cells.length > 1].join()
}

/**
 * The rows with an address, except for titles such as `Owner,ann@corp.example`. A row counts as a title if it has no IP
 * address, a full row of headings follows it, and no row below those headings has the same `addressFormOf`.
 */
const findData = (rows: ReadonlyArray<Csv.Row>): ReadonlyArray<Csv.Row> => {
  const content = rows.filter((row) => !isComment(row))
  const addressed = content.filter(hasAddress)
  const forms = addressed.map(addressFormOf)
  const titleCounts = content.map((row) => {
    const count = addressed.findIndex(({ firstLine }) => firstLine >= row.firstLine)
    const below = addressed.slice(count)
    if (count < 1 || below[0] === row || countHeadings(row, below) < (below[0]?.cells.length ?? 0)) return 0
    return forms.slice(0, count).some((form, at) => forms.includes(form, count) || hasIp(addressed[at])) ? 0 : count
  })
  return addressed.slice(Math.max(0, ...titleCounts))
}

const hasAddressAt = ({ cells }: Csv.Row, index: number): boolean =>
  beginsWithAddress(cells[index] ?? "") || hasDefanged(cells[index] ?? "")

const beginsWithDigit = (text: string): boolean => /^\d/.test(text)

/** The addresses after the cell at `index`. Among plain words, a capitalised `Reg.Date` is a heading instead. */
const addressesAfter = ({ cells }: Csv.Row, index: number): ReadonlyArray<string> => {
  const words = cells.slice(index + 1).flatMap((cell) => cell.split(" "))
  const hasNumber = words.some(beginsWithDigit)
  return words.filter((word) => (beginsWithAddress(word) || hasDefanged(word)) && (hasNumber || !/^\p{Lu}/u.test(word)))
}

/**
 * Whether a row with a heading at `index` also has data. If it is the only row, it is then a table that has lost its
 * line breaks. Otherwise it is a title such as `IP,192.0.2.1`: more such addresses follow, below the real header.
 */
const hasOwnData = (row: Csv.Row, below: ReadonlyArray<Csv.Row>, index: number): boolean => {
  const kinds: ReadonlyArray<string | undefined> = hasIp(row)
    ? ["ip"]
    : addressesAfter(row, index).map((address) => kindOf(address))
  if (below.length === 0) return kinds.length > 0
  const dataAt = below.findIndex(
    (other) => hasAddressAt(other, index) && other.cells.some((cell) => isAddress(cell) && kinds.includes(kindOf(cell)))
  )
  const mayBeHeader = (other: Csv.Row): boolean => {
    const cells = other.cells.slice(0, row.cells.length).filter((cell) => cell !== "")
    if (!other.cells[index] || (isComment(other) && hasSpacedCommas(other))) return false
    // `dest.ip,source.ip` is a header, but `a.example,yes` is data.
    if (hasAddressAt(other, index)) return cells.every(beginsWithAddress)
    return !cells.some(beginsWithDigit) && new Set(cells).size === cells.length
  }
  return dataAt > 0 && below.slice(0, dataAt).some(mayBeHeader)
}

/**
 * A heading such as `S.No` looks like a domain, so its row passes for the first row of data. Returns that row if it is
 * the header after all: in the column to import, it has a heading with an address below. If a different row with the
 * user's names passes this test too, either row may be a title such as `Domain,corp.example`, so none is returned.
 */
const findHeaderInData = (
  rows: ReadonlyArray<Csv.Row>,
  [first, second]: ReadonlyArray<Csv.Row>,
  names: ReadonlyArray<string>,
  column = `${(second?.cells.findIndex(beginsWithAddress) ?? 0) + 1}`
): Csv.Row | undefined => {
  const indexIn = ({ cells }: Csv.Row): number =>
    isNumber(column) ? Number(column) - 1 : cells.findIndex((cell) => isSameHeading(column, cell))
  const candidates = rows.filter((row, at) => {
    if (countNames(row, names) < Math.max(1, countNames(first, names))) return false
    const index = indexIn(row)
    const hasAddressBelow = rows.slice(at + 1).some((below) => hasAddressAt(below, index))
    const isHeading = kindOf(column) === "domain" || !hasAddressAt(row, index)
    return isHeading && (hasAddressBelow || rows.length === 1)
  })
  const [header] = candidates
  if (header === undefined || candidates.some(({ raw }) => raw !== first?.raw)) return undefined
  return hasOwnData(header, rows.slice(rows.indexOf(header) + 1), indexIn(header)) ? undefined : header
}

/**
 * The header is the row with the most of the user's names. Failing that, it is the row above the first address that has
 * the most headings, since a title has few. It may be a comment, as `#domain,#severity` is.
 *
 * In a tie the upper row wins. A header that is taken for data is reported as invalid, but data that is taken for the
 * header would be lost in silence.
 */
const findHeader = (
  rows: ReadonlyArray<Csv.Row>,
  data: ReadonlyArray<Csv.Row>,
  names: ReadonlyArray<string>,
  lines: ReadonlyArray<string>,
  headerInData: Csv.Row | undefined
): Csv.Row | undefined => {
  const [first, second] = data
  const isAbove = (row: Csv.Row): boolean => row.firstLine < (first?.firstLine ?? 0)
  const looksLikeHeader = (row: Csv.Row): boolean => {
    // A text without addresses may be an error message, which must not pass for an empty table. It gets a header only
    // if the user has named headings, since these must then be found in it.
    if (first === undefined) return names.length > 0 && !isComment(row) && countHeadings(row) > 1
    const hasMistypedAddress = first.cells.some(
      (cell, index) => beginsWithAddress(cell) && addressLike.test(row.cells[index] ?? "")
    )
    const hasFittingWidth = !isComment(row) || (row.cells.length > 1 && row.cells.length === first.cells.length)
    return isAbove(row) && countHeadings(row) > 0 && hasFittingWidth && !hasMistypedAddress
  }
  // A row with a domain can be the header if IP addresses follow it, or if the user names a heading like `source.ip`.
  const mayBeNamed = (row: Csv.Row): boolean =>
    isAbove(row) ||
    !hasAddress(row) ||
    row === headerInData ||
    (row === first && !hasIp(row) && (hasIp(second) || names.some(beginsWithAddress)))
  // Signs that a row is a title rather than the header: it has another width than the data, it has a space after each
  // comma as prose does, or empty rows separate it from the data.
  const countTitleSigns = (row: Csv.Row): number =>
    first === undefined
      ? 0
      : Number(row.cells.length !== first.cells.length) +
        Number(hasSpacedCommas(row) && !hasSpacedCommas(first)) +
        lines.slice(row.lastLine, first.firstLine).filter((line) => /^[\s",;|]*$/.test(line)).length
  return bestOf(
    rows.filter((row) => looksLikeHeader(row) || (countNames(row, names) > 0 && mayBeNamed(row))),
    (row) => [
      countNames(row, names),
      isAbove(row),
      row === headerInData,
      Math.min(countHeadings(row, data), first?.cells.length ?? Infinity),
      !isComment(row),
      -countTitleSigns(row)
    ]
  )
}

/** The limits of the sample. `contentLines` skips comments and blank lines, since a long licence may come first. */
const maxSample = { contentLines: 200, lines: 2000, chars: 2 * Lines.maxLineLength }

const readSample = (text: Lines.Text): Effect.Effect<ReadonlyArray<string>, Process.UsageError> =>
  Effect.suspend(() => {
    let lineCount = 0
    let charCount = 0
    return text.pipe(
      Stream.takeUntil(({ length }) => (charCount += length) > maxSample.chars),
      Stream.splitLines,
      Stream.takeUntil((line) => /^\s*[^\s#!/]/.test(line) && ++lineCount === maxSample.contentLines),
      Stream.take(maxSample.lines),
      Stream.runCollect
    )
  })

/**
 * Splits the sample into rows. After an unclosed quote, it goes on line by line. Otherwise the right separator would
 * yield few rows, and `detect` might prefer a wrong separator.
 */
const splitSample = Effect.fnUntraced(function* (lines: ReadonlyArray<string>, separator: string) {
  const rows = yield* Csv.read(Stream.make(lines.join("\n")), separator).pipe(
    Stream.ignore,
    Stream.flattenIterable,
    Stream.runCollect
  )
  const lastLine = rows.at(-1)?.lastLine ?? 0
  const rest = lines.slice(lastLine).map((raw, index): Csv.Row => {
    const number = lastLine + index + 1
    return { firstLine: number, lastLine: number, raw, cells: Csv.splitLine(raw, separator) }
  })
  return [...rows, ...rest].filter((row) => !isEmpty(row))
})

/**
 * In `; IP ; Action`, the first `;` marks a comment, and its empty cell would shift each heading to the next column.
 * Unlike an empty first heading, that mark makes the header wider than most rows.
 */
const dropCommentMark = (header: Csv.Row, data: ReadonlyArray<Csv.Row>): Csv.Row => {
  const narrower = data.filter(({ cells }) => cells.length < header.cells.length)
  const hasMark = header.cells[0] === "" && header.raw.trimStart().startsWith(";") && 2 * narrower.length > data.length
  return hasMark ? { ...header, cells: header.cells.slice(1) } : header
}

const isAddressCell = (cell: string): boolean => beginsWithAddress(cell) && !Lines.columnSeparator.test(cell)

/** Reads the first lines of a table. `names` are the columns that the user has named, including `column`. */
export const detect = Effect.fnUntraced(function* (
  text: Lines.Text,
  names: ReadonlyArray<string>,
  column?: string
): Effect.fn.Return<Shape, Process.UsageError> {
  const lines = yield* readSample(text)
  const headings = names.filter((name) => !isNumber(name))
  const tryOut = (separator: string) =>
    Effect.map(splitSample(lines, separator), (rows) => {
      const data = findData(rows)
      const content = rows.filter((row) => !isComment(row))
      const header = findHeader(rows, data, headings, lines, findHeaderInData(rows, data, headings, column))
      const width = (data[0] ?? header ?? content[0])?.cells.length ?? 1
      const split = content.filter(({ cells }) => cells.length > 1)
      const rank = [
        countNames(header, headings),
        split.filter(({ cells }) => cells.some(isAddressCell)).length,
        split.filter(({ cells }) => cells.length === width).length,
        width,
        header?.cells.length ?? 0
      ]
      const shape = { separator, header: header && dropCommentMark(header, data), firstRow: content[0], width }
      return { shape, rank }
    })
  const others = Lines.separators.filter((sep) => sep !== "," && lines.some((line) => line.includes(sep)))
  const comma = yield* tryOut(",")
  return (bestOf([comma, ...(yield* Effect.forEach(others, tryOut))], ({ rank }) => rank) ?? comma).shape
})

/** The rows of a table that are below its header, and are neither empty nor comments. */
export const readData = (text: Lines.Text, shape: Shape): Stream.Stream<ReadonlyArray<Csv.Row>, Process.UsageError> =>
  Stream.map(Csv.read(text, shape.separator), (chunk) => chunk.filter((row) => isData(shape, row)))
