/**
 * `configure` at a node with the set and the map.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"

const shownAfterSlowingDown = Effect.gen(function* () {
  const { ask } = yield* TestCluster
  const slow = { type: "configure", fanout: 0, meeting_ms: 3_600_000, repair_interval_ms: 0 }
  assert.include(yield* ask("n0", slow), { type: "configure_ok" })
  yield* ask("n0", { type: "map_put", key: "k", value: 1 })
  yield* TestClock.adjust("100 millis")
  return (yield* ask("n1", { type: "map_get", key: "k" }))["entry"]
})

it.effect("configure changes the map's settings in a node that also has the set", () =>
  Effect.map(shownAfterSlowingDown, assert.isNull).pipe(
    Effect.provide(TestCluster.layer(Layer.merge(ReplicatedMap.layer, Gossip.layer), { nodes: 2, seed: 1 }))
  )
)

it.effect("a node with only the map answers configure itself", () =>
  Effect.map(shownAfterSlowingDown, assert.isNull).pipe(
    Effect.provide(TestCluster.layer(ReplicatedMap.layer, { nodes: 2, seed: 1 }))
  )
)
