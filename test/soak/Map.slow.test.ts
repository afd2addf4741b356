/**
 * A sample of the map's soak test.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Programs from "../../src/harness/programs/Programs.ts"
import * as MapSweep from "../tools/soak/MapSweep.ts"

const seeds = (first: number, count: number) => Array.from({ length: count }, (_, index) => first + index)

it.live.each(seeds(5, 14))("the map keeps its promises in the random run %i", (seed) =>
  Effect.map(MapSweep.failuresOf(seed), (failures) => assert.deepStrictEqual(failures, []))
)

// As `serve --profile` has it. No flag of `simulate` does.
it.live.each(seeds(1, 4))("the map keeps its promises by meetings among members that change, with seed %i", (seed) =>
  Effect.gen(function* () {
    const { scenario } = yield* MapSweep.draw(seed)
    const nemesis = [...scenario.nemesis, "join", "leave"] as const
    const node = { profile: "default", settings: {}, peers: "all" } as const
    const { verdict } = yield* Programs.simulate("map", { ...scenario, nemesis, publish: true }, node)
    assert.deepStrictEqual(verdict.problems, [])
  })
)
