/**
 * What a `Counterexample` tells a person and a program about a defect.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Echo from "../../../docs/examples/echo.ts"
import { page } from "../../../src/harness/report/RunPage.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import { assertMentions } from "../../Mentions.ts"
import { counting } from "../world/Counting.ts"
import { counterexampleOf } from "./Subjects.ts"

const checkCount = (_: number, after: number): ReadonlyArray<string> => {
  if (after === 1) throw new TypeError("a slip")
  return []
}

const parts = Layer.merge(Echo.parts, counting({ violations: checkCount, describe: (count) => `count ${count}` }))

it.effect("a counterexample has the stack, the states, and the shrunk run, which is not among its printed fields", () =>
  Effect.gen(function* () {
    const error = yield* counterexampleOf(Search.search({ parts, workload: echo, fixed: { rate: 5 }, shrinkRuns: 20 }))
    assertMentions(error.message, "TypeError", "checkCount", "n0: count 1")
    assert.deepStrictEqual(error.run.history.nodes, error.script.nodes)
    assert.lengthOf(error.run.history.operations, error.script.requests.length)
    assertMentions(page(error.run), "checkCount", "n0: count 1")
    assert.notInclude(JSON.stringify(error), "transmissions")
  })
)
