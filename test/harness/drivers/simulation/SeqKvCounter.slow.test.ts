/**
 * A counter on seq-kv, as users of Maelstrom write it, and what it needs to pass the g-counter workload.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Handler from "../../../../src/node/runtime/parts/Handler.ts"
import * as Kv from "../../../../src/node/kv/Kv.ts"
import { SeqKv } from "../../../../src/node/kv/SeqKv.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { Add, AddOk, gCounter, Read, ReadOk } from "../../../../src/harness/workload/Counter.ts"

const numbers = Effect.map(SeqKv, (kv) => Kv.schema(kv, { key: Schema.String, value: Schema.Int }))

const add = Handler.layer({
  request: Add,
  sends: [AddOk],
  handle: Effect.fnUntraced(function* ({ delta }, { reply }) {
    const kv = yield* numbers
    yield* kv.update("sum", (sum) => sum + delta, { initial: 0 })
    return [reply({ type: "add_ok" })]
  })
})

/** The same without `cas`, so concurrent additions overwrite each other. */
const addByWriting = Handler.layer({
  request: Add,
  sends: [AddOk],
  handle: Effect.fnUntraced(function* ({ delta }, { reply }) {
    const kv = yield* numbers
    const sum = yield* Effect.catchTag(kv.read("sum"), "KeyDoesNotExist", () => Effect.succeed(0))
    yield* kv.write("sum", sum + delta)
    return [reply({ type: "add_ok" })]
  })
})

/** Reads the sum, after a write to the node's own key, so that seq-kv cannot return anything older than that write. */
const read = Handler.layer({
  request: Read,
  sends: [ReadOk],
  handle: Effect.fnUntraced(function* (_, { reply, self }) {
    const kv = yield* numbers
    yield* kv.update(`reads of ${self}`, (reads) => reads + 1, { initial: 0 })
    const value = yield* Effect.catchTag(kv.read("sum"), "KeyDoesNotExist", () => Effect.succeed(0))
    return [reply({ type: "read_ok", value })]
  })
})

const readAsItIs = Handler.layer({
  request: Read,
  sends: [ReadOk],
  handle: Effect.fnUntraced(function* (_, { reply }) {
    const kv = yield* numbers
    const value = yield* Effect.catchTag(kv.read("sum"), "KeyDoesNotExist", () => Effect.succeed(0))
    return [reply({ type: "read_ok", value })]
  })
})

const seeds = [1, 2, 3, 4, 5]

const simulate = <E, R>(parts: Layer.Layer<never, E, R>, scenario: Partial<Scenario.Scenario>) =>
  Simulation.simulate({
    scenario: {
      ...Scenario.defaults,
      node_count: 3,
      rate: 20,
      latency: 20,
      latency_dist: "exponential",
      nemesis_interval: 1000,
      ...scenario
    },
    workload: gCounter,
    parts
  })

const counter = Layer.provide(Layer.merge(add, read), SeqKv.layer)

describe("a counter on seq-kv", () => {
  it.effect.each(seeds)(
    "a counter on seq-kv ends with the right sum despite partitions of the nodes (seed %s)",
    (seed) =>
      Effect.gen(function* () {
        const { history, verdict } = yield* simulate(counter, { seed, nemesis: ["partition"] })
        assert.isNotEmpty(history.faults)
        assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
        assert.strictEqual(verdict.availability, 1)
        assert.isAbove(verdict.counter.acknowledged_count, 20)
      })
  )

  it.effect.each(seeds)(
    "a counter on seq-kv has a possible sum if faults affect the service and nodes crash (seed %s)",
    (seed) =>
      Effect.gen(function* () {
        const { verdict } = yield* simulate(counter, {
          seed,
          nemesis: ["partition", "loss", "duplicate", "crash"],
          service_faults: true
        })
        assert.deepStrictEqual([verdict.valid, verdict.complete, verdict.problems], [true, true, []])
        assert.isBelow(verdict.availability, 1)
      })
  )

  it.effect("a counter on seq-kv ends with stale sums if its nodes read without writing first", () =>
    Effect.gen(function* () {
      const parts = Layer.provide(Layer.merge(add, readAsItIs), SeqKv.layer)
      const { verdict } = yield* simulate(parts, { node_count: 10 })
      assert.isFalse(verdict.valid)
    })
  )

  it.effect("a counter on seq-kv loses additions if its nodes write without cas", () =>
    Effect.gen(function* () {
      const { verdict } = yield* simulate(Layer.provide(Layer.merge(addByWriting, read), SeqKv.layer), {})
      assert.isFalse(verdict.valid)
    })
  )

  it.effect("messages to and from seq-kv count as server messages", () =>
    Effect.gen(function* () {
      const { history, verdict } = yield* simulate(counter, {})
      const asked = history.transmissions.filter(({ dest }) => dest === "seq-kv")
      assert.isAbove(asked.length, 2 * verdict.ops)
      assert.strictEqual(verdict.net.servers.msg_count, 2 * asked.length)
    })
  )
})
