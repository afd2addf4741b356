/**
 * The code of an error in an operation.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { simulate } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { echo } from "../../../src/harness/workload/Echo.ts"
import type { Asked } from "../../../src/harness/workload/Workload.ts"
import { conclude } from "../../../src/harness/world/clients/Conclusion.ts"

it.effect("an operation has the code of its error, although the workload's own conclude leaves it out", () =>
  Effect.gen(function* () {
    const scenario = { ...Scenario.defaults, time_limit: 1000 }
    const { history } = yield* simulate({ scenario, parts: Layer.empty, workload: echo })
    const { errorCode: _, ...refused } = history.operations[0] ?? assert.fail()
    const asked: Asked<typeof refused> = { body: { type: "echo" }, conclude: () => ({ ...refused }) }
    assert.propertyVal(conclude(asked, refused, { type: "error", code: 22 }), "errorCode", 22)
    assert.notProperty(conclude(asked, refused, undefined), "errorCode")
    const makeInstance = () => Object.assign(Object.create({ isGranted: () => false }), refused)
    for (const instance of [makeInstance(), Object.freeze(makeInstance())]) {
      const concluded = conclude({ ...asked, conclude: () => instance }, refused, { type: "error", code: 22 })
      assert.deepStrictEqual([concluded.isGranted(), concluded.errorCode], [false, 22])
    }
  })
)
