/** The set and counter nodes that `simulate` runs. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { counter, gSet } from "../../../src/harness/programs/OnGossip.ts"
import { Gossip, InvalidValue } from "../../../src/node/api/Gossip.ts"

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
