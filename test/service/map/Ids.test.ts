/** The ids of the map's processes and writers stay distinct under a `Random` that a test provides. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Random from "effect/Random"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { layerRandom } from "../../../src/harness/drivers/testing/TestNode.ts"
import { ListOk } from "../../../src/service/map/Messages.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"

const always = (draw: number) => Layer.succeed(Random.Random, { nextDoubleUnsafe: () => draw, nextIntUnsafe: () => 0 })

const keyCounts = Effect.gen(function* () {
  const { ask, nodes } = yield* TestCluster
  yield* TestClock.adjust("10 seconds")
  const lists = yield* Effect.forEach(nodes, (node) => ask(node, { type: "map_list" }, ListOk))
  return lists.map(({ entries }) => entries.length)
})

describe.each([
  ["a constant Random for the map's layer", Layer.provide(ReplicatedMap.layer, always(0.999))],
  ["a Random that draws 1 for whole nodes", Layer.merge(ReplicatedMap.layer, always(1))],
  ["one seed for the map's layer at all nodes", Layer.provide(ReplicatedMap.layer, layerRandom(1))],
  ["one seed for all whole nodes", Layer.provideMerge(ReplicatedMap.layer, layerRandom(1))]
])("with %s", (_, parts) => {
  const cluster = TestCluster.layer(parts, { nodes: 3, seed: 1 })

  it.effect.each(["map_announce", "map_put"])(
    "after each node takes a concurrent %s, every node lists all of the keys",
    (type) =>
      Effect.gen(function* () {
        const { ask, hold, nodes, release } = yield* TestCluster
        yield* hold
        for (const node of nodes) yield* ask(node, { type, key: node, value: 1 })
        yield* release
        assert.deepStrictEqual(yield* keyCounts, [3, 3, 3])
      }).pipe(Effect.provide(cluster))
  )

  it.effect("the writes before and after an immediate restart both reach every node", () =>
    Effect.gen(function* () {
      const { ask, crash, restart } = yield* TestCluster
      yield* ask("n0", { type: "map_put", key: "before", value: 1 })
      yield* crash("n0")
      yield* restart("n0")
      yield* ask("n0", { type: "map_put", key: "after", value: 1 })
      assert.deepStrictEqual(yield* keyCounts, [2, 2, 2])
    }).pipe(Effect.provide(cluster))
  )
})
