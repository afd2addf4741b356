/** Reports list ten wrong values, although only three have findings, so that a pattern shows. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../src/harness/history/History.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { assertMentions } from "../../Mentions.ts"
import { Script } from "./evidence/Script.ts"

const values = Array.from({ length: 15 }, (_, index) => 7 * index)
const listed = "0, 7, 14, 21, 28, 35, 42, 49, 56, 63 and 5 more"

/** n0 acknowledges the `added` values. Each node then shows its list in a final read, n0 first. */
const setReport = (added: ReadonlyArray<number>, ...reads: ReadonlyArray<ReadonlyArray<number>>) => {
  const script = new Script()
  for (const element of added) script.ask("n0", { type: "add", element }, { type: "add_ok" }, [element, element + 1])
  for (const [index, value] of reads.entries())
    script.ask(`n${index}`, { type: "read" }, { type: "read_ok", value }, [900 + 2 * index, 901 + 2 * index])
  return script.report(gSet, { nodes: reads.map((_, index) => `n${index}`) })
}

const repeatedIds = [...values, ...values].reduce(
  (script, id, at) => script.ask("n0", { type: "generate" }, { type: "generate_ok", id }, [at, at + 1]),
  new Script()
)

it.each([
  { what: "lost", report: setReport(values, []) },
  { what: "missing", report: setReport(values, [], values) },
  { what: "more than once", report: setReport(values, [...values, ...values]) },
  { what: "never added", report: setReport([1], [1, ...values]) },
  { what: "duplicate ids", report: repeatedIds.report(uniqueIds) }
])("terminal, page and JSON list the first ten values that are $what", ({ report, what }) => {
  for (const lines of [account(report, { evidence: true }), pageData(report, "").problems, report.verdict.problems])
    assertMentions(lines.join("\n"), listed, what)
})

it("values that all have findings are not listed again", () => {
  assert.notInclude(setReport([0, 7, 14], []).verdict.problems.join(), "0, 7")
})

it("a broadcast report lists its lost values once", () => {
  const script = new Script().ask("n0", { type: "read" }, { type: "read_ok", messages: [] }, [900, 901])
  for (const message of values)
    script.ask("n0", { type: "broadcast", message }, { type: "broadcast_ok" }, [message, message + 1])
  const history = script.history({ nodes: ["n0"] }) as History<Report.BroadcastOperation>
  const text = account(Report.assessBroadcast(Scenario.defaults, broadcast, history), { evidence: true }).join(" ")
  assert.lengthOf(text.match(/56,\s+63/g) ?? [], 1)
})
