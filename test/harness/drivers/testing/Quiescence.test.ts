/**
 * Quiescence detection.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Queue from "effect/Queue"
import * as Ref from "effect/Ref"
import * as Scheduler from "effect/Scheduler"
import * as Quiescence from "../../../../src/harness/drivers/testing/Quiescence.ts"

describe("Quiescence", () => {
  it.effect("`Quiescence.await` completes when every fiber is blocked, however often they have woken each other", () =>
    Effect.gen(function* () {
      const quiescence = yield* Quiescence.make
      yield* Effect.gen(function* () {
        const count = yield* Ref.make(0)
        const there = yield* Queue.unbounded<number>()
        const back = yield* Queue.unbounded<number>()
        const play = (from: Queue.Queue<number>, to: Queue.Queue<number>) =>
          Effect.forever(
            Effect.gen(function* () {
              const left = yield* Queue.take(from)
              yield* Ref.update(count, (n) => n + 1)
              if (left > 0) yield* Queue.offer(to, left - 1)
            })
          )
        yield* Effect.forkScoped(play(there, back))
        yield* Effect.forkScoped(play(back, there))
        yield* Queue.offer(there, 500)
        yield* quiescence.await
        assert.strictEqual(yield* Ref.get(count), 501)
      }).pipe(Effect.provideService(Scheduler.Scheduler, quiescence.scheduler))
    })
  )

  it.effect("a fiber that is woken from another scheduler is waited for", () =>
    Effect.gen(function* () {
      const quiescence = yield* Quiescence.make
      const asked = yield* Deferred.make<void>()
      const answered = yield* Deferred.make<void>()
      yield* Effect.forkScoped(Effect.andThen(Deferred.await(asked), Deferred.succeed(answered, undefined)))
      const fiber = yield* Deferred.succeed(asked, undefined).pipe(
        Effect.andThen(Deferred.await(answered)),
        Effect.andThen(Effect.yieldNow),
        Effect.forkScoped,
        Effect.provideService(Scheduler.Scheduler, quiescence.scheduler)
      )
      yield* quiescence.await
      assert.isDefined(fiber.pollUnsafe())
    })
  )

  it.effect("a sleeping fiber counts as quiescent", () =>
    Effect.gen(function* () {
      const quiescence = yield* Quiescence.make
      const fiber = yield* Effect.sleep(1).pipe(
        Effect.forkScoped,
        Effect.provideService(Scheduler.Scheduler, quiescence.scheduler)
      )
      yield* quiescence.await
      assert.isUndefined(fiber.pollUnsafe())
      yield* Fiber.interrupt(fiber)
    })
  )
})
