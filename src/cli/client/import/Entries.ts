/**
 * The entries of `import`, from any of its formats: JSON Lines, a JSON array, or a list of addresses.
 */
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Client } from "../../../service/client/Client.ts"
import { limits, Put } from "../../../service/map/Messages.ts"
import * as ValueLines from "../ValueLines.ts"
import { AddressList, type Template } from "./AddressList.ts"
import { begins, JsonArray } from "./JsonArray.ts"
import type { Source } from "./Source.ts"
import type { Item, Splitter } from "./Splitter.ts"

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

const toEntry = ({ place, value }: Item, advice: string): Result.Result<Placed, string> =>
  Result.mapBoth(
    Result.flatMap(value, (json) => Result.mapError(decodeEntry(json), ({ issue }) => Issue.format(issue) + advice)),
    { onSuccess: (entry) => ({ place, ...entry }), onFailure: (reason) => `${place}: ${reason}` }
  )

/** Reads JSON, as lines or as an array. Both get the blank chunks at the beginning, because they count lines. */
const makeJsonSplitter = (limit: Client["limit"]): Splitter => {
  const [lines, array] = [new ValueLines.Reader(limit), new JsonArray(limit)]
  const placed = (item: ValueLines.Item): Item => ({ place: ValueLines.placeOf(item), value: item.value })
  let isArray: boolean | undefined
  return {
    push: (chunk) => {
      isArray ??= begins(chunk)
      return [
        ...(isArray === true ? [] : lines.push(chunk).map(placed)),
        ...(isArray === false ? [] : array.push(chunk))
      ]
    },
    end: () => (isArray === true ? array.end() : lines.end().map(placed))
  }
}

/** One pass over an input. Each element is an entry, or says where and why one is invalid. With a template, the input is a list of addresses. */
export const read = (source: Source, limit: Client["limit"], template: Template | undefined) =>
  Stream.suspend(() => {
    const splitter = template === undefined ? makeJsonSplitter(limit) : new AddressList(template)
    const advice = template === undefined ? '; each entry is an object of its own, {"key": …, "value": …}' : ""
    return Stream.concat(
      Stream.map(source, (chunk) => splitter.push(chunk)),
      Stream.sync(() => splitter.end())
    ).pipe(Stream.map((items) => items.map((item) => toEntry(item, advice))))
  })
