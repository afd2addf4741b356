/** Admission control: a node refuses what it has no room for with a definite error, and keeps running. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import * as Parts from "../../../src/node/api/Parts.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import { Value } from "../../../src/node/protocol/Value.ts"
import type { RawBody } from "../../../src/node/protocol/Wire.ts"

const Add = Handler.layer({
  request: Message.body("add", { value: Value }),
  sends: [Message.body("add_ok", {})],
  handle: ({ value }, { reply }) =>
    Effect.as(
      Gossip.use(({ add }) => add(value)),
      [reply({ type: "add_ok" })]
    )
})

const cluster = (options: Partial<Parts.Options>, nodes = 1) =>
  Effect.provide(
    TestCluster.layer(
      Layer.provideMerge(Add, Parts.parts({ profile: "default", settings: {}, peers: "all", ...options })),
      { nodes, seed: 1 }
    )
  )

const text = (index: number) => `${index} `.padEnd(100_000, "x")

/** The reply to a request; empty if there is none. */
const answer = (node: string, body: RawBody) =>
  TestCluster.use(({ ask }) => Effect.orElseSucceed(ask(node, body), (): RawBody => ({})))

describe("the limit on memory", () => {
  it.effect("values of many empty objects count for their parsed size, not for their text", () =>
    Effect.gen(function* () {
      const objects = (id: number) => [id, ...Array.from({ length: 10_000 }, () => ({}))]
      assert.include(yield* answer("n0", { type: "broadcast", message: objects(1) }), { type: "broadcast_ok" })
      assert.include(yield* answer("n0", { type: "broadcast", message: objects(2) }), { type: "error", code: 14 })
    }).pipe(cluster({ maxMemoryMb: 1 }))
  )

  it.effect(
    "beyond its limit a node refuses new values with a definite error that names the flag, and acknowledges known ones",
    () =>
      Effect.gen(function* () {
        const { ask } = yield* TestCluster
        for (let index = 0; index < 10; index++) yield* ask("n0", { type: "broadcast", message: text(index) })
        for (const request of [
          { type: "broadcast", message: text(10) },
          { type: "add", value: text(10) }
        ]) {
          const error = yield* answer("n0", request)
          assert.propertyVal(Message.isDefinite, String(error["code"]), true)
          assert.include(String(error["text"]), "--max-memory-mb")
        }
        assert.deepInclude(yield* answer("n0", { type: "broadcast", message: text(3) }), { type: "broadcast_ok" })
        assert.deepInclude(yield* ask("n0", { type: "gossip_status" }), { values: 10 })
      }).pipe(cluster({ maxMemoryMb: 1 }))
  )

  it.effect("a short value that would take more than the limit once it is parsed is refused", () =>
    Effect.gen(function* () {
      const error = yield* answer("n0", { type: "broadcast", message: Array.from({ length: 50_000 }, () => ({})) })
      assert.include(String(error["text"]), "--max-memory-mb")
    }).pipe(cluster({ maxMemoryMb: 1 }))
  )

  it.effect("a client that poses as a peer cannot take a node far beyond its limit", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      for (let index = 0; index < 40; index++) yield* answer("n0", { type: "gossip", messages: [text(index)] })
      assert.deepInclude(yield* ask("n0", { type: "gossip_status" }), { values: 15 })
    }).pipe(cluster({ maxMemoryMb: 1 }))
  )

  it.effect("nodes that fill up at the same time still get each other's values", () =>
    Effect.gen(function* () {
      const { ask, heal, partition } = yield* TestCluster
      yield* partition([["n0"], ["n1"]])
      for (let index = 0; index < 14; index++) yield* ask(`n${index % 2}`, { type: "broadcast", message: text(index) })
      yield* heal
      yield* TestClock.adjust("10 seconds")
      for (const node of ["n0", "n1"]) assert.deepInclude(yield* ask(node, { type: "gossip_status" }), { values: 14 })
    }).pipe(cluster({ maxMemoryMb: 1 }, 2))
  )
})

describe("refusing configure", () => {
  it.effect("a node that refuses configure names the flag, and keeps its settings", () =>
    Effect.gen(function* () {
      const { ask } = yield* TestCluster
      assert.include(String((yield* answer("n0", { type: "configure", fanout: 9 }))["text"]), "--refuse-configure")
      assert.nestedPropertyVal(yield* ask("n0", { type: "gossip_status" }), "settings.fanout", 2)
    }).pipe(cluster({ refuseConfigure: true }))
  )
})
