/** When the limit on running handlers warns that a handler cannot resume. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as TestClock from "effect/testing/TestClock"
import * as Permits from "../../../src/node/runtime/backpressure/Permits.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog } from "./Cluster.ts"

/** Starts handlers that wait for 1 ms. Meanwhile, 1,024 other handlers take all permits. */
const startBlocked = Effect.fnUntraced(function* (count: number) {
  const permits = Permits.make(() => false)
  const handler = Effect.andThen(permits.take, permits.whileReleased(Effect.sleep(1)))
  const handlers = yield* Effect.replicateEffect(Effect.forkChild(handler, { startImmediately: true }), count)
  yield* Effect.replicateEffect(permits.take, 1024)
  return { release: permits.release, resumed: Fiber.joinAll(handlers) }
})

it.effect(
  "handlers that cannot resume get one warning that names Rpc.Waiting, and resume when permits are free",
  () => {
    const log: Array<string> = []
    return Effect.gen(function* () {
      const { release, resumed } = yield* startBlocked(2)
      yield* TestClock.adjust("1 minute")
      yield* Effect.all([release, release, resumed])
      assertEachMentions(log, ["1024", "lock", "Rpc.Waiting"], ["resuming"])
    }).pipe(Effect.provide(layerLog(log)))
  }
)

it.effect("handlers that resume one after another get no warning, however long the last one waits", () => {
  const log: Array<string> = []
  return Effect.gen(function* () {
    const { release, resumed } = yield* startBlocked(5)
    yield* Effect.replicateEffect(Effect.andThen(TestClock.adjust("4 seconds"), release), 5)
    yield* Effect.andThen(resumed, TestClock.adjust("1 minute"))
    assert.isEmpty(log)
  }).pipe(Effect.provide(layerLog(log)))
})
