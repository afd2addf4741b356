/**
 * Searches that shrink a failure as far as they can.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Script from "../../../src/harness/search/Script.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { correct, counterexampleOf, neverRetries } from "./Subjects.ts"

describe("a search", () => {
  it.effect("a search shrinks gossip without retries to one lost message, which correct nodes survive", () =>
    Effect.gen(function* () {
      const subject = { parts: neverRetries, workload: broadcast }
      const { kind, message, script } = yield* counterexampleOf(
        Search.search({ ...subject, nemesis: ["loss", "partition"] })
      )
      const { fates, faults, nodes, requests } = script
      assert.deepStrictEqual([nodes, requests.length, faults, fates.length], [["n0", "n1"], 1, [], 1])
      assert.deepStrictEqual(yield* Script.parse(message.slice(message.indexOf("{\n"))), script)
      assert.strictEqual((yield* counterexampleOf(Search.replay({ ...subject, script }))).kind, kind)
      yield* Search.replay({ parts: correct, workload: broadcast, script })
    })
  )

  it.effect("shrinking keeps the settings that are fixed", () =>
    Effect.gen(function* () {
      const fixed = { node_count: 3, concurrency: 6, latency: 7, latency_dist: "uniform", topology: "line" } as const
      const { script } = yield* counterexampleOf(
        Search.search({ parts: neverRetries, workload: broadcast, nemesis: ["loss"], fixed })
      )
      assert.deepInclude(Script.toScenario(script), fixed)
      assert.lengthOf(script.requests, 1)
    })
  )
})
