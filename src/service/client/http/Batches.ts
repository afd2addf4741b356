/**
 * Sets many keys by `POST /v1/keys`: one batch after the other, and so on one connection.
 */
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import { byteLength, printCompact } from "../../../node/protocol/JsonText.ts"
import { limits } from "../../http/Limits.ts"
import { limits as mapLimits } from "../../map/Messages.ts"
import { type Outcome, type Write, written } from "../Client.ts"
import { type HttpError, isRefusal, type Requests } from "./Requests.ts"

const Reply = Schema.Struct({ refused: Schema.Array(Schema.Struct({ index: Schema.Int, detail: Schema.String })) })

const bodyOf = (entries: ReadonlyArray<string>): string => `{"entries":[${entries.join()}]}`

/**
 * The writes as JSON, in batches that fit into a request. A write that is too large for any request gets a batch of its
 * own.
 */
function* batchesOf(writes: ReadonlyArray<Write>): Iterable<ReadonlyArray<string>> {
  const roomBytes = limits.bodyBytes - bodyOf([]).length
  let batch: Array<string> = []
  let bytes = 0
  for (const { key, ttlMs, value } of writes) {
    const entry = printCompact(ttlMs === undefined ? { key, value } : { key, value, ttl_ms: ttlMs })
    const entryBytes = byteLength(entry) + ",".length
    if (batch.length === mapLimits.pageSize || (batch.length > 0 && bytes + entryBytes > roomBytes)) {
      yield batch
      batch = []
      bytes = 0
    }
    batch.push(entry)
    bytes += entryBytes
  }
  if (batch.length > 0) yield batch
}

const send = ({ json }: Requests, batch: ReadonlyArray<string>): Effect.Effect<ReadonlyArray<Outcome>, HttpError> =>
  json(Reply, { method: "POST", path: "/v1/keys", body: bodyOf(batch) }).pipe(
    Effect.map(({ refused }) => {
      const outcomes = new Map(
        refused.map(({ detail, index }): [number, Outcome] => [index, { _tag: "Refused", message: detail }])
      )
      return batch.map((_, index) => outcomes.get(index) ?? written)
    }),
    Effect.catchIf(isRefusal, ({ message }) => Effect.succeed(batch.map((): Outcome => ({ _tag: "Refused", message }))))
  )

/** Returns an outcome for each write, and sends no more after a batch without an answer. */
export const putAll = Effect.fnUntraced(function* (
  requests: Requests,
  writes: ReadonlyArray<Write>
): Effect.fn.Return<ReadonlyArray<Outcome>> {
  const outcomes: Array<Outcome> = []
  for (const batch of batchesOf(writes)) {
    const result = yield* Effect.result(send(requests, batch))
    if (Result.isFailure(result)) {
      const unanswered: Outcome = { _tag: "Unanswered", message: result.failure.message }
      return writes.map((_, index) => outcomes[index] ?? unanswered)
    }
    outcomes.push(...result.success)
  }
  return outcomes
})
