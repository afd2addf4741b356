/**
 * Advice for a table whose addresses are not in its first column. It splits lines as awk will, which knows no quotes.
 */
import * as Words from "../../../../node/text/Words.ts"
import * as Actions from "../Actions.ts"
import { isAddress, kindOf } from "../Addresses.ts"
import type { Line } from "../Lines.ts"
import type { Advice, Adviser, Awk } from "./Adviser.ts"

/** A column that has had an address in every row so far. */
interface Column {
  readonly index: number
  readonly first: string
  /** Up to `sampleSize`. A column with few different addresses has the sources of the list, or its tags. */
  readonly distinct: Set<string>
  /** Otherwise the first is a heading that looks like a domain, such as `source.ip`. */
  repeatsKind: boolean
}

const sampleSize = 100

const format = "CSV or another table"

const cellsOf = (raw: string, separator: string): ReadonlyArray<string> =>
  (separator === " " ? raw.trim().split(/[ \t]+/) : raw.split(separator)).map((cell) =>
    cell.trim().replaceAll(/^["']|["']?;?$/g, "")
  )

/** What follows a URL is about that URL: its reporter, or a host of which only one file is listed. */
const candidatesOf = (cells: ReadonlyArray<string>): ReadonlyArray<Column> => {
  const url = cells.findIndex((cell) => cell.includes("://"))
  return cells.flatMap((first, index) =>
    isAddress(first) && (url === -1 || index < url)
      ? [{ index, first, distinct: new Set([first]), repeatsKind: false }]
      : []
  )
}

const makeAdviser = (separator: string): Adviser => {
  const actionOf = Actions.makeReader()
  /** By column: a line without an address, of which the command would print something all the same. */
  const badLines = new Map<number, number>()
  const addressCounts = new Set<number>()
  let columns: ReadonlyArray<Column> | undefined
  let [rowCount, denyCount, otherCount, leftmostIndex] = [0, 0, 0, Infinity]
  let allowingLine: number | undefined
  let undeniedLine: number | undefined

  const add = (line: Line): void => {
    if (columns?.length === 0 || leftmostIndex === 0) return
    const [cells, action] = [cellsOf(line.raw, separator), actionOf(line)]
    const indices = new Set(cells.flatMap((cell, index) => (isAddress(cell) ? index : [])))
    if (indices.size === 0 && !line.fields.some(isAddress)) {
      otherCount++
      for (const [index, cell] of cells.entries()) if (/[.:]/.test(cell)) badLines.set(index, line.number)
      return
    }
    rowCount++
    addressCounts.add(indices.size)
    leftmostIndex = Math.min(leftmostIndex, [...indices][0] ?? 0)
    if (action === "allow" || action === "exception" || cellsOf(line.text, separator).some(Actions.mayAllow)) {
      allowingLine ??= line.number
    }
    if (action === "deny") denyCount++
    else undeniedLine ??= line.number
    for (const column of columns ?? []) {
      const cell = cells[column.index] ?? ""
      if (column.distinct.size < sampleSize) column.distinct.add(cell)
      column.repeatsKind ||= kindOf(cell) === kindOf(column.first)
    }
    columns = columns?.filter(({ index }) => indices.has(index)) ?? candidatesOf(cells)
  }

  const advise = (awk: Awk): Advice | undefined => {
    const fits = ({ distinct, first, repeatsKind }: Column): boolean =>
      2 * distinct.size > Math.min(rowCount, sampleSize) && (rowCount === 1 || repeatsKind || kindOf(first) === "ip")
    const numbers = (columns ?? []).filter(fits).map(({ index }) => `${index + 1}`)
    const [number, badLine] = [`${leftmostIndex + 1}`, badLines.get(leftmostIndex)]
    // If the first column with addresses does not fit, a later one is no substitute.
    if (numbers[0] !== number || leftmostIndex === 0 || rowCount < otherCount) return undefined
    // Without real columns, a further address may be a further entry.
    if (separator === " " && addressCounts.size > 1) return undefined
    if (badLine !== undefined)
      return { format, remedy: `its column ${number} has addresses, but not on line ${badLine}` }
    // Where rows say that they block, one that does not may allow, by whatever word.
    if (2 * denyCount >= rowCount) allowingLine ??= undeniedLine
    if (allowingLine !== undefined) {
      return { format, remedy: `line ${allowingLine} may allow its address, so first remove such lines` }
    }
    if (numbers.length > 1) {
      return { format, remedy: `columns ${Words.shortList(numbers)} have addresses, so cut out the one that you mean` }
    }
    const program = String.raw`!/^[ \t"\047]*([#;!]|\/\/)/ && $${number} ~ /[.:]/ { print $${number} }`
    return {
      format,
      remedy: `import its column ${number}`,
      command: awk(program, separator === " " ? undefined : separator.replace("\t", String.raw`\t`))
    }
  }
  return { add, advise }
}

/** An adviser for each separator. */
export const makeAdvisers = (): ReadonlyArray<Adviser> => [",", '","', "\t", ";", "|", " "].map(makeAdviser)
