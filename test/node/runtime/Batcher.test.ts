import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Deferred from "effect/Deferred"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Scope from "effect/Scope"
import * as Batcher from "../../../src/node/runtime/loop/Batcher.ts"
import { NodeState } from "../../../src/node/runtime/step/State.ts"
import type { LocalEvent } from "../../../src/node/runtime/step/Step.ts"
import * as Tasks from "../../../src/node/runtime/loop/Tasks.ts"

const event = (number: number): LocalEvent => ({
  _tag: "LocalEvent",
  what: String(number),
  step: (slices) => ({ _tag: "Stepped", slices, outputs: [] })
})

const make = Effect.fnUntraced(function* (applied: Effect.Effect<void> = Effect.void) {
  const batches: Array<ReadonlyArray<number>> = []
  const tasks = yield* Tasks.make(
    { nowMs: () => 0, supervise: (work) => work },
    Duration.infinity,
    () => Effect.void
  ).pipe(Effect.provide(NodeState.layer()))
  const submit = Batcher.make(tasks, ({ events }) => {
    batches.push(events.map(({ what }) => Number(what)))
    return applied
  })
  return { batches, submit: (number: number) => submit(event(number)) }
})

describe("the batcher of local events", () => {
  it.effect("concurrent events are applied in order, in batches of at most 64, and a single event is not delayed", () =>
    Effect.gen(function* () {
      const { batches, submit } = yield* make()
      yield* Effect.forEach(Arr.range(1, 100), submit, { concurrency: "unbounded" })
      yield* submit(101)
      assert.deepStrictEqual(batches, [Arr.range(1, 64), Arr.range(65, 100), [101]])
    })
  )

  it.effect(
    "a caller waits until its batch is applied, which happens even if the batch's first caller is interrupted",
    () =>
      Effect.gen(function* () {
        const synced = yield* Deferred.make<void>()
        const { batches, submit } = yield* make(Deferred.await(synced))
        const first = yield* Effect.forkChild(submit(1), { startImmediately: true })
        const second = yield* Effect.forkChild(submit(2), { startImmediately: true })
        yield* Fiber.interrupt(first)
        yield* Effect.replicateEffect(Effect.yieldNow, 5)
        assert.deepStrictEqual(batches, [[1, 2]])
        assert.isUndefined(second.pollUnsafe())
        yield* Deferred.succeed(synced, undefined)
        yield* Fiber.join(second)
      })
  )

  it.effect("after the node has ended, callers are interrupted rather than acknowledged", () =>
    Effect.gen(function* () {
      const scope = yield* Scope.make()
      const { batches, submit } = yield* Scope.provide(make(), scope)
      yield* Scope.close(scope, Exit.void)
      for (const number of [1, 2]) assert.isTrue(Exit.hasInterrupts(yield* Effect.exit(submit(number))))
      assert.isEmpty(batches)
    })
  )
})
