/**
 * Which replays clear a run that may have been late, with made-up outcomes.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Lateness from "../../../src/harness/search/Lateness.ts"
import type { Script } from "../../../src/harness/search/Script.ts"
import type { Outcome } from "../../../src/harness/search/Trial.ts"
import { failure, outcomeOf, script } from "./Outcomes.ts"

const waiting: Script = { ...script, quiet: 10_000, convergence_timeout: 20_000 }
const pass = outcomeOf()
const inconclusive: Outcome = { ...pass, isInconclusive: true }
const failing = (kind: string, count: number, isDoubtful = false) => outcomeOf({ ...failure, kind, count, isDoubtful })
const notAwaited: Outcome = { ...failing("unseen", 5, true), lateness: { _tag: "NotAwaited" } }
const caughtUp: Outcome = { ...failing("late", 1, true), lateness: { _tag: "CaughtUp", afterMs: 5000 } }

/** Settles a run. Those with a longer quiet period have these outcomes in turn and then pass; the script itself has `control`. */
const settle = (first: Outcome, replays: ReadonlyArray<Outcome>, isRealTime: boolean, control = pass) => {
  const left = [...replays]
  const trial = (one: Script) => Effect.sync(() => (one === waiting ? control : (left.shift() ?? pass)))
  return Lateness.settle(trial, waiting, first, { isRealTime })
}

const assertCleared = ({ failure: found, lateness }: Outcome) => {
  assert.isUndefined(found)
  assert.isDefined(lateness)
}

describe.each([notAwaited, caughtUp])("a run that is $lateness._tag", (first) => {
  it.effect("in virtual time, one passing replay with a longer quiet period rules out a suspected failure", () =>
    Effect.map(settle(first, [pass, failing("unseen", 5)], false), assertCleared)
  )

  it.effect.each([false, true])(
    "a suspected failure stays unconfirmed after an inconclusive replay (real time: %s)",
    (isRealTime) =>
      Effect.map(settle(first, [inconclusive], isRealTime, first), (outcome) => assert.strictEqual(outcome, first))
  )

  it.effect("in real time, a suspected failure is confirmed even if only the third replay fails", () =>
    Effect.map(settle(first, [pass, inconclusive, failing("unseen", 5)], true, first), (outcome) =>
      assert.deepStrictEqual(outcome, failing("unseen", 5))
    )
  )

  it.effect("a suspected failure is not confirmed by a replay whose failure may be due to machine load", () =>
    Effect.map(settle(first, [failing("unseen", 5, true)], true), (outcome) =>
      assert.deepStrictEqual(outcome, failing("unseen", 5, true))
    )
  )
})

describe("replays in real time", () => {
  it.effect("passing replays with a longer quiet period rule out a failure if the nodes were seen to catch up", () =>
    Effect.map(settle(caughtUp, [], true), assertCleared)
  )

  it.effect("nodes count as only slow if they pass with a longer quiet period, and fail again with the short one", () =>
    Effect.map(settle(notAwaited, [], true, notAwaited), assertCleared)
  )

  it.effect("a suspected failure stays unconfirmed if replays pass with both the long and the short quiet period", () =>
    Effect.map(settle(notAwaited, [], true), (outcome) => assert.strictEqual(outcome, notAwaited))
  )

  it.effect("a different failure with the short quiet period is reported, even if replays with a longer one pass", () =>
    Effect.map(settle(notAwaited, [], true, failing("duplicate", 1)), (outcome) =>
      assert.strictEqual(outcome.failure?.kind, "duplicate")
    )
  )
})

it.effect("replays keep extending the quiet period while a finding occurs less often than its kind did before", () =>
  Effect.gen(function* () {
    assertCleared(yield* settle(notAwaited, [failing("unseen", 4), failing("lost-write", 9)], false))
    const stalled = [failing("lost-write", 1), failing("unseen", 4), failing("lost-write", 1)]
    assert.deepStrictEqual(yield* settle(notAwaited, stalled, false), failing("lost-write", 1))
  })
)

it.effect("the warning of an overloaded machine is kept when a replay shows that the nodes were only slow", () =>
  Effect.map(settle({ ...caughtUp, overload: "held up" }, [], true), ({ overload }) =>
    assert.strictEqual(overload, "held up")
  )
)
