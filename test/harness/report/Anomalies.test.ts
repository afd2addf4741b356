/**
 * Runs that break the rules of a workload, as people are told of them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Account from "../../../src/harness/report/TextReport.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { kafka, type KafkaOperation } from "../../../src/harness/workload/Kafka.ts"
import { left } from "../../../src/harness/history/History.ts"
import { answered, happened } from "../workload/Operations.ts"

const crash: KafkaOperation = {
  client: "c0",
  node: "n0",
  f: "crash",
  request: { type: "crash" },
  isQuery: true,
  final: false,
  invoked: 900,
  completed: 900,
  ending: "info",
  reply: undefined,
  reason: left
}

/** A node that gives each offset of a log twice, and a client that leaves. */
const report = Report.assess(
  Scenario.defaults,
  kafka(),
  happened([
    ...[0, 1, 2, 3, 4].flatMap((offset) =>
      [0, 1].map((copy) =>
        answered(
          { type: "send", key: "7", msg: 2 * offset + copy },
          { type: "send_ok", offset },
          { at: 100 * offset + copy }
        )
      )
    ),
    crash
  ])
)

const first = 'inconsistent-offsets: offset 0 of key "7" has message 0 by #1 and message 1 by #2'

describe("a run that breaks the rules of its workload", () => {
  it("the account shows the first anomalies with their requests, then how many more there are", () => {
    const lines = Account.account(report, { evidence: true })
    const places = [
      first.slice(0, 60),
      '  #1 n0, 0–10 ms: send {"key": "7", "msg": 0, "offset": 0}',
      "inconsistent-offsets: 2 more"
    ]
    const found = places.map((text) => lines.findIndex((line) => line.startsWith(text)))
    assert.notInclude(found, -1, lines.join("\n"))
    assert.deepStrictEqual(
      found,
      found.toSorted((a, b) => a - b)
    )
  })

  it("a client that leaves is no request, and none that failed", () => {
    const text = Account.account(report, { evidence: true }).join(" ")
    assert.include(text, "10 send, 1 client that left,")
    assert.notInclude(text, "crash")
  })

  it("the page begins with the first anomalies and their requests", () => {
    const html = page({ ...report, scenario: Scenario.defaults })
    const escaped = first.replaceAll('"', "&quot;")
    assert.include(html, `<p class="gist">What is wrong: ${escaped}.</p>`)
    assert.include(html, `<p>${escaped}</p>\n<ul><li>#1 n0, 0–10&nbsp;ms: send {&quot;key&quot;: &quot;7&quot;`)
  })
})
