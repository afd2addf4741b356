/** A report has the stable latency for any format of gossip, and the figures of the trace only if they are right. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { Fault, type History } from "../../../src/harness/history/History.ts"
import { explain } from "../../../src/harness/report/Explain.ts"
import { overview } from "../../../src/harness/report/page/Overview.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { record } from "../../../src/harness/report/recording/Recorder.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as RunTable from "../../../src/harness/report/RunTable.ts"
import { outline, runOf } from "../../../src/harness/report/Summary.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import type { Value } from "../../../src/node/protocol/Value.ts"
import { assertMentions } from "../../Mentions.ts"
import { lost, Script } from "./evidence/Script.ts"

interface Run {
  /** The fields of the gossip from n0 to its peers. */
  readonly fields: Record<string, Value>
  readonly value?: Value
  /** What the final reads show. */
  readonly shown?: ReadonlyArray<Value>
  readonly play?: (script: Script) => Script
}

/** A client broadcasts a value at n0 during a partition. A read at n1 still misses it 675 ms later. */
const reportOf = ({ fields, play, value = 7, shown = [value] }: Run) => {
  const script = new Script()
    .ask("n0", { type: "broadcast", message: value }, { type: "broadcast_ok" }, [9, 10])
    .ask("n1", { type: "read" }, { type: "read_ok", messages: [] }, [685, 686])
  play?.(script)
  for (const node of ["n1", "n2"]) script.send("n0", node, { type: "share", ...fields }, 700)
  for (const node of ["n0", "n1", "n2"])
    script.ask(node, { type: "read" }, { type: "read_ok", messages: shown }, [900, 901])
  const faults = [{ from: 0, to: 600, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2"]] }) }]
  return Report.assessBroadcast(
    Scenario.defaults,
    broadcast,
    script.history({ faults }) as History<Report.BroadcastOperation>
  )
}

const assertTraced = (report: ReturnType<typeof reportOf>, isTraced: boolean) => {
  const text = account(report).join("\n")
  const html = page(report)
  for (const start of ["who ", "coverage", "spread time", "redundancy", "hops", "healing"]) {
    assert.strictEqual(text.includes(`\n${start}`), isTraced, start)
  }
  for (const part of ["<dt>Coverage", 'id="coverage"']) assert.strictEqual(html.includes(part), isTraced, part)
  for (const one of [text, html]) assert.strictEqual(/not traced/i.test(one), !isTraced)
  assert.strictEqual(pageData(report, "").diagrams?.columns.isReadable, isTraced)
  assert.strictEqual("spread" in outline(report), isTraced)
  for (const field of [report.spread, report.healing]) assert.strictEqual(field !== undefined, isTraced)
}

const assertStableLatency = (report: Parameters<typeof page>[0]) => {
  assertMentions(account(report).join("\n"), "stable latency 675 ms")
  assert.match(page(report), /Stable latency[^\n]*675 ms/)
}

const eight = { type: "broadcast", message: 8 }

it.each<[string, Run]>([
  ["a value in `message`", { fields: { message: 7 } }],
  ["a list in `messages`", { fields: { messages: [7] } }],
  ["a list that a client broadcast", { fields: { message: [] }, value: [] }],
  ["an object that a client broadcast", { fields: { message: { b: 2, a: 1 } }, value: { a: 1, b: 2 } }],
  [
    "an invented value that reads show",
    {
      fields: { messages: [7, 8] },
      play: (script) => script.ask("n1", { type: "read" }, { type: "read_ok", messages: [7, 8] }, [800, 801])
    }
  ],
  [
    "a value whose broadcast is still open",
    { fields: { messages: [7, 8] }, play: (script) => script.send("c9", "n0", eight, 20) }
  ],
  [
    "a value whose broadcast got an error",
    { fields: { messages: [7, 8] }, play: (script) => script.ask("n0", eight, { type: "error", code: 13 }, [20, 21]) }
  ]
])("a run is traced if nodes send %s", (_, run) => {
  assertTraced(reportOf(run), true)
  assertStableLatency(reportOf(run))
})

it.each([0, 13, 1000])("a node that keeps a value and answers with the indefinite error %d has learned it", (code) => {
  const report = reportOf({
    fields: { messages: [7, 8] },
    shown: [7, 8],
    play: (script) => script.ask("n0", eight, { type: "error", code }, [20, 21])
  })
  assertTraced(report, true)
  assert.deepStrictEqual([report.spread?.coverage, report.courses.byKey.get("8")?.start], [1, 20])
})

it("a node that answers with error 13, and never shows the value, has not learned it", () => {
  const report = reportOf({
    fields: { message: 7 },
    play: (script) => script.ask("n0", eight, { type: "error", code: 13 }, [20, 21])
  })
  assertTraced(report, true)
  assert.deepStrictEqual([report.spread?.coverage, report.courses.byKey.get("8")?.lessons.size], [1, 0])
})

it.each<[string, Run, Array<string>]>([
  ["send a field of their own", { fields: { value: 7 } }, ["n1", "7", '"message"', '"messages"']],
  ["send a list in `message`", { fields: { message: [7] } }, ["list", '"message"', '"messages"']],
  ["send an object in `message`", { fields: { message: { 7: true } } }, ["object"]],
  ["send the field `Messages`", { fields: { Messages: [7] } }, ["n1", "7", "neither", "case"]],
  [
    "send batches as strings",
    {
      fields: { messages: [7] },
      play: (script) =>
        ["[7]", "[]"].reduce((all, message) => all.send("n0", "n1", { type: "batch", message }, 20), script)
    },
    ['"[7]"']
  ],
  [
    "keep a value that they refused",
    {
      fields: { messages: [7, 8] },
      shown: [7, 8],
      play: (script) => script.ask("n0", eight, { type: "error", code: 11 }, [20, 21])
    },
    ["n0", "8", "error"]
  ]
])("a run is not traced, but has its stable latency, if nodes %s", (_, run, facts) => {
  const report = reportOf(run)
  assertMentions(report.whyUntraceable, ...facts)
  assertTraced(report, false)
  assertStableLatency(report)
  assert.isTrue(report.verdict.valid === true && report.verdict.complete)
})

it.each<[string, (text: (message: string) => object) => Run]>([
  ["beside the values", (text) => ({ fields: { messages: [7], ...text("ok") } })],
  [
    "in every heartbeat",
    (text) => ({
      fields: { message: 7 },
      play: (script) =>
        script
          .send("n0", "n1", { type: "beat", ...text("alive") }, 20)
          .send("n1", "n0", { type: "beat", ...text("alive") }, 21)
    })
  ],
  [
    "that differs from reply to reply",
    (text) => ({
      fields: { message: 7 },
      play: (script) =>
        script
          .call("n0", "n1", { type: "ping" }, { type: "pong", ...text("first") }, 20)
          .call("n0", "n1", { type: "ping" }, { type: "pong", ...text("second") }, 30)
          .send("n1", "n0", { type: "error", ...text("busy") }, 40)
          .send("n1", "n0", { type: "error", ...text("full") }, 41)
    })
  ]
])("a status text %s gets no row, and changes no figure of the trace", (_, runWith) => {
  const report = reportOf(runWith((message) => ({ message })))
  const plain = reportOf(runWith(() => ({})))
  assertTraced(report, true)
  assert.deepStrictEqual([...report.courses.byKey.keys()], ["7"])
  assert.deepStrictEqual([report.spread, report.healing], [plain.spread, plain.healing])
  assert.lengthOf(record(report).values, 1)
})

it("in a run that is not traced, `explain` still traces a value whose messages account for the reads", () => {
  assertMentions(explain(reportOf({ fields: { messages: [7], message: [] } }), 7).join("\n"), "n1,n2", "700 ms")
  assertMentions(explain(reportOf({ fields: { value: 7 } }), 7).join("\n"), "7", "message", "messages")
})

it("`explain` does not blame the sender for a value that was dropped in a field of the nodes' own", () => {
  const report = reportOf({
    fields: { value: 7 },
    play: (script) =>
      script
        .ask("n0", eight, { type: "broadcast_ok" }, [20, 21])
        .send("n0", "n1", { type: "share", value: 8 }, 22, lost(22))
  })
  assertMentions(explain(report, 8).join(), "8", '"message"', '"messages"')
})

it("`explain` does not blame the sender for a value in a batch that its peers ignore", () => {
  assertMentions(explain(reportOf({ fields: { message: [7] }, shown: [] }), 7).join(), "7", "list", '"messages"')
})

it("the overview page does not credit a figure to runs that lack it", () => {
  const runs = [{ message: 7 }, { value: 7 }].map((fields) => runOf(reportOf({ fields })))
  const columns = runs.slice(0, 1).flatMap((run) => RunTable.columnsOf(run.outline))
  const html = overview({ heading: "", command: "", columns, runs, pageOf: String })
  assertMentions(html, "coverage", "1 of 2 runs", "cannot be traced", "messages")
})

it("a run that is not traced still lists its missing, lost and unanswered values", () => {
  const report = reportOf({
    fields: { message: [] },
    shown: [],
    play: (script) => script.ask("n0", eight, undefined, [20, 800])
  })
  assertTraced(report, false)
  const text = account(report, { flags: true }).join("\n")
  assertMentions(text, "missing", "7", "lost", "7", "unanswered", "8")
  assert.notInclude(text, "--explain")
  assertMentions(page(report), "Values with problems", "7", "Values never acknowledged", "8")
  assertMentions(page(report), "2 broadcasts", "<dt>Stable</dt><dd>0")
})

it("traced and untraced runs have the same columns, with a dash for the coverage that a run lacks", () => {
  const traced = runOf(reportOf({ fields: { message: 7 } }))
  const untraced = runOf(reportOf({ fields: { value: 7 } }))
  assert.deepStrictEqual(RunTable.header(untraced.outline), RunTable.header(traced.outline))
  assert.strictEqual(RunTable.row(untraced), RunTable.row(traced).replace("100.0 %", "      —"))
  assertMentions(RunTable.footer([untraced, traced], 2).join("\n"), "min", "100.0 %", "max", "dash", "messages")
  assert.notInclude(RunTable.legend([traced.outline], RunTable.columnsOf(traced.outline)), "dash")
})

const gSetRun = new Script()
  .ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [9, 10])
  .ask("n1", { type: "read" }, { type: "read_ok", value: [] }, [685, 686])
  .ask("n1", { type: "read" }, { type: "read_ok", value: [7] }, [900, 901])

it("a g-set run has its stable latency in the text, on the page and in the table of runs", () => {
  const report = gSetRun.report(gSet)
  assertStableLatency(report)
  assertMentions(RunTable.row(runOf(report)), "675 ms", "675 ms")
})

it("a user's checker may have a field `set` and a figure `stable` of its own", () => {
  const check = () => ({ valid: true, complete: true, problems: [], figures: { stable: 3 }, set: [7] })
  assert.match(account(gSetRun.report({ name: "own", check })).join("\n"), /^stable +3 /m)
})

it("no value counts as forgotten if the nodes have passed it on in a field of their own", () => {
  const script = new Script()
    .ask("n0", { type: "broadcast", message: 7 }, { type: "broadcast_ok" }, [9, 10])
    .send("n0", "n1", { type: "share", value: 7 }, 20)
    .ask("n0", { type: "read" }, { type: "read_ok", messages: [] }, [900, 901])
    .ask("n1", { type: "read" }, { type: "read_ok", messages: [7] }, [900, 901])
  const faults = [{ from: 100, to: 200, fault: Fault.Amnesia({ nodes: ["n0"] }) }]
  const history = script.history({ faults, nodes: ["n0", "n1"] }) as History<Report.BroadcastOperation>
  const { forgotten, verdict } = Report.assessBroadcast(Scenario.defaults, broadcast, history)
  assert.deepStrictEqual([verdict.set.incomplete_count, forgotten], [1, []])
})
