/**
 * Each component decides what survives a crash. A user's component is treated like the built-in one.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Forgotten from "../../../../src/harness/checker/set/Forgotten.ts"
import * as Component from "../../../../src/node/runtime/parts/Component.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../../src/harness/drivers/simulation/Simulation.ts"
import { sharedSet } from "./Programs.ts"

/** A run under one kind of fault. Nodes exchange their full state twice a second. */
const run = Effect.fnUntraced(function* (fault: Scenario.FaultKind, changes: Pick<typeof set, "recover"> = {}) {
  const result = yield* Simulation.simulate({
    scenario: {
      ...Scenario.defaults,
      node_count: 7,
      rate: 60,
      time_limit: 5000,
      latency: 20,
      nemesis: [fault],
      nemesis_interval: 500
    },
    parts: Component.layer({ ...set, ...changes })
  })
  assert.isAbove(result.history.faults.length, 3)
  assert.isAbove(result.verdict.set.acknowledged_count, 50)
  assert.deepStrictEqual(result.verdict.defects, [])
  return result
})

const set = sharedSet(500)

describe("the state of a user's component", () => {
  it.live("a component's state survives a crash if its `recover` keeps it", () =>
    Effect.gen(function* () {
      const { verdict } = yield* run("crash", { recover: (state) => state })
      assert.strictEqual(verdict.valid, true)
      assert.isTrue(verdict.complete)
      assert.strictEqual(verdict.set.lost_count, 0)
    })
  )

  it.live("without `recover`, a component loses its state in a crash", () =>
    Effect.gen(function* () {
      const { forgotten, verdict } = yield* run("crash")
      assert.strictEqual(verdict.valid, false)
      assert.isAbove(verdict.set.lost_count, 2)
      // The checker excuses only losses from amnesia, not state that a component dropped itself.
      assert.deepStrictEqual(forgotten, [])
    })
  )

  it.live("a component's state does not survive amnesia, even with `recover`", () =>
    Effect.gen(function* () {
      const { forgotten, verdict } = yield* run("amnesia", { recover: (state) => state })
      assert.strictEqual(verdict.valid, false)
      assert.isAbove(forgotten.length, 2)
      assert.deepStrictEqual(Forgotten.inexcusable(verdict.set.incomplete, forgotten), [])
    })
  )
})
