/**
 * How the text report and the page show anomalies.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as TextReport from "../../../src/harness/report/TextReport.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { kafka, type KafkaOperation } from "../../../src/harness/workload/Kafka.ts"
import { left } from "../../../src/harness/history/History.ts"
import { assertMentions } from "../../Mentions.ts"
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

/** A node that assigns each offset of a log twice, and a client that crashes. */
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

const first = ["offset 0", "7", "message 0", "#1", "message 1", "#2"]

describe("a run that breaks the rules of its workload", () => {
  it("the text report shows the first anomalies with their requests, and how many there are", () => {
    const lines = TextReport.account(report, { evidence: true })
    const operation = ["#1", "n0", "0–10 ms", "send", '{"key": "7", "msg": 0, "offset": 0}']
    assertMentions(lines.join("\n"), "inconsistent-offsets", "first of 5", ...first, ...operation)
  })

  it("a client that leaves is counted separately, and not as a failed request", () => {
    const text = TextReport.account(report, { evidence: true }).join(" ")
    assertMentions(text, "10 send", "1 client")
    assert.notInclude(text, "crash")
  })

  it("the HTML report gives the same number of requests in its headline and in its figures", () => {
    const sent = answered({ type: "send", key: "7", msg: 1 }, { type: "send_ok", offset: 0 })
    const polled = answered({ type: "poll", offsets: { 7: 0 } }, { type: "poll_ok", msgs: { 7: [[0, 1]] } }, { at: 50 })
    const html = page(Report.assess(Scenario.defaults, kafka(), happened<KafkaOperation>([sent, polled, crash])))
    assertMentions(html, "All 2 requests", "Availability", "100.0", "of 2 requests")
  })

  it("the page begins with the first anomalies and their requests", () => {
    const html = page({ ...report, scenario: Scenario.defaults })
    const [, headline] = /<p class="headline">([^<]*)</.exec(html) ?? []
    const [, section] = /<section id="failure">([^]*?)<\/section>/.exec(html) ?? []
    assertMentions(headline, ...first)
    assertMentions(section, "inconsistent-offsets", "<li>#1", "n0", "send", "{&quot;key&quot;: &quot;7&quot;")
  })
})
