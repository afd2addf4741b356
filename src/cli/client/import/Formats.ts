/**
 * Names the format of an input that `import` has refused, from its beginning. The remedy is a flag, or a recipe in
 * docs/service/COMMANDS.md. Nothing is imported by these guesses, so a wrong one costs only a wrong hint.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { addressLike, isAddress, isRange } from "./line/Addresses.ts"
import * as Forms from "./line/Forms.ts"
import * as Layout from "./line/Layout.ts"
import * as Lines from "./line/Lines.ts"
import type { List } from "./List.ts"
import type { Source } from "./Source.ts"
import * as ColumnHint from "./table/ColumnHint.ts"
import * as Columns from "./table/Columns.ts"
import * as Shape from "./table/Shape.ts"
import * as Where from "./table/Where.ts"

/** The end of a refusal, such as "it is a page of HTML; download …". Undefined if the format is unknown. */
type Hint = Effect.Effect<string | undefined, Process.UsageError>

/** The beginning of an input: its first chunks, and its first lines. */
interface Sample {
  readonly head: string
  readonly lines: ReadonlyArray<Lines.Line>
}

/** Finds an address that a recipe would drop. */
type FindDropped = (sample: Sample) => string | undefined

/** Whether `import` reads a line as it is. No host name begins like Adblock's part of a URL, `-ads.js`. */
const isEntry = (line: Lines.Line): boolean =>
  !/^[-_]/.test(line.text) && Result.getOrUndefined(Forms.read(line, Layout.plain))?.addresses[0] !== undefined

const findEntry: FindDropped = ({ lines }) => lines.find(isEntry)?.text

/** A recipe that rearranges columns keeps a line with nothing but an address. */
const findEntryWithText: FindDropped = ({ lines }) => lines.find((line) => !isAddress(line.raw) && isEntry(line))?.text

/** The pattern captures the strings of JSON that a recipe does not take. */
const findString = (pattern: RegExp, { head }: Sample): string | undefined =>
  Array.from(head.matchAll(pattern), ([, text = ""]) => text).find(isAddress)

/** A format, the name of its recipe, and what that recipe would drop. */
type Recipe = readonly [format: string, name: string, findDropped?: FindDropped]

/** Names a recipe, unless it would drop an address: the import of its output would then succeed without a word. */
const advise = ([format, name, findDropped]: Recipe, sample?: Sample): string => {
  const dropped = sample && findDropped?.(sample)
  return dropped === undefined
    ? `it is ${format}; convert it with the recipe "${name}" in docs/service/COMMANDS.md#other-formats`
    : `it is ${format}, but also has plain addresses such as ${Columns.show(dropped)}, so no recipe in ` +
        "docs/service/COMMANDS.md#other-formats fits; import those addresses separately, or adapt a recipe to keep them"
}

const accessRules: Recipe = ["a list of access rules, as of nginx or Apache", "access-rules", findEntry]
const adblockRules: Recipe = ["a list of Adblock rules", "adblock", findEntry]

/** A format that the first chunks of an input show. */
type ByHead = readonly [pattern: RegExp, hint: Recipe | string]

const ofAnyInput: ReadonlyArray<ByHead> = [
  [/\0/, "it is binary, or UTF-16 without a byte order mark; save it as text or CSV, in UTF-8"],
  [/^\s*\{.*"kvs":\s*\[/s, ["a dump of etcd", "etcd"]],
  [/^\s*\[\s*\{(?=.*"key":)(?=.*"flags":\s*\d)/is, ["a dump of Consul", "consul"]]
]

const ofList: ReadonlyArray<ByHead> = [
  [/^\s*\[Adblock/i, adblockRules],
  [/^[\s[]*\{\s*"(?:key|value)":(?=.*"(?:key|value)":)/s, "it has entries with keys and values; leave out --value"],
  [
    /^\s*\[\s*\{\s*["}]/,
    ["a JSON array of objects", "json-field", (all) => findString(/\},\s*"([^"]*)"\s*[,\]]/g, all)]
  ],
  [/^\s*\{\s*"(?!cidr")/, ["a JSON document", "json-networks", (all) => findString(/"([^\s"/]*)(?=")/g, all)]]
]

/** A format that most lines show. */
type ByLines = readonly [isRule: (line: Lines.Line) => boolean, recipe: Recipe]

const beginsWith =
  (pattern: RegExp) =>
  ({ text }: Lines.Line): boolean =>
    pattern.test(text)

const ofRules: ReadonlyArray<ByLines> = [
  [({ raw, text }) => /^(?:\|\||@@)/.test(text) || Forms.cosmeticRule.test(raw), adblockRules],
  [beginsWith(/^(?:address|server|local)=/), ["a configuration of dnsmasq", "dnsmasq", findEntry]],
  [beginsWith(/^local-(?:zone|data):\s/), ["a configuration of Unbound", "unbound", findEntry]],
  [beginsWith(/^(?:allow|deny|require(?: not)? (?:ip|host)) /i), accessRules],
  // Some programs read such numbers as octal, so `import` does not drop the zeros by itself.
  [beginsWith(/^(?=[\d.]*\b0\d)\d+(?:\.\d+){3}/), ["a list of addresses with leading zeros", "zeros"]],
  [
    ({ fields: [first, last] }) => isRange(`${first}-${last}`) && !last?.startsWith("255."),
    ["a table whose rows begin with two addresses, perhaps the ends of a range", "ranges", findEntryWithText]
  ]
]

const ofWords: ByLines = [
  ({ text }) => text.split(/\s+/).findIndex(isAddress) > 0,
  ["a table with white space between its columns", "columns", findEntryWithText]
]

/** Whether at least half of the lines that matter are rules. Other directives of a configuration do not matter. */
const fits = (lines: ReadonlyArray<Lines.Line>, [isRule]: ByLines): boolean => {
  const others = lines.filter((line) => !isRule(line))
  return lines.length - others.length >= Math.max(1, others.filter(({ text }) => addressLike.test(text)).length)
}

/** Recognises a compressed input, before its bytes are taken for lines or cells. */
export const ofCompressed = (source: Source): Hint =>
  Effect.map(Stream.runHead(source), (head) =>
    Option.exists(head, ([first, second]) => first === 0x1f && second === 0x8b)
      ? advise(["compressed with gzip", "gzip"])
      : undefined
  )

/**
 * Recognises a refused input. `list` is undefined if the input was read as JSON entries. `helps` tries a value of
 * `--column` on the whole input.
 */
export const ofRefused = Effect.fnUntraced(function* (
  source: Source,
  list: List | undefined,
  helps: (column: string) => Effect.Effect<boolean>
): Effect.fn.Return<string | undefined, Process.UsageError> {
  if (list?.format === "html") {
    return "it is a page of HTML; download the list itself, which a page may link to as raw or plain text"
  }
  const text = Lines.decode(source)
  const head = yield* text.pipe(Stream.filter(Boolean), Stream.take(4), Stream.mkString)
  const sample: Sample = { head, lines: yield* Lines.sample(text) }
  if (list?.format === "apache") return advise(accessRules, sample)
  const [, byHead] = [...ofAnyInput, ...(list ? ofList : [])].find(([pattern]) => pattern.test(head)) ?? []
  if (byHead !== undefined) return Predicate.isString(byHead) ? byHead : advise(byHead, sample)
  if (list === undefined || list.format === "array") return undefined
  // A list that was read line by line may be a table after all, with its addresses in a later column.
  const { column, shape } = list.table ?? { column: undefined, shape: yield* Shape.detect(text, []) }
  const rows = Shape.readData(text, shape).pipe(Stream.ignore, Stream.flattenIterable)
  const chosen = Stream.filter(rows, ({ cells }) => Where.matches(list.conditions, cells))
  const hint = ColumnHint.find(shape, column, yield* Stream.runCollect(Stream.take(chosen, 100)))
  const byColumn = hint !== undefined && (yield* helps(hint.name)) ? hint.text : undefined
  // The user has said that it is a table, so other formats are out of the question.
  if (column !== undefined && shape.width > 1) return byColumn
  const [, recipe] = [...ofRules, ...(byColumn ? [] : [ofWords])].find((format) => fits(sample.lines, format)) ?? []
  return recipe === undefined ? byColumn : advise(recipe, sample)
})
