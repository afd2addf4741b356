import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import * as FifoSemaphore from "../../../src/service/http/FifoSemaphore.ts"

it.effect(
  "the semaphore admits tasks in order as they fit, runs an oversized task alone, and skips an interrupted one",
  () =>
    Effect.gen(function* () {
      const whenRoom = FifoSemaphore.make(10).run
      const started: Array<number> = []
      const work = (weight: number) =>
        Effect.andThen(
          Effect.sync(() => started.push(weight)),
          Effect.sleep("1 second")
        )
      const take = (weight: number) => Effect.forkChild(whenRoom(weight, work(weight)), { startImmediately: true })
      const fibers = yield* Effect.forEach([4, 5, 99, 8, 1, 9], take)
      yield* Fiber.interruptAll(fibers.slice(3, 4))
      for (const expected of [[4, 5], [99], [1, 9]]) {
        assert.deepStrictEqual(started.splice(0), expected)
        yield* TestClock.adjust("1 second")
        yield* TestClock.adjust(0)
      }
    })
)
