import { assert, it } from "@effect/vitest"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Rpc from "../../../src/node/runtime/loop/Rpc.ts"
import type { Identity } from "../../../src/node/runtime/step/State.ts"
import * as Self from "../../../src/node/runtime/loop/Self.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import * as Echo from "../../../docs/examples/echo.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { init, layerLog, message } from "./Cluster.ts"

it.effect("Self.identity completes when the node handles its first message other than init", () =>
  Effect.gen(function* () {
    const learned = yield* Deferred.make<Identity>()
    const asking = Layer.effectDiscard(
      Self.identity.pipe(
        Effect.flatMap((identity) => Deferred.succeed(learned, identity)),
        Effect.forkScoped
      )
    )
    yield* Effect.gen(function* () {
      const node = yield* TestNode
      yield* node.send({ src: "c0", dest: "n1", body: { type: "init", node_id: "n1", node_ids: ["n1", "n2"] } })
      assert.isFalse(yield* Deferred.isDone(learned))
      yield* node.send({ src: "c0", dest: "n1", body: { type: "echo", echo: 1 } })
      assert.deepStrictEqual(yield* Deferred.await(learned), { self: "n1", nodes: ["n1", "n2"] })
    }).pipe(Effect.provide(TestNode.layer(Layer.merge(Echo.parts, asking), { seed: 1 })))
  })
)

it.effect.each([
  { what: "Gossip.add", work: Gossip.use(({ add }) => add(1)), caller: "gossip, broadcast" },
  { what: "a call", work: Rpc.Rpc.use(({ ask }) => ask("n2", { type: "hi" }, 1)), caller: "a call of n2, hi," },
  { what: "Self.identity", work: Self.identity, caller: "Self.identity" }
])(
  "$what logs one warning after waiting a second for the node to wake, and none if it wakes earlier",
  ({ caller, work }) =>
    Effect.gen(function* () {
      const log: Array<string> = []
      const part = Layer.effectDiscard(Effect.forkScoped(Effect.ignore(work))).pipe(Layer.provideMerge(Gossip.layer))
      const node = Effect.provide(TestNode.layer(part, { seed: 1 }))
      yield* Effect.gen(function* () {
        const { send } = yield* TestNode
        yield* send(init(1))
        yield* TestClock.adjust("999 millis")
        yield* send(message({ type: "read" }))
        yield* TestClock.adjust("10 seconds")
      }).pipe(node, Effect.provide(layerLog(log)))
      assert.deepStrictEqual(log, [])
      yield* TestClock.adjust("10 seconds").pipe(node, Effect.provide(layerLog(log)))
      assert.lengthOf(log, 1)
      assert.include(log.pop(), `${caller} waits until the node wakes`)
      yield* Effect.gen(function* () {
        const { send } = yield* TestNode
        yield* Effect.all([send(init(1)), TestClock.adjust("2 seconds"), send(message({ type: "read" }))])
        yield* TestClock.adjust("1 millis")
      }).pipe(node, Effect.provide(layerLog(log)))
      assertEachMentions(log, [caller, "waits"], [caller, "stopped waiting"])
    })
)
