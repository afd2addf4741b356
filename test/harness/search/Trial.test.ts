/**
 * What a search shows of a failing run, beside the report of `test`.
 */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { Fault, type History } from "../../../src/harness/history/History.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { isSame, outcomeOf } from "../../../src/harness/search/Trial.ts"
import { gSet } from "../../../src/harness/workload/GSet.ts"
import { assertMentions } from "../../Mentions.ts"
import { evidenceOf, Script } from "../report/evidence/Script.ts"

/** A value never leaves n0, and n1 answers nothing. */
const reportOf = (rest: Partial<History>) =>
  new Script()
    .ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [10, 11])
    .send("n2", "n1", { type: "hello" }, 15)
    .ask("n1", { type: "read" }, undefined, [900, 5900])
    .ask("n2", { type: "read" }, { type: "read_ok", value: [] }, [901, 902])
    .report(gSet, rest)

const silences = [{ node: "n1", at: 20, dest: "n9", type: "share" }]

it("a search shows every warning that test shows", () => {
  const plain = reportOf({ silences, overload: "the machine was overloaded" })
  const scenario = { ...Scenario.defaults, nemesis: ["partition"] }
  const report = Report.assess(scenario, { name: "g-set", check: () => plain.verdict }, plain.history)
  const warnings = ["misaddressed", "unresponsive-node", "partition", "overloaded"]
  assertMentions(account(report, { evidence: true }).join("\n"), ...warnings)
  assertMentions(outcomeOf(report).failure?.evidence.join("\n"), ...warnings)
})

it("a run that passes keeps its warnings", () => {
  const report = new Script()
    .ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [10, 11])
    .ask("n0", { type: "read" }, { type: "read_ok", value: [7, "own"] }, [900, 901])
    .report(gSet, { nodes: ["n0"] })
  const { failure, warnings = [] } = outcomeOf(report)
  assert.isUndefined(failure)
  assertMentions([...warnings].join(), "warning", "own")
})

it("a passing run keeps its warnings of overload and of faults without effect, even for scripted faults", () => {
  const faults = [{ from: 0, to: 100, fault: Fault.Loss({ share: 1 }) }]
  const report = new Script()
    .ask("n0", { type: "add", element: 7 }, { type: "add_ok" }, [10, 11])
    .call("n0", "lin-kv", { type: "write" }, { type: "write_ok" }, 10)
    .ask("n0", { type: "read" }, { type: "read_ok", value: [7] }, [900, 901])
    .report(gSet, { nodes: ["n0"], faults, overload: "held up" })
  const { ineffectiveFaults, overload } = outcomeOf(report)
  assertMentions(ineffectiveFaults?.[0]?.text, "loss", "--service-faults")
  assert.strictEqual(overload, "held up")
})

it("if a node is ignored for writing to an unknown name, the evidence says so first, not that it sent nothing", () => {
  const report = reportOf({ silences })
  assertMentions(outcomeOf(report).failure?.evidence[1], "n1", "n9")
  assert.lengthOf(evidenceOf(report, "lost").notes, 1)
  assert.isEmpty(evidenceOf(report, "final-read-failed").notes)
  assert.isNotEmpty(evidenceOf(reportOf({}), "final-read-failed").notes)
})

it("the evidence of another failure does not call nodes stuck, because its script has no liveness probes", () => {
  const hanging = reportOf({}).history.operations.filter(({ node }) => node === "n1")
  const report = reportOf({ recovery: { since: 900, lateMs: undefined, hanging } })
  assert.include(report.verdict.signature ?? [], "stuck")
  assert.notInclude(outcomeOf(report).failure?.evidence.join("\n"), "stuck")
})

it("two failures of one kind count as different if a node's output was ignored in only one of them", () => {
  const [ignored, heard] = [reportOf({ silences }), reportOf({})].map((report) => outcomeOf(report).failure)
  assert.strictEqual(ignored?.kind, heard?.kind)
  assert.isFalse(ignored && heard && isSame(ignored, heard))
})

it("the evidence of a search, which is also a field of its JSON, has a node's log without the line on timeouts", () => {
  const evidence = outcomeOf(reportOf({ logs: { n1: ["waiting"] } })).failure?.evidence.join("\n")
  assertMentions(evidence, "waiting")
  assert.notInclude(evidence, "n1 timed out")
})

const logs = { n0: ["n0 is fine"], n1: ["n1 refused \u0007 a message"], n2: ["n2 gives up"] }

it.each([
  { who: "does not reply", rest: {}, shown: ["n1 refused \\u0007 a message"] },
  {
    who: "fails its setup",
    rest: { failures: [{ node: "n2", at: 5, text: "did not answer init", cause: "timeout", hasRun: true }] },
    shown: ["n1 refused \\u0007 a message", "n2 gives up"]
  }
] as const)("a search shows the same log tails as test if a node $who", ({ rest, shown }) => {
  const report = reportOf({ ...rest, logs })
  for (const lines of [account(report), outcomeOf(report).failure?.evidence ?? []]) {
    assert.sameMembers(
      lines.map((line) => line.trim()).filter((line) => /^n\d (is fine|refused|gives up)/.test(line)),
      [...shown]
    )
  }
})

it("the logs of nodes that fail later do not hide the log of the node that failed first", () => {
  const failures = ["n2", "n0", "n1"].map((node, at) => ({ node, at, text: "exited", hasRun: true }))
  assertMentions(outcomeOf(reportOf({ logs, failures })).failure?.evidence.join("\n"), "n2 gives up", "n0 is fine")
})
