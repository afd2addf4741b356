/** The `Gossip` service for other parts: `add`, `learned`, and a G-Set built on them. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import { Gossip, InvalidValue } from "../../../src/node/api/Gossip.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { Read } from "../../../src/node/protocol/Broadcast.ts"
import { body } from "../../../src/node/protocol/Message.ts"
import { maxDepth, type Value } from "../../../src/node/protocol/Value.ts"
import { init, message } from "../runtime/Cluster.ts"
import { assertLosesNothing } from "./BroadcastByAdd.ts"

const Add = body("add", { element: Schema.Json })
const AddOk = body("add_ok", {})
const Elements = body("read_ok", { value: Schema.Array(Schema.Json) })

/** A G-Set on top of gossip, with the messages of Maelstrom's g-set workload. */
const gSet = Layer.mergeAll(
  Handler.layer({
    request: Add,
    sends: [AddOk],
    handle: Effect.fnUntraced(function* ({ element }, { reply }) {
      yield* Effect.orDie((yield* Gossip).add(element))
      return [reply({ type: "add_ok" })]
    })
  }),
  Handler.layer({
    request: Read,
    sends: [Elements],
    override: true,
    handle: Effect.fnUntraced(function* (_, { reply }) {
      return [reply({ type: "read_ok", value: yield* (yield* Gossip).known })]
    })
  })
).pipe(Layer.provideMerge(Gossip.layer))

const wake = message({ type: "gossip_stats" })

/** Runs an Effect inside one gossip node of a cluster of `nodes`, once the node is awake. */
const runInNode = Effect.fnUntraced(function* <A, E>(effect: Effect.Effect<A, E, Gossip>, nodes = 1) {
  const result = yield* Ref.make<Fiber.Fiber<A, E> | undefined>(undefined)
  const part = Layer.effectDiscard(Effect.flatMap(Effect.forkScoped(effect), (fiber) => Ref.set(result, fiber))).pipe(
    Layer.provideMerge(Gossip.layer)
  )
  return yield* Effect.gen(function* () {
    const test = yield* TestNode
    const sent = yield* test.send(init(nodes), wake)
    const fiber = (yield* Ref.get(result)) ?? assert.fail("the part was not built")
    return { value: yield* Fiber.join(fiber), sent: [...sent, ...(yield* test.sent)] }
  }).pipe(Effect.provide(TestNode.layer(part, { seed: 1 })))
})

const deep = (depth: number): Value => {
  let value: Value = 1
  for (let at = 0; at < depth; at++) value = [value]
  return value
}

describe("Gossip.add", () => {
  it.effect("a set on top of gossip takes elements and spreads them", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      const sent = yield* test.send(
        init(3),
        message({ type: "add", element: { x: 1 }, msg_id: 2 }),
        message({ type: "gossip", messages: [7] }, "n2"),
        message({ type: "read", msg_id: 3 })
      )
      const to = (node: string) =>
        sent.filter(({ dest }) => dest === node).map((one) => Struct.omit(one.body, ["msg_id"]))
      assert.deepInclude(to("n2"), { type: "gossip", messages: [{ x: 1 }] })
      assert.deepInclude(to("n3"), { type: "gossip", messages: [{ x: 1 }] })
      assert.deepInclude(to("n3"), { type: "gossip", messages: [7] })
      const [stats] = yield* test.send(message({ type: "gossip_stats", msg_id: 4 }))
      assert.strictEqual(stats?.body["broadcasts_received"], 1)
      assert.deepStrictEqual(to("c1"), [
        { type: "add_ok", in_reply_to: 2 },
        { type: "read_ok", value: [7, { x: 1 }], in_reply_to: 3 }
      ])
    }).pipe(Effect.provide(TestNode.layer(gSet, { seed: 1 })))
  )

  it.effect("a value is stored once, and is known as soon as add completes", () =>
    Effect.gen(function* () {
      const { value } = yield* runInNode(
        Effect.gen(function* () {
          const { add, known } = yield* Gossip
          yield* add("x")
          yield* add("x")
          return yield* known
        })
      )
      assert.deepStrictEqual(value, ["x"])
    })
  )

  it.effect("a value is copied when it is added, so later mutation by the caller has no effect", () =>
    Effect.gen(function* () {
      const { value } = yield* runInNode(
        Effect.gen(function* () {
          const { add, known } = yield* Gossip
          const counter = { count: 1 }
          yield* add(counter)
          counter.count = 2
          yield* add(counter)
          return yield* known
        })
      )
      assert.deepStrictEqual(value, [{ count: 1 }, { count: 2 }])
    })
  )

  it.effect("a value may be a proxy, as reactive objects are", () =>
    Effect.gen(function* () {
      const { value } = yield* runInNode(
        Gossip.use(({ add, known }) => Effect.andThen(add(new Proxy({ a: 1 }, {})), known))
      )
      assert.deepStrictEqual(value, [{ a: 1 }])
    })
  )

  it.effect("a value is sent to the peers that a client's broadcast would go to", () =>
    Effect.gen(function* () {
      const { sent } = yield* runInNode(
        Gossip.use(({ add }) => add("x")),
        5
      )
      const test = yield* TestNode
      const asked = yield* test.send(init(5), wake, message({ type: "broadcast", message: "x" }))
      assert.isNotEmpty(asked.slice(1))
      assert.deepStrictEqual(sent, asked)
    }).pipe(Effect.provide(TestNode.layer(Gossip.layer, { seed: 1 })))
  )

  it.effect.each([
    ["NaN", NaN],
    ["an infinite number within", { a: [1, -Infinity] }],
    ["an array that is nested too deep", deep(maxDepth + 1)],
    ["an array that is nested very deep", deep(100_000)]
  ] as const)("%s is refused by `Gossip.add` and not stored", ([, value]) =>
    Effect.gen(function* () {
      const { value: outcome } = yield* runInNode(
        Effect.gen(function* () {
          const { add, known } = yield* Gossip
          const error = yield* Effect.flip(add(value))
          return { error, known: yield* known }
        })
      )
      assert.instanceOf(outcome.error, InvalidValue)
      assert.deepStrictEqual(outcome.known, [])
    })
  )

  it.live("a cluster that broadcasts through Gossip.add loses nothing under faults", () => assertLosesNothing(1, 3000))
})
