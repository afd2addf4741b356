/**
 * `POST /v1/keys`: sets many keys, each by a write of its own.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import * as RateLimitedWarning from "../../../node/runtime/diagnostics/RateLimitedWarning.ts"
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

/** The minimum time between two warnings about `ttl_ms: 0`. */
const warningIntervalMs = 10_000

// Clients write 0 for "never expires", and Go sends 0 for an unset field. The response counts such a key as written.
const zeroTtlWarning =
  "a batch (POST /v1/keys) has an entry with ttl_ms: 0, so its key expires at once, and the key's old value is " +
  "gone too; leave ttl_ms out if the key must not expire"

/** Makes the function that carries out the body of a request. */
export const make = Effect.fnUntraced(function* (map: Api<Value>) {
  const warn = yield* RateLimitedWarning.make(warningIntervalMs)

  /**
   * Writes an entry, and returns its refusal, if any. A shutdown fails the whole request instead, because the node
   * would refuse all further entries too.
   */
  const put = ({
    key,
    node,
    ttl_ms,
    value
  }: Entry): Effect.Effect<Problems.Problem | undefined, Problems.Unavailable> => {
    if (node !== undefined) return Effect.succeed(announced)
    // A list reports `ttl_ms: 0` in a key's last millisecond, and must still be valid as input here.
    const ttl = ttl_ms === 0 ? 1 : ttl_ms
    // The cast is safe: the schema leaves `value` unchecked, but the body was parsed as JSON.
    return Effect.matchEffect(Problems.mapRefusal(map.put(key, value as Value, { ttl })), {
      onSuccess: () => (ttl_ms === 0 ? Effect.as(warn(zeroTtlWarning), undefined) : Effect.undefined),
      onFailure: (refusal) => (refusal._tag === "Unavailable" ? Effect.fail(refusal) : Effect.succeed(refusal))
    })
  }

  return Effect.fnUntraced(function* (body: Value) {
    const { entries } = yield* Effect.mapError(
      decodeStrictly(body),
      ({ issue }) => new Problems.BadRequest({ detail: Issue.format(issue) })
    )
    return respond(yield* Effect.forEach(entries, put, { concurrency: maxPutsInFlight }))
  })
})
