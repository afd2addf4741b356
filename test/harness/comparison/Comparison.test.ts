/**
 * Comparisons in the library: their variants, figures, table and page.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Fanout from "../../../docs/examples/fanout.ts"
import * as GCounter from "../../../docs/examples/g-counter.ts"
import { compare, csv, page, table } from "../../../src/harness/comparison/Comparison.ts"
import { findIneffective, formatMeasure } from "../../../src/harness/comparison/Rows.ts"
import { grid } from "../../../src/harness/comparison/Variant.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { gCounter } from "../../../src/harness/workload/Counter.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Forwarding } from "../../../src/node/gossip/Forwarding.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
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
    { parts: { one: Gossip.layer }, scenario, runs: 0 },
    { parts: { one: Gossip.layer }, scenario, show: ["hop"] }
  ])("a comparison without variants, without runs or with an unknown figure is refused: %#", (options) =>
    Effect.gen(function* () {
      assert.strictEqual((yield* Effect.flip(compare(options)))._tag, "InvalidOptions")
    })
  )

  it.effect.each([{ loss_rate: 30 }, { nemesis: ["join"] }, { nemesis: ["restore"], disks: false }] as const)(
    "a last scenario with %o is refused before the first node starts, and the error names it",
    (mistake) =>
      Effect.gen(function* () {
        const parts = Layer.effectDiscard(Effect.die("a node has started"))
        const options = { parts, scenario: { calm: scenario, stormy: { ...scenario, ...mistake } } }
        assertMentions((yield* Effect.flip(compare(options))).message, "scenario=stormy")
      })
  )

  it.effect("numeric names come in numeric order, and the options of a simulation reach every run", () =>
    Effect.gen(function* () {
      const nodes = ["a", "b", "c"]
      const options = { parts: { 0.5: plain(1), 2: plain(2), 1: plain(1) }, scenario: { ...scenario, node_count: 3 } }
      const numbered = yield* compare(options)
      const named = yield* compare({ ...options, nodes, topology: "own" })
      assert.deepStrictEqual(
        named.rows.map(({ variant }) => variant["parts"]),
        [0.5, 1, 2]
      )
      const [long = 0, short = 0] = [numbered, named].map(({ rows }) => rows[0]?.figures["bytes_between_nodes"]?.mean)
      assert.isBelow(short, long)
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

  it.effect("the table of broadcast has the median and the maximum stable latency, unless show chooses others", () =>
    Effect.gen(function* () {
      const options = { parts: { lossy: plain(1), all: plain(7) }, scenario }
      const keysOf = ({ mainColumns }: Effect.Success<ReturnType<typeof compare>>) => mainColumns.map(({ key }) => key)
      assert.includeMembers(keysOf(yield* compare(options)), ["stable_latency_median", "stable_latency_at_most"])
      assert.deepStrictEqual(keysOf(yield* compare({ ...options, show: ["hops", "checker.lost"] })), [
        "hops",
        "checker.lost"
      ])
    })
  )

  it.effect("table and page name the defect of a variant", () =>
    Effect.gen(function* () {
      const slip = Layer.provide(plain(2), Forwarding.layer({ forward: () => assert.fail("my slip") }))
      const comparison = yield* compare({ parts: { plain: plain(2), mine: slip }, scenario, runs: 2 })
      assert.lengthOf(comparison.warnings, 1)
      for (const text of [table(comparison).join(" "), page(comparison)]) {
        assertMentions(text, "parts=mine", "in 2 runs", "my slip")
      }
    })
  )

  it("a share has as many decimals as tell it from 0 % and 100 %", () => {
    const cell = (mean: number) =>
      formatMeasure(
        {
          variant: {},
          runs: 2,
          valid: 2,
          complete: 2,
          figures: { c: { mean, min: 0, max: 1, runs: 2, standardError: 1e-6 } }
        },
        { key: "c", label: "c", unit: "share" }
      ).join(" ")
    assert.deepStrictEqual([0.797, 0.999999, 0.0006, 1].map(cell), [
      "79.7 % ± 0.0",
      "99.9999 % ± 0.0002",
      "0.06 % ± 0.00",
      "100.0 % ± 0.0"
    ])
  })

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

it.each([
  { figures: { c: { mean: 1, min: 1, max: 1, runs: 1 } }, count: 1 },
  { figures: {}, count: 0 }
])(
  "equal rows with the figures $figures get $count warnings that the parameter changed nothing",
  ({ count, figures }) => {
    const rows = [1, 2].map((k) => ({ variant: { k }, runs: 1, valid: 0, complete: 0, figures }))
    const mainColumns = [{ key: "c", label: "c", unit: "ms" }] as const
    assert.lengthOf(findIneffective({ heading: "", rows, mainColumns, otherColumns: [], warnings: [] }), count)
  }
)

it("a comparison that a program has built renders as one of runs", () => {
  const rows = [{ variant: { k: 1 }, runs: 3, valid: 3, complete: 2, figures: {} }]
  const comparison = { heading: "mine", rows, mainColumns: [], otherColumns: [], warnings: [] }
  assertMentions(page(comparison), "3 runs", "2/3")
})

it.effect("the CSV has a line for each run, in which a name never becomes a formula", () =>
  Effect.gen(function* () {
    const comparison = yield* compare({ parts: { '=cmd("a,b")': plain(7), "-1x": plain(1) }, scenario, runs: 2 })
    const [header, first, , third] = csv(comparison).split("\n")
    assert.match(header ?? "", /^parts,seed,valid,complete,.*,coverage,reached_all,/)
    assert.match(first ?? "", /^"'=cmd\(""a,b""\)",1,true,true,/)
    assert.match(third ?? "", /^'-1x,1,\w+,false,/)
  })
)
