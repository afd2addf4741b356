/**
 * A sample of the map's soak test.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../src/harness/programs/Programs.ts"
import * as MapSweep from "../tools/soak/MapSweep.ts"

const seeds = (first: number, count: number) => Array.from({ length: count }, (_, index) => first + index)

it.live.each(seeds(5, 14))("the map keeps its promises in the random run %i", (seed) =>
  Effect.map(MapSweep.failuresOf(seed), (failures) => assert.deepStrictEqual(failures, []))
)

// As `serve --profile` has it. No flag of `simulate` does.
it.live.each(seeds(1, 4))(
  "the map keeps its promises with gossip rounds while nodes join and leave, with seed %i",
  (seed) =>
    Effect.gen(function* () {
      const { scenario } = yield* MapSweep.draw(seed)
      const nemesis = [...scenario.nemesis, "join", "leave"] as const
      const node = { profile: "default", settings: {}, peers: "all" } as const
      const { verdict } = yield* Programs.simulate("map", { ...scenario, nemesis, publish: true }, node)
      assert.deepStrictEqual(verdict.problems, [])
    })
)

it.live("the map's reads show no anomaly while the membership lists converge after a partition", () =>
  Effect.gen(function* () {
    const scenario = {
      ...Scenario.defaults,
      seed: 4,
      node_count: 10,
      time_limit: 30_000,
      latency: 5,
      nemesis: ["partition"],
      nemesis_interval: 10_000,
      publish: true,
      random_names: true
    } as const
    const node = { profile: "default", settings: {}, peers: "all", publish: true } as const
    assert.deepStrictEqual((yield* Programs.simulate("map", scenario, node)).verdict.problems, [])
  })
)
