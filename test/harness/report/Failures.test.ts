/**
 * The terminal's report and the page of a failed run: what they open on, their size, and hostile text.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertMentions } from "../../Mentions.ts"
import { lost, Script } from "./evidence/Script.ts"
import { failureOf, textOf } from "./FailureTexts.ts"

/** A set whose one value is dropped on its way from n0 to n1. */
const losing = new Script()
  .ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [10, 13])
  .send("n0", "n1", { type: "share", items: [7] }, 20, lost(20))
  .ask("n1", { type: "read" }, { type: "read_ok", value: [] }, [900, 905])
  .report(gSet)

describe("a failed run", () => {
  it("the terminal and the page show the same requests, notes and messages", () => {
    const facts = [
      "lost",
      "#1",
      "add",
      "#2",
      "read",
      "never sent again",
      "n0 → n1",
      "share",
      "dropped (loss)",
      "without 7"
    ]
    assertMentions(textOf(losing), ...facts)
    assertMentions(failureOf(page(losing)), ...facts)
  })

  it("the page begins with the failure, and nowhere says that no value was lost or that the rules were kept", () => {
    const html = page(losing)
    assert.isBelow(html.indexOf('id="failure"'), html.indexOf('id="viewer"'))
    assert.notMatch(html, /no value was lost|rules of the workload were kept/i)
  })

  it("the terminal and the page show the latency of requests", () => {
    assertMentions(textOf(losing), "\nlatency", "5.0 ms")
    assertMentions(page(losing), "Request latency", "5.0 ms")
  })

  it("control characters and markup from a node stay text in the terminal and on the page", () => {
    const hostile = "<img src=x>\u001b[2J\u009b\u202e\r\nverdict valid"
    const report = new Script()
      .ask("n0", { type: "generate" }, { type: "error", code: 11, text: hostile }, [1, 5])
      .send("n0", "n1", { type: hostile, [hostile]: hostile }, 2)
      .report(uniqueIds, { logs: { n0: ["\u001b[31mred\u001b[0m \u0007"] } })
    const lines = account(report, { evidence: true })
    // oxlint-disable-next-line no-control-regex -- these are what must not occur
    const control = /[\0-\x08\x0b-\x1f\x7f-\x9f\u202e]/
    for (const line of lines) assert.isFalse(control.test(line) || line.includes("\n"), line)
    assertMentions(lines.join(" "), String.raw`\u001b[2J`, String.raw`red \u0007`)
    const failure = failureOf(page(report))
    assertMentions(failure, "&lt;img src=x&gt;")
    assert.notInclude(failure, "<img")
    assert.notMatch(failure, control)
  })

  it("a report shows only the end of a node's log, but keeps the error above a long stack trace", () => {
    const frames = Array.from({ length: 15 }, (_, index) => `    at frame${index}`)
    const log = [...Array.from({ length: 30 }, () => "early"), `${"x".repeat(4000)} the end`, "Error: boom", ...frames]
    const failures = [{ node: "n0", at: 30, text: "exited with code 1", hasRun: true }]
    const report = new Script().report(uniqueIds, { failures, logs: { n0: log } })
    for (const text of [textOf(report), failureOf(page(report))]) {
      assertMentions(text, "the end", "Error: boom", "frame0")
      assert.isBelow(text.length, 1500)
    }
  })

  it("a node's log comes with the number and the types of the requests that timed out at that node", () => {
    const add = { type: "add", element: 7 }
    const read = { type: "read" }
    const report = new Script()
      .ask("n1", add, undefined, [1, 50])
      .ask("n1", add, undefined, [51, 100])
      .ask("n1", add, { type: "error", code: 11, text: "busy" }, [101, 102])
      .ask("n1", read, undefined, [103, 150])
      .ask("n2", read, undefined, [1, 50])
      .report(gSet, { logs: { n1: ["first log"], n2: ["second log"] } })
    for (const text of [textOf(report), page(report)]) {
      assert.match(text, /3 requests to n1 timed out\D+2 add\D+1 read\b[^]{0,60}first log/)
      assert.match(text, /1 request to n2 timed out\D+1 read\b[^]{0,60}second log/)
    }
  })

  it("the log of a node at which no request timed out comes without a line on timeouts", () => {
    const failures = [{ node: "n0", at: 30, text: "exited with code 1", hasRun: true }]
    const report = new Script()
      .ask("n1", { type: "generate" }, undefined, [1, 20])
      .report(uniqueIds, { failures, logs: { n0: ["boom"] } })
    assertMentions(textOf(report), "boom")
    assert.notMatch(textOf(report), /n0 timed out|\n\n\n/)
  })

  it("if a custom checker lists 10,000 problems, the report stays short, and the page shows the first", () => {
    const problems = Array.from({ length: 10_000 }, (_, index) => `n0 doubled ${index} to 1`)
    const check = () => ({ valid: false, complete: true, problems, figures: {} })
    const report = Report.assess(Scenario.defaults, { name: "own", check }, new Script().history())
    assert.isBelow(account(report, { evidence: true }).length, 50)
    assertMentions(page(report), "What is wrong", "n0 doubled 0 to 1", "10,000")
  })
})
