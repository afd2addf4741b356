import { assert, describe, expectTypeOf, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Search from "../../../src/harness/search/Search.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { Cas, linKv, Read, Write } from "../../../src/harness/workload/LinKv.ts"
import { uniqueIds } from "../../../src/harness/workload/UniqueIds.ts"
import { RequestError } from "../../../src/node/runtime/contract/RequestError.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { assertMentions } from "../../Mentions.ts"
import { correct, counterexampleOf, neverRetries } from "./Subjects.ts"

const refusal = { sends: [], handle: () => Effect.fail(new RequestError({ code: 11, text: "no leader" })) } as const
const refusing = Layer.mergeAll(
  Handler.layer({ request: Read, ...refusal }),
  Handler.layer({ request: Write, ...refusal }),
  Handler.layer({ request: Cas, ...refusal })
)

describe("a search", () => {
  it.effect("a search whose shrinking budget is spent still has a failing script", () =>
    Effect.gen(function* () {
      const subject = { parts: neverRetries, workload: broadcast }
      const { script } = yield* counterexampleOf(Search.search({ ...subject, nemesis: ["loss"], shrinkRuns: 1 }))
      assert.isAbove(script.requests.length, 1)
      yield* counterexampleOf(Search.replay({ ...subject, script }))
    })
  )

  it.effect("a search fails nodes that answer nothing, and keeps all requests of that run", () =>
    Effect.gen(function* () {
      const { kind, script } = yield* counterexampleOf(Search.search({ parts: Layer.empty, workload: uniqueIds }))
      assert.include(kind, "never-succeeded")
      assert.isAbove(script.requests.length, 10)
    })
  )

  it.effect.each([
    { what: "the nodes refuse every request", parts: refusing, fixed: {}, why: ["0 of", "no leader"] },
    { what: "the runs are too short for a request", parts: Layer.empty, fixed: { time_limit: 0 }, why: ["0 of 0"] },
    { what: "the rate is 0", parts: Layer.empty, fixed: { rate: 0 }, why: ["0 of 0", "rate"] }
  ])("a search fails as inconclusive, and says why, if $what", ({ fixed, parts, why }) =>
    Effect.gen(function* () {
      const error = yield* Effect.flip(
        Search.search({ parts, workload: linKv, fixed: { time_limit: 1000, rate: 5, ...fixed }, runs: 3 })
      )
      assert.strictEqual(error._tag, "Inconclusive")
      assertMentions(error.message, ...why)
    })
  )

  it.effect("a search without a failure reports what it tried, and keeps to fixed settings", () =>
    Effect.gen(function* () {
      const fixed = { node_count: 2, rate: 10, time_limit: 1000 }
      const tried = yield* Search.search({ parts: correct, workload: broadcast, nemesis: ["loss"], runs: 6, fixed })
      assert.deepStrictEqual([tried.runs, tried.node_counts, Object.keys(tried.faults)], [6, [2], ["loss"]])
    })
  )

  it.effect("a search without a failure names the faults that had no effect", () =>
    Effect.gen(function* () {
      const fixed = { node_count: 1, rate: 20, time_limit: 1000 }
      const tried = yield* Search.search({ parts: correct, workload: broadcast, nemesis: ["loss"], runs: 4, fixed })
      assert.deepStrictEqual(
        tried.ineffective_faults?.map(({ fault }) => fault),
        ["loss"]
      )
      expectTypeOf(tried).toEqualTypeOf<Search.Tally>()
    })
  )
})
