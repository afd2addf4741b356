/**
 * The entries of `import`, from any of its formats: JSON Lines, a JSON array, or a list of addresses.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Client } from "../../../service/client/Client.ts"
import { limits, Put } from "../../../service/map/Messages.ts"
import type * as Process from "../../Process.ts"
import * as ValueLines from "../ValueLines.ts"
import { AddressList, isHostsFile, type Template } from "./AddressList.ts"
import * as Formats from "./Formats.ts"
import { begins, JsonArray } from "./JsonArray.ts"
import type { Source } from "./Source.ts"
import type { Item, Parsed, Splitter } from "./Splitter.ts"

const Entry = Schema.Struct({
  key: Put.fields.key,
  value: Put.fields.value,
  version: Schema.optionalKey(Schema.String),
  ttl_ms: Schema.optionalKey(Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limits.ttlMs }))),
  node: Schema.optionalKey(Schema.String)
})

/** An entry, and where in the input it is. */
export type Placed = typeof Entry.Type & { readonly place: string }

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeEntry = Schema.decodeUnknownResult(Entry, { onExcessProperty: "error" })

/** What a pass finds in its input. A message begins with its place. */
export type Finding =
  | { readonly _tag: "Entry"; readonly entry: Placed }
  | { readonly _tag: "Invalid"; readonly message: string; readonly format: Formats.Format | undefined }
  | { readonly _tag: "Warning"; readonly message: string }

/** The findings of each chunk. It reads the input anew each time that it is run. */
export type Pass = Stream.Stream<ReadonlyArray<Finding>, Process.UsageError>

const toFinding = (item: Item, advice: string): Finding => {
  const { place } = item
  if ("warning" in item) return { _tag: "Warning", message: `${place}: ${item.warning}` }
  const entry = Result.flatMap(item.value, (json) =>
    Result.mapError(decodeEntry(json), ({ issue }) => Issue.format(issue) + advice)
  )
  return Result.isSuccess(entry)
    ? { _tag: "Entry", entry: { place, ...entry.success } }
    : { _tag: "Invalid", message: `${place}: ${entry.failure}`, format: item.format }
}

/** Reads JSON, as lines or as an array. Both get the blank chunks at the beginning, because they count lines. */
const makeJsonSplitter = (limit: Client["limit"]): Splitter => {
  const [lines, array] = [new ValueLines.Reader(limit), new JsonArray(limit)]
  const placed = (item: ValueLines.Item): Parsed => ({ place: ValueLines.placeOf(item), value: item.value })
  let isArray: boolean | undefined
  // A dump of another store may be one value that is too large to be parsed, so its beginning tells.
  let format: Formats.Format | undefined
  const withFormat = (item: Parsed): Parsed => ({ ...item, format })
  return {
    push: (chunk) => {
      if (isArray === undefined) [isArray, format] = [begins(chunk), Formats.ofJson(new TextDecoder().decode(chunk))]
      return [
        ...(isArray === true ? [] : lines.push(chunk).map(placed)),
        ...(isArray === false ? [] : array.push(chunk))
      ].map(withFormat)
    },
    end: () => (isArray === true ? array.end() : lines.end().map(placed)).map(withFormat)
  }
}

/** With a template, the input is a list of addresses. */
export const read = (source: Source, limit: Client["limit"], template: Template | undefined): Pass =>
  Effect.gen(function* () {
    const splitter =
      template === undefined ? makeJsonSplitter(limit) : new AddressList(template, yield* isHostsFile(source))
    const advice = template === undefined ? '; each entry is an object of its own, {"key": …, "value": …}' : ""
    return Stream.concat(
      Stream.map(source, (chunk) => splitter.push(chunk)),
      Stream.sync(() => splitter.end())
    ).pipe(Stream.map((items) => items.map((item) => toFinding(item, advice))))
  }).pipe(Stream.unwrap)
