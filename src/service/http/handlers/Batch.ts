/**
 * `POST /v1/keys`: sets many keys, each by a write of its own.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type { Api } from "../../map/ReplicatedMap.ts"
import { PutAllBody } from "../Api.ts"
import * as Pages from "../Pages.ts"
import * as Problems from "../Problems.ts"
import { printed, type Response } from "../Responses.ts"
import * as Texts from "../Texts.ts"

type Entry = (typeof PutAllBody.Type)["entries"][number]

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeStrictly = Schema.decodeUnknownEffect(PutAllBody, { onExcessProperty: "error" })

/** Concurrent puts share their fsync. More than these would keep other clients waiting for too long. */
const maxPutsInFlight = 256

const announced = new Problems.Conflict({
  detail: "node: the entry is announced, and so only there while a process lives; without this field it is written"
})

const expired = new Problems.Gone({
  detail: "ttl_ms: the entry had expired when it was listed, so the key is left alone"
})

/** Equal refusals share one string, to save memory while the response waits for a slow client. */
const respond = (refusals: ReadonlyArray<Problems.Problem | undefined>): Response => {
  const shared = new Map<string, string>()
  const texts = refusals.map((refusal) => {
    if (refusal === undefined) return ""
    const text = JSON.stringify({ status: refusal.status, detail: refusal.detail ?? "" }).slice(1)
    if (!shared.has(text)) shared.set(text, text)
    return shared.get(text) ?? text
  })
  return listRefused(texts)
}

const listRefused = (texts: ReadonlyArray<string>): Response => {
  const indexes = [...texts.keys()].filter((index) => texts[index] !== "")
  const print = (index: number) => [`{"index":${index},`, texts[index] ?? ""]
  return printed(Texts.measure(Pages.partsOf("refused", indexes, print, { written: texts.length - indexes.length })))
}

/**
 * Writes an entry, and returns its refusal, if any. A shutdown fails the whole request instead, because the node would
 * refuse all further entries too.
 */
const put = (
  map: Api<Value>,
  { key, node, ttl_ms, value }: Entry
): Effect.Effect<Problems.Problem | undefined, Problems.Unavailable> => {
  if (node !== undefined) return Effect.succeed(announced)
  if (ttl_ms === 0) return Effect.succeed(expired)
  // The cast is safe: the schema leaves `value` unchecked, but the body was parsed as JSON.
  return Effect.matchEffect(Problems.mapRefusal(map.put(key, value as Value, { ttl: ttl_ms })), {
    onSuccess: () => Effect.undefined,
    onFailure: (refusal) => (refusal._tag === "Unavailable" ? Effect.fail(refusal) : Effect.succeed(refusal))
  })
}

/** Carries out the body of a request. */
export const putAll = Effect.fnUntraced(function* (map: Api<Value>, body: Value) {
  const { entries } = yield* Effect.mapError(
    decodeStrictly(body),
    ({ issue }) => new Problems.BadRequest({ detail: Issue.format(issue) })
  )
  return respond(yield* Effect.forEach(entries, (entry) => put(map, entry), { concurrency: maxPutsInFlight }))
})
