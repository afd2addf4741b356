/** The verdict "unknown" always comes with its reason. */
import { assert, it } from "@effect/vitest"
import * as Report from "../../../src/harness/checker/Report.ts"
import type { Checker, Judgement } from "../../../src/harness/checker/Verdict.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { inOneLine } from "../../cli/CommandLine.ts"
import { assertMentions } from "../../Mentions.ts"
import { Script } from "../report/evidence/Script.ts"

const once = (request: { type: string }, reply: object, at = 10, script = new Script()) =>
  script.ask("n0", request, { type: `${request.type}_ok`, ...reply }, [at, at + 1])
const txn = (steps: ReadonlyArray<unknown>) => ({ type: "txn", txn: steps })
const poll = { type: "poll", offsets: { k: 0 } }
const add = { type: "add", element: 1, delta: 1 }
const read = { type: "read" }

const assertExplained = (report: Report.Report<Scenario.Scenario>, fact: string) => {
  const { problems, unknown_reason = "", valid } = report.verdict
  assert.strictEqual(valid, "unknown")
  assertMentions(unknown_reason, fact)
  assert.include(problems, unknown_reason)
  for (const evidence of [true, false]) {
    assert.lengthOf(inOneLine(account(report, { evidence }).join(" ")).split(unknown_reason), 2)
  }
  assert.include(page(report), fact)
}

it.each<[Workloads.Name, string, Script]>([
  ["echo", "no echo", new Script()],
  ["unique-ids", "no id", new Script()],
  ["g-set", "no value was added", once(read, { value: [] }, 900)],
  ["g-set", "after a value", once(add, {}, 20, once(read, { value: [] }))],
  ["g-counter", "no final read", once(add, {})],
  ["kafka", "nobody sent", once(poll, { msgs: { k: [[0, 5]] } })],
  ["txn-list-append", "order", once(txn([["r", 1, null]]), { txn: [["r", 1, [9]]] })]
])("a run of %s that is unknown says why: %s", (name, fact, script) => {
  Workloads.workloads[name]((make) => assertExplained(script.report(make()), fact))
})

const undecided = (fields: Partial<Judgement>): Checker<Operation, Judgement> => ({
  name: "own",
  check: () => ({ valid: "unknown", complete: true, problems: [], figures: {}, ...fields })
})

it.each<[string, Partial<Judgement>]>([
  ["too few", {}],
  ["a problem", { problems: ["a problem"] }],
  ["a reason", { problems: ["a problem"], unknown_reason: "a reason" }],
  ["a finding", { findings: [{ kind: "own", text: "a finding", operations: [], count: 1, fails: true }] }]
])("the verdict of a user's checker that is unknown has a reason: %s", (fact, fields) => {
  assertExplained(new Script().report(undecided(fields)), fact)
})

it("a run that virtual time cannot run says so", () => {
  const failures = [{ node: "n1", at: 3, text: "starts a worker thread", hasRun: false, isUnsupported: true }]
  assertExplained(new Script().report(undecided({ valid: true }), { failures }), "virtual time")
})

it("a verdict that is not unknown has no such reason, although its checker could not decide", () => {
  const checker = undecided({ unknown_reason: "a reason" })
  const failed = new Script().ask("n0", read, undefined, [10, 20]).report(checker)
  const allowed = Report.assess({ ...Scenario.defaults, allow_inconclusive: true }, checker, new Script().history())
  assert.deepStrictEqual([failed.verdict.valid, allowed.verdict.valid], [false, true])
  for (const { verdict } of [failed, allowed]) {
    assert.isUndefined(verdict.unknown_reason)
    assert.notInclude(verdict.problems, "a reason")
  }
})
