/**
 * Names the format of an input that `import` has refused, from its beginning. The remedy is a flag, or a recipe in
 * docs/COMMANDS.md. Nothing is imported by these guesses, so a wrong one costs only a wrong hint.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import type * as Process from "../../Process.ts"
import { addressLike, isAddress, isRange } from "./Addresses.ts"
import * as Lines from "./Lines.ts"
import type { List } from "./List.ts"
import { cosmeticRule } from "./ListLines.ts"
import type { Source } from "./Source.ts"
import * as ColumnHint from "./table/ColumnHint.ts"

/** The end of a refusal, such as "it is a page of HTML; download …". Undefined if the format is unknown. */
type Hint = Effect.Effect<string | undefined, Process.UsageError>

const withRecipe = (format: string, recipe: string): string =>
  `it is ${format}; convert it with the recipe "${recipe}" in docs/COMMANDS.md#other-formats`

const accessRules = withRecipe("a list of access rules, as of nginx or Apache", "access-rules")
const adblockRules = withRecipe("a list of Adblock rules", "adblock")

/** A format that the first chunk of an input shows. */
type ByHead = readonly [pattern: RegExp, hint: string]

const ofAnyInput: ReadonlyArray<ByHead> = [
  [/\0/, "it is binary, or UTF-16 without a byte order mark; save it as text or CSV, in UTF-8"],
  [/^\s*\{.*"kvs":\s*\[/s, withRecipe("a dump of etcd", "etcd")],
  [/^\s*\[\s*\{(?=.*"key":)(?=.*"flags":\s*\d)/is, withRecipe("a dump of Consul", "consul")]
]

const ofList: ReadonlyArray<ByHead> = [
  [/^\s*\[Adblock/i, adblockRules],
  [/^[\s[]*\{\s*"(?:key|value)":(?=.*"(?:key|value)":)/s, "it has entries with keys and values; leave out --value"],
  [/^\s*\[\s*\{\s*["}]/, withRecipe("a JSON array of objects", "json-field")],
  [/^\s*\{\s*"(?!cidr")/, withRecipe("a JSON document", "json-networks")]
]

/** A format that most lines show. */
type ByLines = readonly [isRule: (line: Lines.Line) => boolean, hint: string]

const beginsWith =
  (pattern: RegExp) =>
  ({ text }: Lines.Line): boolean =>
    pattern.test(text)

const ofRules: ReadonlyArray<ByLines> = [
  [({ raw, text }) => /^(?:\|\||@@)/.test(text) || cosmeticRule.test(raw), adblockRules],
  [beginsWith(/^(?:address|server|local)=/), withRecipe("a configuration of dnsmasq", "dnsmasq")],
  [beginsWith(/^local-(?:zone|data):\s/), withRecipe("a configuration of Unbound", "unbound")],
  [beginsWith(/^(?:allow|deny|require(?: not)? (?:ip|host)) /i), accessRules],
  // Some programs read such numbers as octal, so `import` does not drop the zeros by itself.
  [beginsWith(/^(?=[\d.]*\b0\d)\d+(?:\.\d+){3}/), withRecipe("a list of addresses with leading zeros", "zeros")],
  [
    ({ fields: [first, last] }) => isRange(`${first}-${last}`) && !last?.startsWith("255."),
    withRecipe("a table whose rows begin with two addresses, perhaps the ends of a range", "ranges")
  ]
]

const ofWords: ByLines = [
  ({ text }) => text.split(/\s+/).findIndex(isAddress) > 0,
  withRecipe("a table with white space between its columns", "columns")
]

const sampleLines = 1000

/** Whether at least half of the lines that matter are rules. Other directives of a configuration do not matter. */
const fits = (lines: ReadonlyArray<Lines.Line>, [isRule]: ByLines): boolean => {
  const others = lines.filter((line) => !isRule(line))
  return lines.length - others.length >= Math.max(1, others.filter(({ text }) => addressLike.test(text)).length)
}

/** Recognises a compressed input, before its bytes are taken for lines or cells. */
export const ofCompressed = (source: Source): Hint =>
  Effect.map(Stream.runHead(source), (head) =>
    Option.exists(head, ([first, second]) => first === 0x1f && second === 0x8b)
      ? withRecipe("compressed with gzip", "gzip")
      : undefined
  )

/** Recognises a refused input. `list` is undefined if the input was read as JSON entries. */
export const ofRefused: (source: Source, list: List | undefined) => Hint = Effect.fnUntraced(function* (source, list) {
  if (list?.format === "html") {
    return "it is a page of HTML; download the list itself, which a page may link to as raw or plain text"
  }
  if (list?.format === "apache") return accessRules
  const head = Option.getOrElse(yield* Stream.runHead(Stream.filter(Lines.decode(source), Boolean)), () => "")
  const byHead = [...ofAnyInput, ...(list ? ofList : [])].find(([pattern]) => pattern.test(head))
  if (byHead !== undefined || list?.table === undefined) return byHead?.[1]
  const byColumn = yield* ColumnHint.find(list.table)
  // The user has said that it is a table, so other formats are out of the question.
  if (list.table.column !== undefined && list.table.shape.width > 1) return byColumn
  const lines = yield* Lines.read(source).pipe(Stream.flattenIterable, Stream.take(sampleLines), Stream.runCollect)
  return (
    ofRules.find((format) => fits(lines, format))?.[1] ?? byColumn ?? (fits(lines, ofWords) ? ofWords[1] : undefined)
  )
})
