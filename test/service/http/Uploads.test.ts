import type { IncomingMessage } from "node:http"
import { PassThrough } from "node:stream"
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Latch from "effect/Latch"
import { limits } from "../../../src/service/http/Limits.ts"
import { problem } from "../../../src/service/http/Responses.ts"
import * as Uploads from "../../../src/service/http/Uploads.ts"

const nextTurn = Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))

it.effect("large uploads that wait get their slots in the order of their arrival", () =>
  Effect.gen(function* () {
    const [receive, written] = [yield* Uploads.make, yield* Latch.make()]
    const order: Array<number> = []
    const fibers = yield* Effect.forEach(
      Arr.range(1, 3 * limits.uploads),
      Effect.fnUntraced(function* (index) {
        const incoming = Object.assign(new PassThrough(), { headers: {} })
        const use = () =>
          Effect.andThen(
            Effect.sync(() => order.push(index)),
            written.await
          )
        const fiber = yield* Effect.forkChild(receive(incoming as unknown as IncomingMessage, limits.bodyBytes, use))
        incoming.write(new Uint8Array(2 * limits.smallBodyBytes))
        yield* Effect.andThen(nextTurn, nextTurn)
        incoming.end("x")
        return fiber
      })
    )
    yield* nextTurn
    assert.lengthOf(order, limits.uploads)
    yield* written.open
    yield* Fiber.joinAll(fibers)
    assert.deepStrictEqual(order, Arr.range(1, 3 * limits.uploads))
  })
)

it("an error that quotes a long part of its request is short, and keeps both ends", () => {
  const body = problem({ status: 400, detail: `entries: ${"x".repeat(900_000)} is unknown` }).content?.body ?? ""
  assert.isBelow(body.length, 5000)
  assert.match(body, /entries: x+…x+ is unknown/)
})
