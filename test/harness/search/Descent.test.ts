import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { descend } from "../../../src/harness/search/Descent.ts"
import * as Passes from "../../../src/harness/search/Passes.ts"
import { failure } from "./Outcomes.ts"

it.effect("a candidate that fails once by luck is taken back, so that an interrupted shrink does not report it", () =>
  Effect.gen(function* () {
    const start = { ...failure, script: { ...failure.script, requests: failure.script.requests.slice(0, 2) } }
    const accepted = [start]
    let count = 0
    const result = yield* descend({
      start,
      accepted,
      passes: Passes.sequence(Passes.removeRequests, Passes.simplifyTiming),
      effort: { width: 1, confirmations: 1 },
      fixed: {},
      attempt: (script) => Effect.sync(() => (count++ === 0 ? { ...failure, script } : undefined)),
      isSpent: () => false
    })
    assert.deepStrictEqual([result, accepted], [start, [start]])
  })
)
