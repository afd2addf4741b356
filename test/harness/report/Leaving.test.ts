/**
 * A client that leaves on purpose, as those of kafka do, has sent no request.
 */
import { assert, it } from "@effect/vitest"
import { left } from "../../../src/harness/history/History.ts"
import { page } from "../../../src/harness/report/page/Page.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { record } from "../../../src/harness/report/recording/Recorder.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { formatRun } from "../../../src/harness/search/SearchText.ts"
import { outcomeOf } from "../../../src/harness/search/Trial.ts"
import { assertMentions } from "../../Mentions.ts"
import { Script } from "./evidence/Script.ts"

const checker = { name: "log", check: () => ({ valid: true, complete: true, problems: [], figures: {} }) }

/** One request succeeds, one times out, and a client leaves. */
const script = new Script()
  .ask("n0", { type: "send" }, { type: "send_ok" }, [10, 11])
  .ask("n0", { type: "send" }, undefined, [12, 13])
  .ask("n0", { type: "crash" }, undefined, [14, 14])
const operations = script
  .history()
  .operations.map((one) => (one.f === "crash" && one.ending !== "ok" ? { ...one, reason: left } : one))

it("a client's crash operation counts as a request only in the figures that follow Maelstrom", () => {
  const report = script.report(checker, { operations })
  assert.include(report.verdict, { ops: 3, availability: 1 / 3 })
  assertMentions(account(report).join("\n"), "2 send", "50.0 %", "1 client")
  const data = pageData(report, "")
  assertMentions(data.headline, "1 of 2")
  assert.match(page(data), /Availability<\/dt><dd>50\.0/)
  assert.lengthOf(record(report).operations, 2)
  assert.include(outcomeOf(report), { requestCount: 2, succeededCount: 1 })
})

it("a client's crash operation appears in the diagram if it is evidence for too low an availability", () => {
  const report = script.report(checker, { operations }, 1)
  assert.lengthOf(record(report, pageData(report, "").evidence).operations, 3)
})

it("a search describes a crash operation as an act of the client, not as a request to its node", () => {
  const { failure } = outcomeOf(script.report(checker, { operations }, 1))
  const requests = [{ at: 14, node: "n0", request: { type: "crash" } }]
  assertMentions(failure && formatRun({ ...failure, script: { ...failure.script, requests } }).join(), "client", "n0")
})
