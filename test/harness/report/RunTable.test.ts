/**
 * Several runs in one table.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { runOf } from "../../../src/harness/report/Summary.ts"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assess, broadcast, history, message, read } from "../checker/Histories.ts"
import { inOneLine } from "../../cli/CommandLine.ts"
import { assertMentions } from "../../Mentions.ts"

const nodes = ["n0", "n1"]

/** A run in which a value takes `latency` ms to reach every node, and nodes exchange `messages` messages. */
const run = (seed: number, latency: number, messages: number) =>
  runOf(
    assess(
      history(
        [
          broadcast(1, [0, 0]),
          read([], latency, { node: "n1" }),
          ...nodes.map((node) => read([1], 2 * latency, { node, final: true }))
        ],
        {
          nodes,
          transmissions: [
            message("c0", "n0", { type: "broadcast", message: 1 }, 0),
            ...Array.from({ length: messages }, () => message("n0", "n1", { type: "gossip", message: 1 }, latency))
          ]
        }
      ),
      { ...Scenario.defaults, seed }
    )
  )

const lost = runOf(
  assess(history([broadcast(1, [0, 0]), ...nodes.map((node) => read([], 9, { node, final: true }))], { nodes }), {
    ...Scenario.defaults,
    seed: 1234
  })
)

describe("the table of several runs", () => {
  const first = run(7, 1234, 4)
  const second = run(8, 1_029_000, 4_000_000 / 1000)

  it("the table of several runs has a header, and a row for each run with figures as in its text report", () => {
    assert.deepStrictEqual(
      [...RunTable.header(first.outline), ...[first, second, lost].map((one) => RunTable.row(one))],
      [
        "                                 messages     stable,     stable,",
        "seed  verdict                 per request      median     at most coverage",
        "   7  valid, complete                1.00    1,234 ms    1,234 ms  100.0 %",
        "   8  valid, complete            1,000.00 1,029,000 ms 1,029,000 ms  100.0 %",
        "1234  NOT VALID, NOT COMPLETE        0.00           —           —    0.0 %"
      ]
    )
  })

  it("the table of several runs keeps its columns in line, however long a verdict is", () => {
    const verdicts = ([true, false, "unknown"] as const).flatMap((valid) =>
      [true, false].map((complete) => RunTable.row({ ...first, outline: { ...first.outline, valid, complete } }))
    )
    assert.strictEqual(new Set(verdicts.map(({ length }) => length)).size, 1)
  })

  it("the table of several runs ends with mean, minimum and maximum, and how many were valid and complete", () => {
    const footer = RunTable.footer([first, run(8, 2000, 8), lost], 3)
    assert.deepStrictEqual(footer.slice(0, 4), [
      "",
      "mean                                 1.00   1,617 ms*   1,617 ms*   66.7 %",
      " min                                 0.00   1,234 ms*   1,234 ms*    0.0 %",
      " max                                 2.00   2,000 ms*   2,000 ms*  100.0 %"
    ])
    assertMentions(footer.slice(4, -1).join(" "), "Stable latency", "Coverage", "star")
    assertMentions(footer.at(-1), "3 runs", "valid 2", "complete 2")
  })

  it("the table of several runs says why verdicts are unknown, unless the report that follows says so", () => {
    const idle = (seed: number) => runOf(assess(history([], { nodes }), { ...Scenario.defaults, seed }))
    const runs = [first, idle(8), idle(9)]
    assertMentions(inOneLine(RunTable.footer(runs, 3).join("\n")), "in 2 runs", "no value was added", "seed 8")
    assert.notInclude(RunTable.footer(runs, 3, { shown: runs[1]?.outline }).join("\n"), "warning")
  })

  it("the table of several runs names the warnings of the runs that passed", () => {
    const madeUp = (seed: number) => {
      const operations = [broadcast(1, [0, 0]), ...nodes.map((node) => read([1, "x", "y"], 9, { node, final: true }))]
      return runOf(assess(history(operations, { nodes }), { ...Scenario.defaults, seed }))
    }
    const footer = inOneLine(RunTable.footer([first, madeUp(8), madeUp(9)], 3).join("\n"))
    assertMentions(footer, "warning: in 2 runs, unexpected", "no client added", "seed 8", "valid 3 of 3")
  })

  it("the table of several runs says so if not all runs were made", () => {
    assertMentions(RunTable.footer([first], 20).at(-1), "interrupted", "1 of 20", "valid 1", "complete 1")
  })

  it("the table of several runs has the checker's figures of a workload other than broadcast", () => {
    const runWith = (figures: Judgement["figures"]) => {
      const check = () => ({ valid: true, complete: true, problems: [], figures })
      return runOf(Report.assess(Scenario.defaults, { name: "reading", check }, history([])))
    }
    const reading = runWith({ reads: 3, mean_time: 2.5 })
    assert.deepStrictEqual(
      [...RunTable.header(reading.outline), RunTable.row(reading)],
      [
        "                                 messages          mean",
        "seed  verdict                 per request  reads   time",
        "   1  valid, complete                0.00      3   2.50"
      ]
    )
    const doubtful = runWith({ reads: 3, in_doubt: 1 })
    assertMentions(RunTable.footer([doubtful], 1).join(" "), "In doubt", "acknowledged")
    const busy = runWith({ reads: 12_346, mean_time: 2.5 })
    assert.strictEqual(
      RunTable.footer([reading, busy], 2)[1],
      "mean                                 0.00  6,175   2.50"
    )
  })
})
