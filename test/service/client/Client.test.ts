/** The window of writes in flight, on a simulated link. */
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import { bytesOfWrite, ClientError, writeAll } from "../../../src/service/client/Client.ts"

const bytesPerMs = 2_000_000 / 8 / 1000
const roundTripMs = 100
const options = { concurrency: 500, isRefusal: () => false, bytesOf: bytesOfWrite }

it.effect.each([
  { what: "values of 20 kB", count: 150, key: "k", value: "x".repeat(20_000) },
  { what: "values with three bytes a character", count: 100, key: "k", value: "€".repeat(10_000) },
  { what: "long keys", count: 500, key: "k".repeat(1000), value: "x".repeat(2000) },
  { what: "values that are larger than the window", count: 3, key: "k", value: "x".repeat(1_100_000) }
])("on a link of 2 Mbit/s, writes of $what keep the link busy, and each takes less than 5 s", ({ count, key, value }) =>
  Effect.gen(function* () {
    const transferMs = Buffer.byteLength(key + value) / bytesPerMs
    let linkFreeAtMs = 0
    const latenciesMs: Array<number> = []
    const put = () =>
      Effect.flatMap(Clock.currentTimeMillis, (nowMs) => {
        linkFreeAtMs = Math.max(linkFreeAtMs, nowMs) + transferMs
        const latencyMs = linkFreeAtMs + roundTripMs - nowMs
        latenciesMs.push(latencyMs)
        return Effect.sleep(latencyMs)
      })
    const writes = Arr.replicate({ key, value, ttlMs: undefined }, count)
    const writing = yield* Effect.forkChild(writeAll(writes, put, options))
    while (writing.pollUnsafe() === undefined) yield* TestClock.adjust(50)
    assert.lengthOf(latenciesMs, count)
    assert.isBelow(Math.max(...latenciesMs), 5000)
    assert.isBelow(linkFreeAtMs, 1.1 * count * transferMs)
  })
)

it.effect("writes that wait for the window are not sent after another write has timed out", () =>
  Effect.gen(function* () {
    let sentCount = 0
    const put = () => (sentCount++, Effect.delay(Effect.fail(new ClientError({ message: "timed out" })), 5000))
    const writes = Arr.replicate({ key: "k", value: "x".repeat(600_000), ttlMs: undefined }, 3)
    const writing = yield* Effect.forkChild(writeAll(writes, put, options))
    while (writing.pollUnsafe() === undefined) yield* TestClock.adjust(1000)
    assert.deepStrictEqual(
      (yield* Fiber.join(writing)).map(({ _tag }) => _tag),
      ["Unanswered", "Unanswered", "Unanswered"]
    )
    assert.strictEqual(sentCount, 1)
  })
)
