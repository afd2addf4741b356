/** A report says that nodes learned a value only if their final reads do not contradict that. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { History } from "../../../src/harness/history/History.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { columnsOf, legend } from "../../../src/harness/report/RunTable.ts"
import { outline } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { assertMentions } from "../../Mentions.ts"
import { lost, Script } from "./evidence/Script.ts"

const share = { type: "share", message: 7 }
const refusal = { type: "error", code: 13 }
const deliver = (script: Script) => script.send("n0", "n2", share, 20)

/** n0 and n1 have the value 7. The final read of n2 shows `kept`, or times out. */
const reportOf = (play: (script: Script) => Script, kept: ReadonlyArray<number> | undefined) => {
  const script = new Script()
    .ask("n2", { type: "read" }, { type: "read_ok", messages: [] }, [1, 2])
    .ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [10, 11])
    .send("n0", "n1", share, 15)
  play(script).ask("n2", { type: "read" }, kept && { type: "read_ok", messages: kept }, [900, 901])
  for (const node of ["n0", "n1"]) script.ask(node, { type: "read" }, { type: "read_ok", messages: [7] }, [902, 903])
  return Report.assessBroadcast(Scenario.defaults, broadcast, script.history() as History<Report.BroadcastOperation>)
}

type Case = [string, ...Parameters<typeof reportOf>]

it.each<Case>([
  ["ignores the gossip", deliver, []],
  ["refuses gossip without msg_id", (script) => deliver(script).send("n2", "n0", refusal, 21), []]
])("the text report and the page say that the coverage counts messages if a node %s", (_, play, kept) => {
  const report = reportOf(play, kept)
  for (const text of [account(report).join("\n"), page(report)]) {
    assertMentions(text, "100.0 %", "nodes received a value", "count messages")
    assert.notMatch(text, /nodes learned a value|who had it/)
  }
})

it.each<Case>([
  ["keeps the value", deliver, [7]],
  ["keeps the value that it refused", (script) => deliver(script).send("n2", "n0", refusal, 21), [7]],
  ["shows the value twice", deliver, [7, 7]],
  ["does not answer its final read", deliver, undefined],
  ["never receives the value", (script) => script.send("n0", "n2", share, 20, lost(20)), []],
  ["refuses gossip with a msg_id", (script) => script.call("n0", "n2", share, refusal, 20), []],
  [
    "lacks only a value that it never acknowledged",
    (script) => deliver(script).ask("n2", { type: "broadcast", message: 8 }, undefined, [30, 800]),
    [7]
  ]
])("the coverage of the text report and the page has no caveat if a node %s", (_, play, kept) => {
  const report = reportOf(play, kept)
  for (const text of [account(report).join("\n"), page(report)]) {
    assertMentions(text, "nodes learned a value")
    assert.notMatch(text, /count\s+messages/)
  }
})

it("the legend of several runs says that nodes learned values only if all runs passed", () => {
  const passed = outline(reportOf(deliver, [7]))
  const failed = outline(reportOf(deliver, []))
  assertMentions(legend([passed, passed], columnsOf(passed)), "learned")
  assertMentions(legend([passed, failed], columnsOf(passed)), "received", "messages")
})
