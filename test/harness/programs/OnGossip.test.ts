/** The set and counter nodes that `simulate` runs. */
import { assert, it, vi } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { counter, gSet } from "../../../src/harness/programs/OnGossip.ts"
import { Gossip, InvalidValue } from "../../../src/node/api/Gossip.ts"
import { GSet } from "../../../src/node/gossip/data/GSet.ts"

it.effect.each([
  { name: "set", parts: gSet, refusalCode: 11 },
  { name: "counter", parts: counter, refusalCode: 14 }
])("the $name node passes on error $refusalCode of a refused add", ({ parts, refusalCode }) => {
  const refusing = Layer.mock(Gossip, { add: (value) => Effect.fail(new InvalidValue({ value, refusalCode })) })
  return Effect.gen(function* () {
    const { ask } = yield* TestCluster
    assert.deepInclude(yield* ask("n0", { type: "add", element: 1, delta: 1 }), { code: refusalCode })
  }).pipe(Effect.provide(TestCluster.layer(Layer.provide(parts, refusing), { nodes: 1, seed: 1 })))
})

it.effect.each([
  { name: "set", parts: gSet, last: Array.from({ length: 50 }, (_, index) => index) },
  { name: "counter", parts: counter, last: 100 }
])("the reads of the $name node copy no value twice", ({ last, parts }) =>
  Effect.gen(function* () {
    const { ask, restart } = yield* TestCluster
    const { valuesFrom } = GSet.prototype
    let copies = 0
    using _ = vi.spyOn(GSet.prototype, "valuesFrom").mockImplementation(function (this: GSet, from) {
      copies += this.size - from
      return valuesFrom.call(this, from)
    })
    for (let element = 0; element < 50; element++) {
      yield* ask("n0", { type: "add", element, delta: 2 })
      yield* ask("n0", { type: "read" })
    }
    assert.deepStrictEqual((yield* ask("n0", { type: "read" }))["value"], last)
    assert.isAtMost(copies, 50)
    yield* restart("n0")
    assert.deepStrictEqual((yield* ask("n0", { type: "read" }))["value"], last)
  }).pipe(Effect.provide(TestCluster.layer(Layer.provideMerge(parts, Gossip.layer), { nodes: 1, seed: 1 })))
)
