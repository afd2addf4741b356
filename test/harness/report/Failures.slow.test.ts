/**
 * The report of a run with thousands of failures.
 */
import { assert, describe, it } from "@effect/vitest"
import { Fault } from "../../../src/harness/history/History.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { Script } from "./evidence/Script.ts"
import { failureOf, textOf } from "./FailureTexts.ts"

describe("a failed run", () => {
  it("a run with thousands of failures and faults has a short report", () => {
    const script = new Script()
    for (let index = 0; index < 4000; index++) {
      const reply =
        index % 3 === 0 ? { type: "error", code: 11, text: "e".repeat(5000) } : { type: "generate_ok", id: index >> 2 }
      script.ask("n0", { type: "generate" }, reply, [index / 10, index / 10 + 0.05])
    }
    const faults = Array.from({ length: 500 }, (_, from) => ({
      fault: Fault.Pause({ nodes: ["n1"] }),
      from,
      to: from + 1
    }))
    const report = script.report(uniqueIds, { faults }, 1)
    assert.isBelow(textOf(report).length, 8000)
    assert.isBelow(failureOf(page(report)).length, 30_000)
  })
})
