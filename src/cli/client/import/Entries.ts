/**
 * The entries of `import`, from any of its formats: JSON Lines, a JSON array, or a list of addresses.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import * as Encoding from "../../../node/text/Encoding.ts"
import type { Client } from "../../../service/client/Client.ts"
import { limits, Put } from "../../../service/map/Messages.ts"
import * as Ttl from "../../../service/map/Ttl.ts"
import * as Process from "../../Process.ts"
import * as ValueLines from "../ValueLines.ts"
import { type Finding, invalid, type Pass } from "./Findings.ts"
import { begins, JsonArray, type Parsed } from "./JsonArray.ts"
import * as List from "./List.ts"
import type { Source } from "./Source.ts"

const Entry = Schema.Struct({
  key: Put.fields.key,
  value: Put.fields.value,
  version: Schema.optionalKey(Schema.String),
  ttl_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.ttlMs }))),
  node: Schema.optionalKey(Schema.String)
}).check(Ttl.isNotZero)

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeEntry = Schema.decodeUnknownResult(Entry, { onExcessProperty: "error" })

const toFinding = ({ place, value }: Parsed): Finding => {
  const advice = '; each entry is an object of its own, {"key": …, "value": …}'
  const entry = Result.flatMap(value, (json) =>
    Result.mapError(decodeEntry(json), ({ issue }) => Issue.format(issue) + advice)
  )
  return Result.isSuccess(entry) ? { _tag: "Entry", entry: { place, ...entry.success } } : invalid(place, entry.failure)
}

/** Reads JSON Lines or a JSON array. Leading blank chunks go to both parsers, to keep their line numbers right. */
const readJson = (source: Source, limit: Client["limit"]): Pass =>
  Stream.suspend(() => {
    const lines = new ValueLines.Reader(limit)
    const array = new JsonArray(limit)
    const placed = (item: ValueLines.Item): Parsed => ({ place: ValueLines.placeOf(item), value: item.value })
    let isArray: boolean | undefined
    const split = (chunk: Uint8Array): ReadonlyArray<Parsed> => {
      isArray ??= begins(chunk)
      if (isArray === undefined) return [...lines.push(chunk).map(placed), ...array.push(chunk)]
      return isArray ? array.push(chunk) : lines.push(chunk).map(placed)
    }
    return Stream.map(source, split).pipe(
      Stream.concat(Stream.sync(() => (isArray === true ? array.end() : lines.end().map(placed)))),
      Stream.map((items) => items.map(toFinding))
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

/**
 * Detects the format of the input. Without `template` (`--value`), the input is JSON entries. With it, the input is a
 * list of addresses.
 */
export const recognise = Effect.fnUntraced(function* (
  bytes: Source,
  limit: Client["limit"],
  template: List.Template | undefined,
  query: List.Query
): Effect.fn.Return<Recognised, Process.UsageError> {
  const source = Encoding.toUtf8(bytes, (reason) => Process.usage(`the input ${reason}`))
  if (template === undefined) return { source, list: undefined, pass: readJson(source, limit) }
  const list = yield* List.open(source, query)
  return { source, list, pass: List.read(list, template) }
})
