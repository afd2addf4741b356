/**
 * The verdict on a node that answers one request, fails the next, and answers the third after its timeout.
 */
import { assert, it } from "@effect/vitest"
import * as Verdict from "../../../src/harness/checker/Verdict.ts"
import type { History, Operation } from "../../../src/harness/history/History.ts"
import { timedOut } from "../../../src/harness/history/OperationCause.ts"
import { assertMentions } from "../../Mentions.ts"

const asked = {
  client: "c0",
  node: "n0",
  f: "ask",
  request: { type: "ask" },
  isQuery: false,
  final: false,
  reply: undefined,
  reason: undefined
}

const operations: ReadonlyArray<Operation> = [
  { ...asked, invoked: 0, completed: 1, ending: "ok", reply: { type: "ask_ok" } },
  { ...asked, invoked: 10, completed: 11, ending: "fail", reason: "busy" },
  { ...asked, invoked: 20, completed: 5020, ending: "info", reason: timedOut }
]

const judge = (more: Partial<History>) =>
  Verdict.judge(
    { name: "any", check: (): Verdict.Judgement => ({ valid: true, complete: true, problems: [], figures: {} }) },
    { nodes: ["n0"], services: [], operations, transmissions: [], faults: [], defects: [], lastRequestsAt: 0, ...more },
    0
  )

it("a late reply is reported with the time of the client's timeout, not of an earlier failure", () => {
  const { problems } = judge({ silences: [{ node: "n0", at: 6020, dest: "c0", type: "ask_ok" }] })
  assertMentions(problems[0], "n0", "c0", "5,020 ms")
})

it("a verdict has the log of a node that let a request time out", () => {
  assert.deepStrictEqual(judge({ logs: { n0: ["slow"] } }).logs, { n0: ["slow"] })
})

it("a verdict has the log of a node that ended, and not those of nodes that were only late", () => {
  const failures = [{ node: "n1", at: 6000, text: "ended", hasRun: true }]
  const { logs } = judge({ nodes: ["n0", "n1"], failures, logs: { n0: ["slow"], n1: ["panic"] } })
  assert.deepStrictEqual(logs, { n1: ["panic"] })
})
