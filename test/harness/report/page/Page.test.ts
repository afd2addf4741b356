/**
 * The HTML of a run's page: data from the run is always escaped.
 */
import * as Crypto from "node:crypto"
import { assert, describe, it } from "@effect/vitest"
import { type Defect, Fault } from "../../../../src/harness/history/History.ts"
import * as Report from "../../../../src/harness/checker/Report.ts"
import { page } from "../../../../src/harness/report/page/Page.ts"
import { pageData } from "../../../../src/harness/report/page/PageData.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { assess, broadcast, history, read } from "../../checker/Histories.ts"
import { happened, losing, message } from "./Runs.ts"

const hostile = `</script><script>alert("1")</script><!-- & \u2028`

describe("the page", () => {
  it("the page of a run shows values with problems as text, never as HTML", () => {
    const html = page(pageData(losing(hostile), ""))
    assert.notInclude(html, "<script>alert")
    assert.include(html, "&lt;/script&gt;&lt;script&gt;alert(\\&quot;1\\&quot;)&lt;/script&gt;&lt;!-- &amp;")
  })

  it("the page of a run shows types of messages and faults as text, and keeps them unaltered for its charts", () => {
    const data = pageData(
      happened({
        transmissions: [message(0, ["n0", "n1"], hostile, 1)],
        faults: [{ fault: Fault.Pause({ nodes: [hostile] }), from: 0, to: 1 }]
      }),
      hostile
    )
    const html = page(data)
    assert.notInclude(html, "<script>alert")
    const [, json = ""] = /<script type="application\/json" id="data">([^<]*)<\/script>/.exec(html) ?? []
    assert.deepStrictEqual(JSON.parse(json), data.charts)
  })

  it("the page of a run shows the defects of the program as text, with their stacks", () => {
    const defect: Defect = {
      node: "n1",
      at: 1234,
      where: "set, share",
      from: hostile,
      text: `Error: ${hostile}`,
      stack: ["at <anonymous> (Set.ts:1:2)", "at receive"]
    }
    const html = page(pageData(happened({ defects: [defect, { ...defect, node: "n0", from: "n1" }] }), ""))
    const [, row = ""] = /<h2>Defects of the program<\/h2>[^]*?<tbody>\n<tr>([^]*?)<\/tr>/.exec(html) ?? []
    const cells = row.split("</td>").map((cell) => cell.replace(/^<td[^>]*>/, ""))
    assert.deepStrictEqual(cells.slice(0, 3), ["n1", "1.2", "2"])
    assert.match(cells[3] ?? "", /^set, share from &lt;\/script&gt;/)
    assert.match(cells[4] ?? "", /^Error: &lt;\/script&gt;[^]*\nat &lt;anonymous&gt; \(Set.ts:1:2\)\nat receive$/)
    assert.notInclude(html, "<script>alert")
    assert.include(html, '<span class="bad">not valid</span>')
  })

  it("the page of a run has no charts of values if there was no value", () => {
    assert.notInclude(page(pageData(happened({ transmissions: [] }), "")), 'id="coverage"')
    assert.include(
      page(pageData(happened({ transmissions: [message(0, ["c0", "n0"], "broadcast", 1)] }), "")),
      'id="coverage"'
    )
  })

  it("the page of a run allows the browser to load nothing, and to run nothing but its own programs", () => {
    const html = page(pageData(losing(1), ""))
    const [, policy = ""] = /http-equiv="Content-Security-Policy" content="([^"]*)"/.exec(html) ?? []
    const hashes = (element: string) =>
      [...html.matchAll(new RegExp(`<${element}>([^]*?)</${element}>`, "g"))]
        .map(([, text = ""]) => `'sha256-${Crypto.createHash("sha256").update(text).digest("base64")}'`)
        .join(" ")
    assert.strictEqual(policy, `default-src 'none'; style-src ${hashes("style")}; script-src ${hashes("script")}`)
    assert.notMatch(html, /(src|href)="/)
  })

  it("the page of a run names three of the nodes that miss a value, and counts the others", () => {
    const nodes = Scenario.nodeIds(25)
    const operations = [broadcast(1, [0, 10]), ...nodes.map((node) => read([], 100, { node, final: true }))]
    assert.include(page(pageData(happened({ nodes, operations }), "")), "<summary>n0, n1, n2 and 22 more</summary>")
  })

  it("the page of a run keeps numbers and their units on one line", () => {
    assert.match(page(pageData(losing(1), "")), /\b0&nbsp;ms\b[^<]*\b10&nbsp;s\b/)
  })

  it("the page of a run shows the command that reproduces the run", () => {
    assert.include(
      page(pageData(losing(1), "maelstrom-gossip simulate --seed 7")),
      "<pre>maelstrom-gossip simulate --seed 7</pre>"
    )
  })

  it("the page of a workload other than broadcast shows what its checker says, and no charts of values", () => {
    const html = page(
      pageData(
        Report.assess(
          Scenario.defaults,
          {
            name: "g-counter",
            check: () => ({ valid: false, complete: true, problems: [hostile], figures: { in_doubt: 3, [hostile]: 1 } })
          },
          history([])
        ),
        ""
      )
    )
    assert.include(html, "<h1>A run of g-counter ")
    assert.include(html, "<dt>In doubt</dt><dd>3</dd>")
    assert.match(html, /<section id="failure">[^]*&lt;\/script&gt;&lt;script&gt;alert/)
    assert.notInclude(html, "<script>alert")
    for (const absent of ["Coverage", "Redundancy", "Values with problems", 'id="everywhere"'])
      assert.notInclude(html, `>${absent}`)
    assert.notInclude(html, 'id="coverage"')
  })

  it("the page of a run says so if fewer requests succeeded than required", () => {
    const lacking = history([read([], 0, { ending: "fail" })])
    const html = page(pageData(assess(lacking, { ...Scenario.defaults, availability: 0.5 }), ""))
    assert.match(html, /\b0 of 1\b[^<]*\b0\.0&nbsp;%[^<]*50\.0&nbsp;%/)
  })
})

it("the page of a run warns of an overloaded machine", () => {
  assert.include(page(pageData(happened({ overload: "the tester was held up" }), "")), "the tester was held up")
})

it("an outage of the map has the kind unavailable, but its page does not mention --availability", () => {
  const anomalies = [{ name: "unavailable", label: "outage", text: "nobody serves", requests: [] }]
  const check = () => ({ valid: false, complete: true, problems: [], figures: {}, anomalies })
  const report = Report.assess(Scenario.defaults, { name: "map", check }, history([]))
  assert.deepStrictEqual(report.verdict.signature, ["unavailable"])
  const html = page(pageData(report, ""))
  assert.match(html, /<h2>.*outage.*ready/)
  assert.notInclude(html, "--availability")
})
