/**
 * If a run has no stable value or no request, the text report gives no false reason for that.
 */
import { assert, it } from "@effect/vitest"
import { defaults } from "../../../src/harness/drivers/Scenario.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { assertMentions } from "../../Mentions.ts"
import { assess, broadcast, history, read } from "../checker/Histories.ts"

it("the text report does not call the last reads empty if one of them shows a lost value", () => {
  const reads = [read([1], 20, { final: true }), read([], 30, { node: "n1", final: true })]
  const lines = account(assess(history([broadcast(1, [10, 11]), ...reads], { nodes: ["n0", "n1"] })))
  const stable = lines.filter((line) => line.startsWith("stable")).join()
  assertMentions(stable, "no value")
  assert.notInclude(stable, "reads")
})

it("the verdict on a script without requests blames the empty workload, and not a rate", () => {
  const text = account(assess(history([read([], 20, { final: true })]), { ...defaults, rate: 0 })).join(" ")
  assertMentions(text, "unknown", "workload")
  assert.notInclude(text, "rate")
})
