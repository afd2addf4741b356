/**
 * Scatter: how CPU contention spreads out simultaneous sends.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { quantiles } from "../../../src/harness/checker/Quantiles.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import * as Scatter from "../../../src/harness/world/network/Scatter.ts"
import { seeded } from "../../node/gossip/Seeded.ts"

/** The delays within bursts of simultaneous messages, one burst per second. */
const bursts = (messages: number, times: number, scatter = Scenario.defaults.scatter) =>
  Effect.map(seeded("scatter"), (random) => {
    const leavesAt = Scatter.make({ scatter }, () => random)
    return Array.from({ length: times }, (_burst, second) =>
      Array.from(
        { length: messages },
        (_, index) => leavesAt({ src: `n${index}`, dest: "n0", type: "test", text: "" }, 1000 * second) - 1000 * second
      )
    )
  })

describe("scatter", () => {
  it.effect("simultaneous messages leave one after another", () =>
    Effect.gen(function* () {
      const [lateness = []] = yield* bursts(20, 1)
      assert.deepStrictEqual(
        lateness,
        lateness.toSorted((a, b) => a - b)
      )
      assert.lengthOf(new Set(lateness), 20)
    })
  )

  it.effect(
    "17 simultaneous messages are delayed as under Maelstrom: by 10 ms in the median, and the last by 15 ms",
    () =>
      Effect.gen(function* () {
        const lateness = yield* bursts(17, 1000)
        assert.approximately(quantiles(lateness.flat())?.["0.5"] ?? 0, 10, 3)
        assert.approximately(quantiles(lateness.map((each) => Math.max(...each)))?.["0.5"] ?? 0, 15, 1)
      })
  )

  it.effect("the delay is capped at 45 mean time slices, however many messages are sent", () =>
    Effect.gen(function* () {
      const lateness = yield* bursts(5000, 3)
      for (const each of lateness) assert.approximately(Math.max(...each), 45 * Scenario.defaults.scatter, 1e-6)
    })
  )

  it.effect("a scatter of 0 delays nothing", () =>
    Effect.map(bursts(5, 1, 0), (lateness) => assert.deepStrictEqual(lateness, [[0, 0, 0, 0, 0]]))
  )

  it.live.each([
    { network: "ideal", changes: false },
    { network: "maelstrom", changes: true }
  ] as const)(
    "whether scatter, the jitter in sending, changes a run on the $network network: $changes",
    ({ changes, network }) =>
      Effect.gen(function* () {
        const scenario = { ...Scenario.defaults, network, latency: 10, time_limit: 2000 }
        const parts = Gossip.layer
        const { transmissions } = yield* Simulation.run({ scenario, parts })
        const { transmissions: without } = yield* Simulation.run({ scenario: { ...scenario, scatter: 0 }, parts })
        assert.strictEqual(JSON.stringify(transmissions) !== JSON.stringify(without), changes)
      })
  )
})
