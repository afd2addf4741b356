/**
 * What a verdict says of requests that did not succeed.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Failures from "../../../src/harness/checker/Failures.ts"
import * as Problems from "../../../src/harness/checker/Problems.ts"
import { unavailability } from "../../../src/harness/checker/Verdict.ts"
import { neverCompleted } from "../../../src/harness/history/OperationCause.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { Generate, uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { answered, unanswered } from "../workload/Operations.ts"
import { history } from "./Histories.ts"
import { assertEachMentions } from "../../Mentions.ts"

describe("requests that did not succeed", () => {
  it.live.each([
    { fields: {}, why: "id: Missing key" },
    { fields: { id: 1, ID: 1 }, why: "ID: Unexpected field" }
  ])("a run is not valid if nodes give every reply the fields $fields, and says what is wrong with them", (given) =>
    Effect.gen(function* () {
      const parts = Handler.layer({
        request: Generate,
        sends: [
          Message.body("generate_ok", { id: Schema.optionalKey(Schema.Int), ID: Schema.optionalKey(Schema.Int) })
        ],
        handle: (_, { reply }) => Effect.succeed([reply({ type: "generate_ok", ...given.fields })])
      })
      const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: uniqueIds })
      assert.strictEqual(verdict.valid, false)
      assertEachMentions(verdict.problems, ["generate", "n0", "generate_ok", given.why])
    })
  )

  it.each([
    { cause: "error", reason: "no leader", gotError: true },
    { cause: undefined, reason: "no answer", gotError: false },
    { cause: "error", reason: neverCompleted, gotError: false }
  ] as const)("a request is said to have got an error only if the history records one: $reason", (given) => {
    const { cause, gotError, reason } = given
    const text = Failures.describe({ ...unanswered({ type: "read" }, "info"), ending: "info", cause, reason })
    assert.include(text, reason)
    assert.strictEqual(text.includes("error"), gotError)
  })

  it("an availability that falls just short is not rounded up to the one that is demanded", () => {
    assertEachMentions(unavailability({ ops: 11_034, availability: 11_029 / 11_034 }, 1), [
      "11,029",
      "99.95 %",
      "100.00 %"
    ])
  })

  it("a type of request that succeeded at least once is no problem", () => {
    const read = { type: "read" }
    const add = { type: "add" }
    const operations = [
      unanswered(read, "fail"),
      answered(read, { type: "read_ok" }),
      unanswered(add, "info", { node: "n2" }),
      unanswered(add, "info", { node: "n1" })
    ]
    assertEachMentions(Problems.of({ findings: Failures.findNeverSucceeded({ ...history([]), operations }) }), [
      "add",
      "n2",
      "no reply"
    ])
  })

  it("final reads that failed for the same reason are all named in the first sentence", () => {
    const failed = ["n0", "n1"].map((node) => unanswered({ type: "read" }, "fail", { node, final: true }))
    assertEachMentions(
      Problems.of({ findings: Failures.findFailedFinalReads(["n0", "n1", "n2"], failed) }),
      ["n0", "n1", "no reply"],
      ["n1", "no reply"],
      ["n2", "never made"]
    )
  })
})
