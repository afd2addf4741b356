/** The one list of a run's figures, which the terminal, the page and the table of several runs render. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { Fault, type History } from "../../../src/harness/history/History.ts"
import { format } from "../../../src/harness/report/Figure.ts"
import * as Figures from "../../../src/harness/report/Figures.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { runOf } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../Mentions.ts"
import { Script } from "./evidence/Script.ts"

/** A value reaches n1 and n2 after a partition, in the given field. */
const reportOf = (field: string, more: Partial<History> = {}) => {
  const script = new Script()
    .ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [9, 10])
    .ask("n1", { type: "read" }, { type: "read_ok", messages: [] }, [685, 686])
  for (const node of ["n1", "n2"]) script.send("n0", node, { type: "share", [field]: 7 }, 700)
  for (const node of ["n0", "n1", "n2"]) {
    script.ask(node, { type: "read" }, { type: "read_ok", messages: [7] }, [900, 901])
  }
  const faults = [{ from: 0, to: 600, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2"]] }) }]
  const history = script.history({ faults, ...more }) as History<Report.BroadcastOperation>
  return Report.assessBroadcast(Scenario.defaults, broadcast, history)
}

const valuesOf = (report: Report.Report) => Object.fromEntries(Figures.of(report).map(({ key, value }) => [key, value]))

const quantiles = (name: string) => ["median", "p95", "at_most"].map((quantile) => `${name}_${quantile}`)
const ofRequests = [
  "availability",
  "requests",
  ...quantiles("request_latency"),
  "messages_per_request",
  "messages_per_broadcast",
  "messages_between_nodes",
  "bytes_between_nodes"
]
const ofReads = [...quantiles("stable_latency"), "checker.stable"]
const ofTrace = ["coverage", "reached_all", ...quantiles("spread_time"), "redundancy", "hops", "healing_time_at_most"]
const failures = [{ node: "n0", at: 950, text: "exited with code 1", hasRun: true }]

it.each<[string, Report.Report, Array<string>]>([
  ["is traced", reportOf("message"), [...ofRequests, ...ofReads, "checker.lost", ...ofTrace]],
  ["cannot be traced", reportOf("value"), [...ofRequests, ...ofReads, "checker.lost"]],
  ["was aborted early", reportOf("message", { failures, isAbortedEarly: true }), [...ofRequests, ...ofReads]],
  ["had a message storm", reportOf("message", { storm: "copies" }), ofRequests],
  ["ended before its first request", reportOf("message", { failures, operations: [] }), []]
])("a broadcast run that %s has only the figures that it proves, under fixed keys", (_, report, keys) => {
  assert.sameMembers(
    Figures.of(report).map(({ key }) => key),
    keys
  )
})

it("the figures of a run are numbers that can be sent to another thread", () => {
  const report = reportOf("message")
  assert.include(valuesOf(report), { availability: 1, coverage: 1, hops: 1, stable_latency_median: 675, requests: 5 })
  assert.deepStrictEqual(structuredClone(Figures.of(report)), Figures.of(report))
})

it("the terminal has the text of every entry, and the page every figure", () => {
  const report = reportOf("message")
  const text = account(report).join(" ").replaceAll(/ +/g, " ")
  for (const entry of Figures.entries(report)) assert.include(text, `${entry.heading} ${entry.text}`)
  assertMentions(page(report), "Figures", ...Figures.of(report).flatMap((one) => [one.label, format(one)]))
})

it("after a message storm, neither the terminal, the page nor the table of runs has figures on the values", () => {
  const report = reportOf("message", { storm: "copies" })
  for (const text of [account(report).join("\n"), page(report)]) {
    assert.match(text, /left out/i)
    assert.notMatch(text, /stable latency|nodes learned/i)
  }
  assert.match(RunTable.row(runOf(report)), /0\.40 +— +— +—$/)
})

it("a figure of a user's checker keeps a key of its own, and its name stays text on the page", () => {
  const check = () => ({ valid: true, complete: true, problems: [], figures: { availability: 3, "<b>": 1 } })
  const report = Report.assess(Scenario.defaults, { name: "own", check }, reportOf("message").history)
  assert.include(valuesOf(report), { availability: 1, "checker.availability": 3 })
  assert.notInclude(page(report), "<dt><b>")
})
