/** Calls that have ended take no memory. */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, it } from "@effect/vitest"
import * as Clock from "effect/Clock"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { awake, read } from "./Calls.ts"

it.effect("100,000 calls that time out leak no memory", () =>
  Effect.gen(function* () {
    setFlagsFromString("--expose-gc")
    const collect: unknown = runInNewContext("gc")
    const heap = () => {
      if (typeof collect !== "function") return assert.fail("there is no collector to call")
      collect()
      return process.memoryUsage().heapUsed
    }
    // Every call creates an error, and capturing its stack takes longer than the call.
    const { stackTraceLimit } = Error
    yield* Effect.addFinalizer(() => Effect.sync(() => (Error.stackTraceLimit = stackTraceLimit)))
    Error.stackTraceLimit = 0
    const { calls, run, sent } = yield* awake
    // The test clock takes 200 µs to wake one sleeper.
    const instantClock = { ...(yield* Clock.Clock), sleep: () => Effect.yieldNow }
    const batch = Effect.gen(function* () {
      const all = Array.from({ length: 100 }, () => Effect.flip(read("x")))
      const calling = yield* Effect.all(all, { concurrency: "unbounded" }).pipe(
        Effect.provideService(Clock.Clock, instantClock),
        run,
        Effect.forkChild({ startImmediately: true })
      )
      assert.strictEqual(yield* calls, 100)
      assert.deepStrictEqual([...new Set((yield* Fiber.join(calling)).map((error) => error._tag))], ["Timeout"])
      assert.strictEqual(yield* calls, 0)
      assert.lengthOf(yield* sent, 100)
    })
    yield* batch
    const before = heap()
    yield* Effect.repeat(batch, { times: 998 })
    const left = heap() - before
    // A closure and a map entry for each would be 10 MB.
    assert.isBelow(left, 2_000_000)
  })
)
