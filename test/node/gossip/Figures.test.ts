/** No figure of a node's statistics or status is NaN or infinite, which would make the reply a defect. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"

it.effect.each([
  { nodes: 1, settings: {} },
  { nodes: 3, settings: {} },
  { nodes: 3, settings: { fanout: 0, meeting_ms: 0, repair_interval_ms: 0 } },
  { nodes: 3, settings: { meeting_ms: 3_600_000, hosts: 1_000_000, attendance: 0.1 } }
])(
  "$nodes nodes with $settings report finite figures when they are new, busy, cut off and restarted",
  ({ nodes, settings }) =>
    Effect.gen(function* () {
      const { ask, heal, nodes: names, partition, restart } = yield* TestCluster
      const write = Effect.andThen(
        ask("n0", { type: "broadcast", message: 1 }),
        ask("n0", { type: "map_put", key: "k", value: 1 })
      )
      const wait = TestClock.adjust("2 seconds")
      const events: ReadonlyArray<Effect.Effect<unknown, Error>> = [
        Effect.void,
        partition([["n0"]]),
        write,
        wait,
        restart("n0"),
        heal,
        wait
      ]
      for (const event of events) {
        yield* event
        for (const node of names) {
          for (const type of ["gossip_stats", "gossip_status"])
            assert.include(yield* ask(node, { type }), { type: `${type}_ok` })
        }
      }
    }).pipe(
      Effect.provide(
        TestCluster.layer(Layer.provide(Layer.merge(Gossip.layer, ReplicatedMap.layer), Settings.layer(settings)), {
          nodes,
          seed: 1,
          latency: 20
        })
      )
    )
)
