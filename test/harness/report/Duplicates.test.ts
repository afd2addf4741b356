/**
 * A read that lists a value twice makes a run incomplete, but no report may call that value missing.
 */
import { assert, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/history/History.ts"
import * as LastReads from "../../../src/harness/report/LastReads.ts"
import { pageData } from "../../../src/harness/report/page/PageData.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { account } from "../../../src/harness/report/TextReport.ts"
import { assertMentions } from "../../Mentions.ts"
import { broadcast, read } from "../checker/Histories.ts"
import { happened, message } from "./page/Runs.ts"

const transmissions = [message(0, ["c0", "n0"], "broadcast", 7), message(10, ["n0", "n1"], "gossip", 7)]

/** The broadcast of 7, and the final reads of n0, n1 and so on. */
const operationsWith = (...lists: ReadonlyArray<ReadonlyArray<number>>) => [
  broadcast(7, [0, 10]),
  ...lists.map((list, node) => read(list, 100, { node: `n${node}`, final: true }))
]

it("no report calls a value missing that a node lists twice", () => {
  const run = happened({ operations: operationsWith([7, 7], [7]), transmissions })
  const html = page(run).replaceAll(/<(script|style).*?<\/\1>/gs, "")
  for (const text of [account(run).join(" "), html, run.verdict.problems.join(" ")]) {
    assertMentions(text, "more than once")
    assert.notMatch(text, /missing/i)
  }
})

it("a value is missing only at the nodes that lack it, not at those that list it twice or did not answer", () => {
  const run = happened({ nodes: ["n0", "n1", "n2"], operations: operationsWith([7, 7], []), transmissions })
  assert.deepStrictEqual(run.verdict.set.incomplete, [{ value: 7, nodes: ["n0", "n1", "n2"] }])
  assert.deepStrictEqual(LastReads.missing(run), [{ value: 7, nodes: ["n1"] }])
  assert.deepStrictEqual(pageData(run, "").values?.problems[0]?.nodes, ["n1"])
  for (const lines of [account(run), run.verdict.problems]) {
    const line = lines.find((one) => one.includes("missing"))
    // A problem goes on after a colon with the requests that prove it.
    assert.deepStrictEqual(line?.split(":")[0]?.match(/n\d/g), ["n1"])
  }
})

it("a value that every node lists twice after a restart is not forgotten", () => {
  const faults = [{ fault: Fault.Amnesia({ nodes: ["n0", "n1"] }), from: 50, to: 60 }]
  assert.isEmpty(happened({ operations: operationsWith([7, 7], [7, 7]), transmissions, faults }).forgotten)
})
