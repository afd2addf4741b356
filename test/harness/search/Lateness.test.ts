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
  it.effect("is cleared by one pass in virtual time", () =>
    Effect.map(settle(first, [pass, failing("unseen", 5)], false), assertCleared)
  )

  it.effect.each([false, true])("stays in doubt after an inconclusive replay (real time: %s)", (isRealTime) =>
    Effect.map(settle(first, [inconclusive], isRealTime, first), (outcome) => assert.strictEqual(outcome, first))
  )

  it.effect("fails in real time if only the third replay does", () =>
    Effect.map(settle(first, [pass, inconclusive, failing("unseen", 5)], true, first), (outcome) =>
      assert.deepStrictEqual(outcome, failing("unseen", 5))
    )
  )

  it.effect("is not confirmed by a replay that load may explain", () =>
    Effect.map(settle(first, [failing("unseen", 5, true)], true), (outcome) =>
      assert.deepStrictEqual(outcome, failing("unseen", 5, true))
    )
  )
})

describe("in real time, passes with a longer quiet period", () => {
  it.effect("clear nodes that were seen to catch up", () => Effect.map(settle(caughtUp, [], true), assertCleared))

  it.effect("clear other nodes if the short period fails again", () =>
    Effect.map(settle(notAwaited, [], true, notAwaited), assertCleared)
  )

  it.effect("do not clear a race that does not recur", () =>
    Effect.map(settle(notAwaited, [], true), (outcome) => assert.strictEqual(outcome, notAwaited))
  )

  it.effect("do not hide another failure with the short period", () =>
    Effect.map(settle(notAwaited, [], true, failing("duplicate", 1)), (outcome) =>
      assert.strictEqual(outcome.failure?.kind, "duplicate")
    )
  )
})

it.effect("the quiet period grows for as long as a finding becomes rarer than it was itself", () =>
  Effect.gen(function* () {
    assertCleared(yield* settle(notAwaited, [failing("unseen", 4), failing("lost-write", 9)], false))
    const stalled = [failing("lost-write", 1), failing("unseen", 4), failing("lost-write", 1)]
    assert.deepStrictEqual(yield* settle(notAwaited, stalled, false), failing("lost-write", 1))
  })
)

it.effect("nodes that were late on an overloaded machine keep that warning when a replay clears them", () =>
  Effect.map(settle({ ...caughtUp, overload: "held up" }, [], true), ({ overload }) =>
    assert.strictEqual(overload, "held up")
  )
)
