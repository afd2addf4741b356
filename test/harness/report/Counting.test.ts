/**
 * Which runs count for a figure: the same in the footer of `--runs`, in a comparison, on the pages and in JSON.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Runs from "../../../src/harness/comparison/Runs.ts"
import { table } from "../../../src/harness/comparison/Table.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Fault } from "../../../src/harness/history/History.ts"
import { format } from "../../../src/harness/report/Figure.ts"
import { entries } from "../../../src/harness/report/Figures.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { countsFor, measures, runOf, summarise } from "../../../src/harness/report/Summary.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Settings } from "../../../src/node/api/Settings.ts"
import { assertMentions } from "../../Mentions.ts"

const scenario = { ...Scenario.defaults, node_count: 8, latency: 50, rate: 40, time_limit: 1000, quiet: 2000 }

const runWith = (fanout: number, changes: Partial<Scenario.Scenario> = {}) =>
  simulate({
    scenario: { ...scenario, ...changes },
    parts: Layer.provide(Gossip.layer, Settings.layer({ fanout, meeting_ms: 0, repair_interval_ms: 0 }))
  }).pipe(Effect.map(runOf))

const threeRuns = Effect.all({ sound: runWith(7), lossy: runWith(2), aborted: runWith(7, { max_messages: 200 }) })

describe("a summary of a sound, a lossy and an aborted run", () => {
  it.effect.each([
    { key: "stable_latency_at_most", path: "set.stable_latencies.1", runs: 1 },
    { key: "messages_per_request", path: "net.servers.msgs_per_op", runs: 2 },
    { key: "messages_per_broadcast", path: "messages_per_broadcast", runs: 2 },
    { key: "coverage", path: "spread.coverage", runs: 2 },
    { key: "reached_all", path: "spread.reached_all", runs: 2 },
    { key: "request_latency_at_most", path: "latencies.all.1", runs: 2 }
  ] as const)("$key counts $runs of the three runs, in the table as in JSON", ({ key, path, runs }) =>
    Effect.gen(function* () {
      const all = Object.values(yield* threeRuns)
      const { runs: count, ...statistics } = measures(all)[key] ?? assert.fail(key)
      assert.strictEqual(count, runs)
      assert.deepStrictEqual(summarise(all.map(({ outline }) => outline))[path], statistics)
    })
  )

  it.effect(
    "the footer of the runs has the starred figures of their row in a comparison, and both name the abort",
    () =>
      Effect.gen(function* () {
        const { aborted, lossy, sound } = yield* threeRuns
        const runs = [sound, lossy, aborted]
        const comparison = Runs.toComparison("broadcast", [{ variant: { k: 1 }, clauses: [], runs }])
        const latency = format({
          unit: "ms",
          value: comparison.rows[0]?.figures["stable_latency_at_most"]?.mean ?? NaN
        })
        assertMentions(RunTable.footer(runs, 3).join("\n"), "mean", `${latency}*`, "star", "in 1 run", "abort")
        assertMentions(table(comparison).join("\n"), `${latency} *`, "star", "k=1", "in 1 run", "abort")
        assert.strictEqual(comparison.rows[0]?.curve?.shares.at(-1), comparison.rows[0]?.figures["coverage"]?.mean)
        // A run's own row keeps what the summary leaves out.
        assert.notInclude(RunTable.row(lossy), "—")
        assert.match(RunTable.row(aborted), /\d\.\d\d/)
      })
  )

  it.effect("an aborted run counts for the verdict, defects and anomalies, and a summary omits its other figures", () =>
    Effect.gen(function* () {
      const { outline } = yield* runWith(7, { max_messages: 200 })
      assert.sameMembers(Object.keys(summarise([outline])), [
        "valid",
        "complete",
        "defect_count",
        "set.duplicated_count"
      ])
      for (const name of ["checker.anomalies", "figures.anomalies", "checker.wrong", "ids.duplicated_count"]) {
        assert.isTrue(countsFor(outline, name), name)
      }
    })
  )
})

it.effect("a run without a value does not count for coverage, in the table as in JSON", () =>
  Effect.gen(function* () {
    const runs = [yield* runWith(7), yield* runWith(7, { rate: 0 })]
    const everywhere = { mean: 1, min: 1, max: 1 }
    assert.deepStrictEqual(measures(runs)["coverage"], { ...everywhere, runs: 1 })
    assert.deepStrictEqual(summarise(runs.map(({ outline }) => outline))["spread.coverage"], everywhere)
  })
)

it.effect("a spread time that only some values have gets a star, although every run has it", () =>
  Effect.gen(function* () {
    const some = measures([yield* runWith(3)])
    const all = measures([yield* runWith(7)])
    assert.deepInclude(some["spread_time_median"], { runs: 1, isOfSomeValues: true })
    assert.notProperty(all["spread_time_median"], "isOfSomeValues")
  })
)

it.effect("messages per broadcast do not count the reads: a flood among 8 nodes costs 7 + 7 × 6 messages", () =>
  Effect.map(runWith(7, { rate: 4, time_limit: 2000, network: "ideal" }), ({ outline }) =>
    assert.strictEqual(outline.messages_per_broadcast, 49)
  )
)

it.effect("coverage, reached_all, the spread time and the curves leave out nodes that have left for good", () =>
  Effect.gen(function* () {
    const faults = [{ from: 100, to: 200, fault: Fault.ScaleDown({ nodes: ["n2", "n3"] }) }]
    const report = yield* simulate({
      scenario: { ...scenario, node_count: 4, latency: 5, publish: true, quiet: 10_000, faults },
      parts: Gossip.layer
    })
    assert.isTrue(report.verdict.complete)
    assert.deepInclude(report.spread, { coverage: 1, reached_all: 1, partial_count: 0 })
    assert.strictEqual(report.spread?.coverage_over_time.at(-1)?.coverage, 1)
    assert.strictEqual(runOf(report).curve?.shares.at(-1), 1)
    assert.strictEqual(pageData(report, "").charts.curves?.everywhere.at(-1), 1)
    const textOf = (heading: string) => entries(report).find((entry) => entry.heading === heading)?.text ?? ""
    assertMentions(textOf("coverage"), "100.0 %", "2 nodes")
    assertMentions(textOf("spread time"), "2 nodes")
    assertMentions(pageData(report, "").charts.leftOut ?? "", "2 nodes")
  })
)

it.effect("the CSV says which runs were aborted", () =>
  Effect.map(threeRuns, (runs) => {
    const lines = Runs.toLines([{ variant: {}, clauses: [], runs: Object.values(runs) }])
    assert.deepStrictEqual(
      lines.map((line) => line.at(-1)),
      ["aborted", false, false, true]
    )
  })
)

it.effect("a table of runs and a comparison warn once that the machine was overloaded, and name the first seed", () =>
  Effect.gen(function* () {
    const sound = yield* runWith(7)
    const overloaded = (seed: number) => ({ ...sound, outline: { ...sound.outline, seed, overload: `stall ${seed}` } })
    const runs = [sound, overloaded(5), overloaded(6)]
    const { warnings } = Runs.toComparison("broadcast", [{ variant: { k: 1 }, clauses: [], runs }])
    assert.lengthOf(warnings, 1)
    assertMentions(warnings.join(), "k=1", "2 runs", "stall 5", "seed 5")
    assertMentions(RunTable.footer(runs, 3).join(" "), "stall 5")
  })
)
