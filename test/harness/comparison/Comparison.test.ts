/**
 * Comparisons in the library: their variants, figures, table and page.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Fanout from "../../../docs/examples/fanout.ts"
import * as GCounter from "../../../docs/examples/g-counter.ts"
import { compare, page, table } from "../../../src/harness/comparison/Comparison.ts"
import { formatMeasure } from "../../../src/harness/comparison/Rows.ts"
import { grid } from "../../../src/harness/comparison/Variant.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Settings } from "../../../src/node/gossip/Settings.ts"
import { assertMentions } from "../../Mentions.ts"

const scenario = { ...Scenario.defaults, node_count: 8, latency: 20, rate: 20, time_limit: 1000, quiet: 3000 }

const plain = (fanout: number) =>
  Layer.provide(Gossip.layer, Settings.layer({ fanout, meeting_ms: 0, repair_interval_ms: 0 }))

describe("variants", () => {
  it.each([
    { values: ["1", "0.50", "-2", "1e3"], expected: [1, 0.5, -2, 1000] },
    { values: ["1", "fast"], expected: ["1", "fast"] },
    { values: ["1.1", "1.10"], expected: ["1.1", "1.10"] },
    { values: ["0x10", " "], expected: ["0x10", " "] },
    { values: ["9007199254740993"], expected: ["9007199254740993"] }
  ])("the values $values are numbers only if all are, and no digit is lost", ({ expected, values }) => {
    const combinations = grid([{ name: "k", values }])
    assert.deepStrictEqual<unknown>(
      combinations.map(({ variant }) => variant["k"]),
      expected
    )
    assert.deepStrictEqual(
      combinations.map(({ texts }) => texts.get("k")),
      values
    )
  })

  it.effect("named parts and scenarios make a grid, and each variant has the figures of its single runs", () =>
    Effect.gen(function* () {
      const slow = { ...scenario, latency: 50, seed: 7 }
      const { heading, rows } = yield* compare({
        parts: { 2: plain(2), 7: plain(7) },
        scenario: { quick: scenario, slow },
        runs: 2
      })
      assert.deepStrictEqual(
        rows.map(({ variant }) => Object.values(variant)),
        [
          [2, "quick"],
          [2, "slow"],
          [7, "quick"],
          [7, "slow"]
        ]
      )
      const costs = yield* Effect.forEach([7, 8], (seed) =>
        Effect.map(
          simulate({ parts: plain(2), scenario: { ...slow, seed } }),
          (run) => run.verdict.net.servers.msgs_per_op
        )
      )
      const [min = 0, max = 0] = costs.toSorted((a, b) => a - b)
      assert.deepStrictEqual(rows[1]?.figures["messages_per_request"], { mean: (min + max) / 2, min, max, runs: 2 })
      assertMentions(heading, "8 nodes")
      assert.notInclude(heading, "latency")
    })
  )

  it.effect.each([
    { parts: Gossip.layer, scenario },
    { parts: {}, scenario },
    { parts: { one: Gossip.layer }, scenario, runs: 0 }
  ])("a comparison without variants or without runs is refused: %#", (options) =>
    Effect.gen(function* () {
      assert.strictEqual((yield* Effect.flip(compare(options)))._tag, "InvalidOptions")
    })
  )
})

describe("figures", () => {
  it.effect("a variant that loses values has no stable latency, which would look the better the more it loses", () =>
    Effect.gen(function* () {
      const { rows } = yield* compare({ parts: { lossy: plain(1), sound: Fanout.parts, all: plain(7) }, scenario })
      assert.deepInclude(rows[0], { complete: 0 })
      assert.notProperty(rows[0]?.figures, "stable_latency_median")
      assert.property(rows[2]?.figures, "stable_latency_median")
    })
  )

  it("a mean has its range unless all runs agree, and a star if only some runs have the figure", () => {
    const column = { key: "time", label: "time", unit: "ms" } as const
    const cell = (figures: {}) => formatMeasure({ variant: {}, runs: 3, valid: 3, complete: 3, figures }, column)
    assert.deepStrictEqual(cell({ time: { mean: 20, min: 10, max: 30, runs: 3 } }), ["20 ms", "(10–30)"])
    assert.deepStrictEqual(cell({ time: { mean: 20, min: 20, max: 20, runs: 1 } }), ["20 ms", "*"])
    assert.deepStrictEqual(cell({}), ["—", ""])
  })

  it.effect("any workload can be compared, and the table warns of a fault that had no effect", () =>
    Effect.gen(function* () {
      const faulty = { ...scenario, nemesis: ["reorder"], nemesis_interval: 1e6 } as const
      const comparison = yield* compare({
        parts: GCounter.parts,
        scenario: { calm: scenario, faulty },
        workload: gCounter
      })
      const lines = table(comparison)
      assert.match(lines.find((line) => line.startsWith("calm")) ?? "", /1\/1 +1\/1 +100\.0 %/)
      assertMentions(lines.join(" "), "g-counter", "scenario=faulty", "reorder")
    })
  )
})

it.effect("the name of a variant stays text in the table and on the page", () =>
  Effect.gen(function* () {
    const name = "</script><b>\u001b[2J\n"
    const comparison = yield* compare({ parts: { [name]: plain(7) }, scenario: { [name]: scenario } })
    assert.notMatch(table(comparison).join(" "), /\p{Cc}/u)
    assert.notInclude(page(comparison), "<b>")
  })
)
