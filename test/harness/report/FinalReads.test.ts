/**
 * What reports say when final reads get no answer in time: that the nodes are slow, never that something is lost.
 */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../src/harness/history/History.ts"
import { page } from "../../../src/harness/report/page/Page.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { ofChecker } from "../../../src/harness/report/Column.ts"
import { valueOf } from "../../../src/harness/report/RunTable.ts"
import { outline, runOf, summarise } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { assertMentions } from "../../Mentions.ts"
import { Script } from "./evidence/Script.ts"

const textOf = (report: Report.Report) => account(report, { evidence: true }).join("\n")

const assertOnlySlow = (report: Report.Report) => {
  assert.deepStrictEqual([report.verdict.valid, report.verdict.signature], [false, ["final-read-failed: timeout"]])
  assert.notMatch(textOf(report), /is lost|^lost +1|missing|not exactly once|unseen/m)
}

/** A read during the workload comes too early for a value, and the final reads time out. */
const slowSet = (add: { type: string }, field: string) =>
  new Script()
    .ask("n0", add, { type: `${add.type}_ok` }, [10, 11])
    .ask("n0", { type: "read" }, { type: "read_ok", [field]: [7] }, [12, 13])
    .ask("n1", { type: "read" }, { type: "read_ok", [field]: [] }, [14, 15])
    .ask("n0", { type: "read" }, undefined, [900, 5900])
    .ask("n1", { type: "read" }, undefined, [900, 5900])

const nodes = ["n0", "n1"]

it("no value of a set is reported as lost just because the final reads time out", () => {
  const add = { type: "add", element: 7 }
  assertOnlySlow(slowSet(add, "value").report(gSet, { nodes }))
})

it("no broadcast value is reported as missing just because the final reads time out", () => {
  const add = { type: "broadcast", message: 7 }
  const history = slowSet(add, "messages").history({ nodes }) as History<Report.BroadcastOperation>
  assertOnlySlow(Report.assessBroadcast(Scenario.defaults, broadcast, history))
})

it("each of the first final reads that time out has its own evidence, and all are counted and named", () => {
  const script = new Script().ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [10, 11])
  const all = ["n0", "n1", "n2", "n3", "n4"]
  for (const node of all.slice(0, -1)) script.ask(node, { type: "read" }, undefined, [900, 5900])
  script.send("n0", "n1", { type: "sync" }, 901).send("n1", "lin-kv", { type: "reed" }, 900)
  const report = script.report(gSet, { nodes: all })
  const failed = report.verdict.findings?.filter(({ kind }) => kind === "final-read-failed: timeout") ?? []
  assert.deepStrictEqual(
    failed.map(({ count, operations }) => `${operations[0]?.node} of ${count}`),
    ["n0 of 4", "n1 of 4", "n2 of 4"]
  )
  assertMentions(textOf(report), "n0", "n1, n2 and n3", "sync", "reed")
})

const addition = { type: "add", element: 7 }

/** The final read of n0 times out, and that of n1 lacks a value. */
const lossy = new Script()
  .ask("n0", addition, { type: "add_ok" }, [10, 11])
  .ask("n0", { type: "read" }, undefined, [900, 5900])
  .ask("n1", { type: "read" }, { type: "read_ok", value: [] }, [900, 901])

it.each([
  { what: "no final read is answered", script: slowSet(addition, "value"), count: undefined },
  { what: "an answered read lacks a value", script: lossy, count: 1 }
])("terminal, page, table of runs and JSON summary agree on the lost values if $what", ({ count, script }) => {
  const report = script.report(gSet, { nodes })
  assert.strictEqual(report.verdict.figures["lost"], 1)
  assert.strictEqual(/^lost +1/m.test(textOf(report)), count !== undefined)
  assert.strictEqual(page(pageData(report, "")).includes("<dt>Lost"), count !== undefined)
  assert.strictEqual(valueOf(runOf(report), ofChecker("lost")), count)
  assert.strictEqual(summarise([outline(report)])["set.lost_count"]?.mean, count)
})

const poll = (offset: number) => ({ type: "poll", offsets: { k: offset } })
const polled = (...offsets: ReadonlyArray<number>) => ({
  type: "poll_ok",
  msgs: { k: offsets.map((offset) => [offset, offset]) }
})

/** Two messages are sent, and a poll during the workload shows the first. */
const log = () =>
  new Script()
    .ask("n0", { type: "send", key: "k", msg: 0 }, { type: "send_ok", offset: 0 }, [10, 11])
    .ask("n0", poll(0), polled(0), [12, 13])
    .ask("n0", { type: "send", key: "k", msg: 1 }, { type: "send_ok", offset: 1 }, [14, 15])

it("if kafka's final polls time out, messages are listed as unseen only among Jepsen's anomalies", () => {
  const report = log().ask("n1", poll(0), undefined, [900, 5900]).report(kafka())
  assertOnlySlow(report)
  assertMentions(textOf(report), "n1", "5,000 ms")
  assert.deepStrictEqual(
    report.verdict.anomalies?.map(({ name }) => name),
    ["unseen"]
  )
})

it("kafka's final polls are called too slow only if they were answered", () => {
  assert.notMatch(textOf(log().ask("n1", poll(0), undefined, [900, 5900]).report(kafka())), /too\s+slow/)
  assertMentions(textOf(log().ask("n1", poll(0), polled(0), [900, 4900]).report(kafka())), "too slow")
})

it("no kafka message is reported as unseen if the final polls are too slow to reach the end of the log", () => {
  const report = log().ask("n1", poll(0), polled(0), [900, 4900]).report(kafka())
  assertOnlySlow(report)
  assertMentions(textOf(report), "4,000 ms", "1 message")
})

it("a kafka message is reported as unseen if one node's final poll is empty, even if another times out", () => {
  const script = log().ask("n1", poll(0), undefined, [900, 5900]).ask("n0", poll(1), polled(), [900, 901])
  assert.deepStrictEqual(script.report(kafka()).verdict.signature, ["unseen"])
})

it("a message is unseen if a node answers a final poll with earlier messages only", () => {
  const script = log().ask("n1", poll(1), polled(0), [900, 901])
  assert.deepStrictEqual(script.report(kafka()).verdict.signature, ["unseen"])
})
