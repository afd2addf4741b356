/** The evidence for a defect: its own stack, and the messages up to its moment. */
import { assert, it } from "@effect/vitest"
import type { Defect } from "../../../../src/harness/history/History.ts"
import { failures } from "../../../../src/harness/report/page/Findings.ts"
import { pageData } from "../../../../src/harness/report/page/PageData.ts"
import { echo } from "../../../../src/harness/workload/Echo.ts"
import { assertEachMentions, assertMentions } from "../../../Mentions.ts"
import { deliveredAt, evidenceOf, Script } from "./Script.ts"

const defect = (where: string): Defect => ({
  node: "n0",
  at: 50,
  where,
  from: undefined,
  text: "Error: a slip",
  stack: [`at ${where}Tick`]
})

it("two defects of one node at one instant each have their own stack", () => {
  const report = new Script().report(echo, { defects: [defect("lease"), defect("ledger")] })
  const markup = failures(pageData(report, ""))
  assert.deepStrictEqual(markup.match(/at \w+Tick/g), ["at leaseTick", "at ledgerTick"])
  assertMentions(markup, "leaseTick", "ledger", "ledgerTick")
})

it("the messages of a defect end with its moment, without those still on their way or sent by its step", () => {
  const script = new Script()
    .send("n0", "n1", { type: "arrived", msg_id: 1 }, 10, deliveredAt(30))
    .send("n1", "n0", { type: "error", code: 10, in_reply_to: 1 }, 30, deliveredAt(60))
    .send("n0", "n1", { type: "slow" }, 40, deliveredAt(70))
    .send("n0", "n2", { type: "slow" }, 40, deliveredAt(70))
    .ask("n0", { type: "echo", echo: 1 }, { type: "error", code: 13, text: "failed" }, [50, 50])
  const { steps } = evidenceOf(script.report(echo, { defects: [defect("lease")] }), "defect")
  assertEachMentions(steps, ["arrived"], ["c0 → n0", "echo"], ["defect", "n0"])
})

it("the messages of a defect include the request whose reply caused it in the same instant", () => {
  const script = new Script()
    .send("n0", "n1", { type: "ping" }, 50, deliveredAt(50))
    .send("n1", "n0", { type: "pong" }, 50, deliveredAt(50))
    .send("n0", "n1", { type: "later" }, 50, deliveredAt(50))
  const { steps } = evidenceOf(script.report(echo, { defects: [defect("lease")] }), "defect")
  assertEachMentions(steps, ["ping"], ["pong"], ["defect", "n0"])
})
