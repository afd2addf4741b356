/** Message storms among nodes that are made of layers. */
import { assert, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../../src/harness/drivers/testing/TestCluster.ts"
import { body } from "../../../../src/node/protocol/Message.ts"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { layerLog } from "../../../node/runtime/Cluster.ts"

const Rumor = body("rumor", {})

/** Each node sends this many copies of each rumor to each peer. */
const forwarder = (copies: number) =>
  Handler.layer({
    request: Rumor,
    sends: [Rumor],
    handle: (_, { nodes, self, send }) =>
      Effect.succeed(
        nodes.flatMap((node) => Array.from({ length: node === self ? 0 : copies }, () => send(node, { type: "rumor" })))
      )
  })

const inCluster = <A, E>(test: Effect.Effect<A, E, TestCluster>, latency: number, log: Array<string>) =>
  Effect.exit(
    Effect.provide(test, Layer.provide(TestCluster.layer(forwarder(5), { nodes: 3, seed: 1, latency }), layerLog(log)))
  )

const start = TestCluster.use(({ request }) => request("n0", { type: "rumor" }))

const assertStorm = Effect.fnUntraced(function* (test: Effect.Effect<unknown, never, TestCluster>, latency: number) {
  const log: Array<string> = []
  const exit = yield* inCluster(test, latency, log)
  const errors = Exit.isFailure(exit) ? Cause.prettyErrors(exit.cause).map(({ message }) => message) : []
  assertEachMentions(errors, ["message storm", "rumor", "n0", "copies", "in flight"])
  assertEachMentions(log, ["message storm"])
})

it.effect("a storm fails the request that starts it", () => assertStorm(Effect.andThen(start, Effect.never), 0))

it.live("a storm fails a test on the real clock", () => assertStorm(start, 0))

it.effect("a storm that begins during the last TestClock.adjust fails the test", () =>
  assertStorm(Effect.andThen(start, TestClock.adjust("1 second")), 10)
)

it.effect("a storm that is still growing when the test ends fails the test", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const test = Effect.gen(function* () {
      const request = yield* Effect.forkChild(start)
      while (log.length === 0) yield* Effect.yieldNow
      yield* Fiber.interrupt(request)
    })
    const exit = yield* inCluster(test, 0, log)
    assertMentions(Exit.isFailure(exit) ? Cause.pretty(exit.cause) : "", "message storm", "in flight")
  })
)

it.effect("copies that a rule has dropped are not in flight", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const test = Effect.gen(function* () {
      const { deliver, drop, hold } = yield* TestCluster
      yield* Effect.andThen(hold, start)
      // Each round delivers one copy, which causes ten. All but the first of these are dropped.
      for (let round = 0; round < 1300; round++) {
        yield* deliver()
        let seen = 0
        yield* (yield* drop(() => ++seen > 1)).end
      }
    })
    assert.deepStrictEqual(yield* inCluster(test, 0, log), Exit.void)
    assertMentions(log.join(), "message storm")
  })
)
