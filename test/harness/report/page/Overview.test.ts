/**
 * The overview page of several runs.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { labelled } from "../../../../src/harness/report/Column.ts"
import { histogram, overview, type OverviewData } from "../../../../src/harness/report/page/Overview.ts"
import { outline, type Outline } from "../../../../src/harness/report/Summary.ts"
import { assertMentions } from "../../../Mentions.ts"
import { assess, broadcast, history, read } from "../../checker/Histories.ts"

const passed = outline(assess(history([broadcast(1, [0, 10]), read([1], 200, { final: true })]), Scenario.defaults))
const columns = [labelled("messages per request"), labelled("stable latency, median")]

const run = (seed: number, numbers: ReadonlyArray<number>, verdict: Partial<Outline> = {}) => ({
  outline: { ...passed, seed, ...verdict },
  figures: columns.flatMap((column, index) =>
    numbers[index] === undefined ? [] : [{ ...column, value: numbers[index] }]
  )
})

const data: OverviewData = {
  heading: "5 nodes",
  command: "maelstrom-gossip simulate --runs 3",
  columns,
  pageOf: (seed) => `seed-${seed}/index.html`,
  runs: [
    run(1, [1.5, 1200]),
    run(2, [2.5, 300], { valid: false }),
    run(3, [0.5], { valid: "unknown", complete: false, unknown_reason: "no <value> was added" })
  ]
}

describe("the overview page", () => {
  it("the overview page has a row for each seed, with a link to its page, its verdict and its figures", () => {
    const html = overview(data)
    const rows = [...html.matchAll(/<tr><td.*<\/tr>/g)].map(([row]) =>
      row.replaceAll(/<[^>]*>/g, "|").replaceAll(/\|+/g, "|")
    )
    assert.deepStrictEqual(rows, [
      "|1|valid, complete|1.50|1,200 ms|",
      "|2|not valid, complete|2.50|300 ms|",
      "|3|validity unknown, not complete|0.50|—|"
    ])
    assert.include(html, '<a href="seed-2/index.html">2</a>')
    assertMentions(html, "1 of 3")
    assert.include(html, "Stable latency is")
    assert.include(html, "<pre>maelstrom-gossip simulate --runs 3</pre>")
  })

  it("the overview page gives the median and the range of each figure over the runs that count for it", () => {
    const html = overview({ ...data, runs: [...data.runs, run(4, [2, 400]), run(5, [1, 500])] })
    assert.match(html, /<dd>1\.50<\/dd><small>[^<]*0\.50[^<]*2\.50/)
    assert.match(html, /<dd>500 ms\*<\/dd><small>[^<]*3 of 5 runs[^<]*400&nbsp;ms[^<]*1,200&nbsp;ms/)
    assert.include(overview({ ...data, runs: data.runs.slice(1) }), "<dt>stable latency, median</dt><dd>—</dd>")
  })

  it("the overview page has the notes of the table, such as the reason why a verdict is unknown", () => {
    assertMentions(overview(data), "no &lt;value&gt; was added")
  })

  it("the header of the overview page says if its runs have tested challenge 3d only under partitions", () => {
    const headerOf = (...challenges: ReadonlyArray<NonNullable<Outline["challenge"]>>) => {
      const runs = challenges.map((challenge, index) => run(index, [1, 1], { challenge }))
      return /<h1>.*<\/h1>/s.exec(overview({ ...data, runs }))?.[0] ?? ""
    }
    const secondRun = { name: "3d", limits: [], passed: true, under_partitions: true }
    assertMentions(headerOf(secondRun, secondRun), "2 of 2", "3d under partitions")

    // Of a whole challenge, only a second run that has failed is shown.
    const limit = { ...labelled("messages per request"), value: 1, below: 30, met: true }
    const header = headerOf({ ...secondRun, passed: false, under_partitions: false }, { ...secondRun, limits: [limit] })
    assertMentions(header, "1 of 2", "3d")
    assert.notInclude(header, "partitions")
  })

  it("the overview page shows what comes from a run as text, never as HTML", () => {
    assert.notInclude(overview({ ...data, command: "<script>alert(1)" }), "<script>alert")
  })
})

describe("a histogram", () => {
  it("a histogram counts every number once, the least in the first bar and the greatest in the last", () => {
    const counts = histogram([1, 1, 2, 3, 9])
    assert.strictEqual(counts[0], 2)
    assert.strictEqual(counts.at(-1), 1)
    assert.strictEqual(
      counts.reduce((sum, count) => sum + count, 0),
      5
    )
  })

  it("a histogram has one bar if all numbers are the same", () => {
    assert.strictEqual(histogram([4, 4, 4])[0], 3)
  })
})
