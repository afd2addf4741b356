/**
 * Advises the user how to import an input that was refused. The user may put a suggested shell command into a daily
 * job, so the input is read once more, to check that the command is right for every line.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as Encoding from "../../../../node/text/Encoding.ts"
import * as Process from "../../../Process.ts"
import * as Lines from "../Lines.ts"
import type { List } from "../List.ts"
import type { Source } from "../Source.ts"
import type { Advice, Adviser, Awk } from "./Adviser.ts"
import * as Json from "./Json.ts"
import * as Rules from "./Rules.ts"
import * as Tables from "./Tables.ts"

type Found = Effect.Effect<Advice | undefined, Process.UsageError>

const gzip: Advice = { format: "compressed with gzip", remedy: "import what it contains", command: "gzip -dc < FILE" }

const html: Advice = {
  format: "a page of HTML",
  remedy: "download the list itself, which a page may link to as raw or plain text"
}

const headOf = (source: Source): Effect.Effect<Buffer, Process.UsageError> =>
  Effect.map(Stream.runHead(source), (chunk) => Buffer.from(Option.getOrElse(chunk, () => new Uint8Array())))

/** Builds awk commands that first strip a byte order mark and carriage returns, which awk would treat as text. */
const awkFor =
  (head: string): Awk =>
  (program, separator) =>
    [
      separator === undefined ? "awk '" : `awk -F'${separator}' '`,
      head.startsWith("\uFEFF") ? String.raw`{ sub(/^\357\273\277/, "") } ` : "",
      String.raw`{ sub(/ *\r?$/, "") } ${program}' FILE`
    ].join("")

const addLines = (source: Source, advisers: ReadonlyArray<Adviser>): Effect.Effect<void, Process.UsageError> =>
  Stream.runForEach(Lines.read(source), (lines) => Effect.sync(() => advisers.forEach(({ add }) => lines.forEach(add))))

/** Replaces an awk command if awk cannot read the lines of an input that begins with `head`. */
const replaceIfAwkCannotRead = (advice: Advice | undefined, head: Buffer): Advice | undefined => {
  const isReadable = !/^(?:fffe|feff)/.test(head.toString("hex", 0, 2)) && !/\r[^\n]/.test(head.toString())
  if (advice?.command === undefined || isReadable) return advice
  return { format: advice.format, remedy: "convert it to UTF-8 with line feeds, and try again for further advice" }
}

/** The advice for a compressed input, whose lines are not worth reading. */
export const forCompressed = (source: Source): Found =>
  Effect.map(headOf(source), (head) => (head.toString("hex", 0, 2) === "1f8b" ? gzip : undefined))

/** Finds the advice for a refused input. `list` is undefined if the input was read as JSON entries. */
export const find: (source: Source, list: List | undefined) => Found = Effect.fnUntraced(function* (file, list) {
  if (list?.layout.format === "html") return html
  const source = Encoding.toUtf8(file, Process.usage)
  const [bytes, head] = [yield* headOf(file), (yield* headOf(source)).toString()]
  if (/^\s*(?:\{\s*"|\[\s*["{[])/.test(head)) {
    return (
      Json.forDump(head) ??
      (yield* Json.forAddressArray(source, head)) ??
      (list && (yield* Json.forObjectArray(source, head))) ??
      (yield* Json.forNetworks(source))
    )
  }
  if (list === undefined) return undefined
  const awk = awkFor(head)
  if (list.layout.format === "apache") {
    const apache = Rules.makeApacheAdviser()
    yield* addLines(source, [apache])
    return replaceIfAwkCannotRead(apache.advise(awk), bytes)
  }
  const table = yield* Tables.adviseColumn(list.table)
  // The user has said that it is a table, so other formats are out of the question.
  if (list.table.column !== undefined && list.table.shape.width > 1) return table
  const [rules, ranges, words] = [Rules.makeAdvisers(), Rules.makeRangeAdviser(), Tables.makeWordAdviser()]
  yield* addLines(source, [...rules, ranges, words])
  const byWords = words.advise(awk)
  // If tabs only align the columns, or alternate with spaces, awk finds the addresses and `--column` does not.
  const byColumn = byWords?.command !== undefined && !table?.fitsAllRows ? undefined : table
  // If every line is a range, `--column` would import only one end of each.
  const byRanges = ranges.advise(awk)
  const forTable = byRanges?.command === undefined ? (byColumn ?? byRanges ?? byWords) : byRanges
  return replaceIfAwkCannotRead(rules.flatMap(({ advise }) => advise(awk) ?? [])[0] ?? forTable, bytes)
})

/** A command comes last, so that it can be copied. */
export const describe = ({ command, format, remedy }: Advice): string =>
  `it is ${format}; ${remedy}${command === undefined ? "" : `: ${command}`}`
