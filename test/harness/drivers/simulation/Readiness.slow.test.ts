/**
 * On a broker, the workload begins only when the nodes have finished their initial sync.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Programs from "../../../../src/harness/programs/Programs.ts"

it.live.each([0, 2000])("on a broker, no request fails because of the initial sync, at a latency of %i ms", (latency) =>
  Effect.gen(function* () {
    const faults = { nemesis: ["partition"], availability: 1 } as const
    const scenario = { ...Scenario.defaults, ...faults, latency, request_timeout: 10_000, seed: 1, publish: true }
    const node = { profile: "default", settings: {}, peers: "all", publish: true } as const
    const { verdict } = yield* Programs.simulate("broadcast", scenario, node)
    assert.deepStrictEqual(verdict.problems, [])
  })
)
