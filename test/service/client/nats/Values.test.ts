/** `read` at a node that restarts between two pages. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Values from "../../../../src/service/client/nats/Values.ts"
import type { Requests } from "../../../../src/service/nats/Requests.ts"

it.effect.each([
  { later: [1, null, 3, 4, 5], isComplete: true },
  { later: [3, 4, 1, null], isComplete: false },
  { later: [4], isComplete: false }
])("read returns all values or fails, if the node has $later after the first page", ({ isComplete, later }) =>
  Effect.gen(function* () {
    const ask: Requests["ask"] = (_, { reply, request }) => {
      const all = request["after"] === 0 ? [1, null, 3, 4] : later
      const from = Math.min(Number(request["after"] ?? 0), all.length)
      const messages = all.slice(from, from + 2)
      const body = { type: `${request.type}_ok`, node: "a", messages, next: from + messages.length }
      return Effect.orDie(Schema.decodeEffect(reply)(body))
    }
    const { values } = Values.make({ ask, askAll: () => Effect.never }, "a")
    const result = yield* Effect.result(Stream.runCollect(Stream.flattenIterable(values)))
    assert.deepStrictEqual<unknown>(Result.getOrUndefined(result), isComplete ? later : undefined)
  })
)
