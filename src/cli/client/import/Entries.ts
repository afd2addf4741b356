/**
 * The entries of `import`, from any of its formats: JSON Lines, a JSON array, or a list of addresses.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import * as Encoding from "../../../node/text/Encoding.ts"
import type { Client } from "../../../service/client/Client.ts"
import { limits, Put } from "../../../service/map/Messages.ts"
import * as Ttl from "../../../service/map/Ttl.ts"
import * as Process from "../../Process.ts"
import * as ValueLines from "../ValueLines.ts"
import { expand } from "./Addresses.ts"
import { begins, JsonArray, type Parsed } from "./JsonArray.ts"
import * as LineList from "./LineList.ts"
import type * as List from "./List.ts"
import type { Source } from "./Source.ts"
import * as StringArray from "./StringArray.ts"
import * as Table from "./table/Table.ts"

const Entry = Schema.Struct({
  key: Put.fields.key,
  value: Put.fields.value,
  version: Schema.optionalKey(Schema.String),
  ttl_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.ttlMs }))),
  node: Schema.optionalKey(Schema.String)
}).check(Ttl.isNotZero)

/** An entry, and where in the input it is. */
export type Placed = typeof Entry.Type & { readonly place: string }

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeEntry = Schema.decodeUnknownResult(Entry, { onExcessProperty: "error" })

/** A result of reading the input. Each message begins with its position, such as `line 7`, except in a `Summary`. */
export type Finding =
  | { readonly _tag: "Entry"; readonly entry: Placed }
  | { readonly _tag: "Invalid"; readonly message: string; readonly isFatal?: boolean | undefined }
  | { readonly _tag: "Warning"; readonly message: string }
  | { readonly _tag: "Summary"; readonly message: string }

/** The findings of each chunk. It reads the input anew each time that it is run. */
export type Pass = Stream.Stream<ReadonlyArray<Finding>, Process.UsageError>

const toFinding = ({ place, value }: Parsed, advice = ""): Finding => {
  const entry = Result.flatMap(value, (json) =>
    Result.mapError(decodeEntry(json), ({ issue }) => Issue.format(issue) + advice)
  )
  return Result.isSuccess(entry)
    ? { _tag: "Entry", entry: { place, ...entry.success } }
    : { _tag: "Invalid", message: `${place}: ${entry.failure}` }
}

/** Reads JSON Lines or a JSON array. Leading blank chunks go to both parsers, to keep their line numbers right. */
const readJson = (source: Source, limit: Client["limit"]): Pass =>
  Stream.suspend(() => {
    const [lines, array] = [new ValueLines.Reader(limit), new JsonArray(limit)]
    const placed = (item: ValueLines.Item): Parsed => ({ place: ValueLines.placeOf(item), value: item.value })
    let isArray: boolean | undefined
    const split = (chunk: Uint8Array): ReadonlyArray<Parsed> => {
      isArray ??= begins(chunk)
      if (isArray === undefined) return [...lines.push(chunk).map(placed), ...array.push(chunk)]
      return isArray ? array.push(chunk) : lines.push(chunk).map(placed)
    }
    const advice = '; each entry is an object of its own, {"key": …, "value": …}'
    return Stream.map(source, split).pipe(
      Stream.concat(Stream.sync(() => (isArray === true ? array.end() : lines.end().map(placed)))),
      Stream.map((items) => items.map((item) => toFinding(item, advice)))
    )
  })

/** How an address becomes an entry: the key is `prefix` plus the address, and the value is `value`. */
export interface Template {
  readonly prefix: string
  readonly value: Value
}

const findingsOf = ({ isFatal, outcome, place }: List.Placed, { prefix, value }: Template): ReadonlyArray<Finding> => {
  if (Result.isFailure(outcome)) return [{ _tag: "Invalid", message: `${place}: ${outcome.failure}`, isFatal }]
  const { addresses, warning } = outcome.success
  const keys = addresses.flatMap(expand).map((address) => prefix + address)
  const entries = keys.map((key) => toFinding({ place, value: Result.succeed({ key, value }) }))
  return warning === undefined ? entries : [...entries, { _tag: "Warning", message: `${place}: ${warning}` }]
}

const readList = (list: List.List, template: Template): Pass =>
  Stream.suspend(() => {
    const { outcomes, summarise } = list.begin()
    return Stream.concat(
      Stream.map(outcomes, (chunk) => chunk.flatMap((one) => findingsOf(one, template))),
      Stream.sync(() => summarise().map((message): Finding => ({ _tag: "Summary", message })))
    )
  })

/** An input whose format is decided. */
export interface Recognised {
  /** The input in UTF-8. */
  readonly source: Source
  /** Undefined unless it is a list of addresses. */
  readonly list: List.List | undefined
  readonly pass: Pass
}

const openList = Effect.fnUntraced(function* (source: Source, query: Table.Query | undefined) {
  if (!(yield* StringArray.begins(source))) return yield* query ? Table.open(source, query) : LineList.open(source)
  if (query === undefined) return yield* StringArray.open(source)
  return yield* Process.usage("the input is a JSON array of strings, and no table; leave out --column and --where")
})

/**
 * Detects the format of the input. Without `template` (`--value`), the input is JSON entries. With it, the input is a
 * list of addresses, which is read as a table if there is also a `query` (`--column` or `--where`).
 */
export const recognise = Effect.fnUntraced(function* (
  bytes: Source,
  limit: Client["limit"],
  template: Template | undefined,
  query?: Table.Query
): Effect.fn.Return<Recognised, Process.UsageError> {
  const source = Encoding.toUtf8(bytes, (reason) => Process.usage(`the input ${reason}`))
  if (template === undefined) return { source, list: undefined, pass: readJson(source, limit) }
  const list = yield* openList(source, query)
  return { source, list, pass: readList(list, template) }
})
