/** Many large uploads at once. */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Latch from "effect/Latch"
import { limits } from "../../../src/service/http/Limits.ts"
import * as Uploads from "../../../src/service/http/Uploads.ts"
import { begin, fitting, lengthOf, nextTurn, pass } from "./Uploading.ts"

it.effect.each([
  { count: 40, bytes: 60_000, isChunked: false },
  { count: 500, bytes: 60_000, isChunked: true },
  { count: 60, bytes: 1_000_000, isChunked: false }
])("slow uploads that pause for seconds all succeed: %j", ({ bytes, count, isChunked }) =>
  Effect.gen(function* () {
    const receive = Uploads.make()
    const uploads = yield* Effect.replicateEffect(begin(receive, isChunked ? undefined : bytes, lengthOf), count)
    for (let part = 0; part < 10; part++) {
      for (const { incoming } of uploads) incoming.write(new Uint8Array(bytes / 10))
      yield* pass(2500)
    }
    for (const { incoming } of uploads) incoming.end()
    assert.deepStrictEqual(yield* Fiber.joinAll(uploads.map(({ fiber }) => fiber)), Arr.replicate(bytes, count))
  })
)

it.effect("beyond the limit, large uploads are left unread, and get their turns in the order of their arrival", () =>
  Effect.gen(function* () {
    const receive = Uploads.make()
    const written = yield* Latch.make()
    const order: Array<number> = []
    const head = 2 * limits.smallBodyBytes
    const fibers = yield* Effect.forEach(
      Arr.range(1, 4 * fitting),
      Effect.fnUntraced(function* (index) {
        const use = () => Effect.suspend(() => (order.push(index), written.await))
        const { fiber, incoming } = yield* begin(receive, limits.bodyBytes, use)
        incoming.write(new Uint8Array(head))
        incoming.end(new Uint8Array(limits.bodyBytes - head))
        yield* Effect.andThen(nextTurn, nextTurn)
        return fiber
      })
    )
    assert.closeTo(order.length, 2 * fitting, 1)
    const small = yield* begin(receive, 1, lengthOf)
    small.incoming.end("1")
    assert.strictEqual(yield* Fiber.join(small.fiber), 1)
    yield* written.open
    yield* Fiber.joinAll(fibers)
    assert.deepStrictEqual(order, Arr.range(1, 4 * fitting))
  })
)
