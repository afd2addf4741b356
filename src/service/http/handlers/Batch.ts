/**
 * `POST /v1/keys`: sets many keys, each by a write of its own.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Compiled from "../../../node/protocol/Compiled.ts"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type { BatchWriter } from "../../map/BatchWriter.ts"
import { Put } from "../../map/Messages.ts"
import { PutAllBody } from "../Api.ts"
import * as Pages from "../Pages.ts"
import * as Problems from "../Problems.ts"
import { printed, type Response } from "../Responses.ts"
import * as Texts from "../Texts.ts"

type Entry = (typeof PutAllBody.Type)["entries"][number]

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeStrictly = Schema.decodeUnknownEffect(PutAllBody, { onExcessProperty: "error" })

const decodePut = Compiled.decode(Put)

/** The entries of a chunk share one step and its fsync. A larger chunk would keep other clients waiting. */
const chunkSize = 256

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
    return shared.getOrInsert(text, text)
  })
  return listRefused(texts)
}

const listRefused = (texts: ReadonlyArray<string>): Response => {
  const indexes = [...texts.keys()].filter((index) => texts[index] !== "")
  const print = (index: number) => [`{"index":${index},`, texts[index] ?? ""]
  return printed(Texts.measure(Pages.partsOf("refused", indexes, print, { written: texts.length - indexes.length })))
}

/** The put for an entry, or the reason why it is not written. */
const putOf = ({ key, node, ttl_ms, value }: Entry): Result.Result<typeof Put.Type, Problems.Problem> => {
  if (node !== undefined) return Result.fail(announced)
  if (ttl_ms === 0) return Result.fail(expired)
  const put = decodePut(
    ttl_ms === undefined ? { type: "map_put", key, value } : { type: "map_put", key, value, ttl_ms }
  )
  return put instanceof Compiled.DecodeFailure
    ? Result.fail(Problems.ofRefusal("invalid", Issue.format(put.issue)))
    : Result.succeed(put)
}

/**
 * Writes entries, and returns the refusal of each, if it has one. A shutdown fails the whole request instead, because
 * the node would refuse all further entries too.
 */
const writeChunk = Effect.fnUntraced(function* (write: BatchWriter, entries: ReadonlyArray<Entry>) {
  const checked = entries.map(putOf)
  const refusals = (yield* write(Arr.getSuccesses(checked))).values()
  const problems = checked.map((one) => {
    if (Result.isFailure(one)) return one.failure
    const refusal = refusals.next().value
    return refusal && Problems.ofRefusal(refusal.kind, refusal.text)
  })
  const shutdown = problems.find((problem) => problem?._tag === "Unavailable")
  return shutdown === undefined ? problems : yield* shutdown
})

/** Carries out the body of a request. */
export const putAll = Effect.fnUntraced(function* (write: BatchWriter, body: Value) {
  const { entries } = yield* Effect.mapError(
    decodeStrictly(body),
    ({ issue }) => new Problems.BadRequest({ detail: Issue.format(issue) })
  )
  const refusals = yield* Effect.forEach(Arr.chunksOf(entries, chunkSize), (chunk) => writeChunk(write, chunk))
  return respond(refusals.flat())
})
