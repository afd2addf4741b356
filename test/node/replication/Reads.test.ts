/** A long poll is answered when there is a new value, and subscribers inside a node do not block each other. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import { init, layerGossip, message } from "../runtime/Cluster.ts"

const reads = (sent: ReadonlyArray<Envelope>) =>
  sent.flatMap(({ body }) =>
    body["type"] === "read_ok" ? [[body["in_reply_to"], body["messages"], body["next"]]] : []
  )

describe("a long poll", () => {
  it.effect("a read with wait_ms is answered as soon as there is a value after the last one", () =>
    Effect.gen(function* () {
      const node = yield* TestNode
      yield* node.lines(init(1), message({ type: "broadcast", message: "old" }))
      assert.deepStrictEqual(reads(yield* node.send(message({ type: "read", after: 1, wait_ms: 3000, msg_id: 7 }))), [])
      yield* TestClock.adjust(2000)
      assert.deepStrictEqual(reads(yield* node.send(message({ type: "broadcast", message: "new" }))), [[7, ["new"], 2]])
      yield* TestClock.adjust(2000)
      assert.deepStrictEqual(reads(yield* node.sent), [])
    }).pipe(Effect.provide(layerGossip()))
  )

  it.effect(
    "a read with wait_ms is answered empty when its time is up, and at once if the node has more values or fewer",
    () =>
      Effect.gen(function* () {
        const node = yield* TestNode
        yield* node.lines(init(1), message({ type: "broadcast", message: "old" }))
        const poll = (after: number) => message({ type: "read", after, wait_ms: 3000, msg_id: after })
        const sent = yield* node.send(poll(0), poll(1), poll(2))
        assert.deepStrictEqual(reads(sent), [
          [0, ["old"], 1],
          [2, [], 1]
        ])
        yield* TestClock.adjust(3000)
        assert.deepStrictEqual(reads(yield* node.sent), [[1, [], 1]])
      }).pipe(Effect.provide(layerGossip()))
  )

  it.effect("one step answers only some of many long polls for a large value, and the next steps answer the rest", () =>
    Effect.gen(function* () {
      const node = yield* TestNode
      yield* node.lines(init(1))
      for (let id = 0; id < 20; id++) yield* node.send(message({ type: "read", after: 0, wait_ms: 3000, msg_id: id }))
      const first = reads(yield* node.send(message({ type: "broadcast", message: "x".repeat(500_000), msg_id: 99 })))
      assert.isBelow(first.length, 10)
      yield* TestClock.adjust(20)
      assert.lengthOf(reads(yield* node.sent), 20 - first.length)
    }).pipe(Effect.provide(layerGossip()))
  )
})

describe("learned", () => {
  it.effect("a stalled subscriber of Gossip.learned does not block another one", () =>
    Effect.gen(function* () {
      let reader: Fiber.Fiber<ReadonlyArray<unknown>> | undefined
      const readers = Effect.gen(function* () {
        const { learned } = yield* Gossip
        yield* Effect.forkScoped(Stream.runForEach(learned, () => Effect.never))
        reader = yield* Effect.forkScoped(Stream.runCollect(Stream.take(learned, 5)))
      })
      yield* Effect.gen(function* () {
        const node = yield* TestNode
        yield* node.lines(init(1))
        for (let value = 0; value < 5; value++) yield* node.lines(message({ type: "broadcast", message: value }))
        yield* TestClock.adjust(10)
        assert.deepStrictEqual(reader?.pollUnsafe()?._tag, "Success")
      }).pipe(
        Effect.provide(TestNode.layer(Layer.provideMerge(Layer.effectDiscard(readers), Gossip.layer), { seed: 1 }))
      )
    })
  )
})
