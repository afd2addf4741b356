/**
 * The defects of nodes under test. A node survives what its parts throw, and the log of a test is rarely seen. So a defect fails
 * the test, unless the test has asked for it.
 */
import * as Effect from "effect/Effect"
import { textOf } from "../../../node/Defect.ts"
import type { Observer } from "../../../node/Observer.ts"

/** Notes the defects of all nodes that `observe` is given to. When the scope closes, it dies if some were not taken. */
export const make = Effect.gen(function* () {
  const noted: Array<Error> = []
  const take = Effect.sync((): ReadonlyArray<Error> => noted.splice(0))
  const observe: Observer = (_before, { actions }, { identity }) => {
    for (const action of actions) {
      if (action._tag !== "Defect") continue
      const { thrown, where } = action
      noted.push(new Error(`${identity?.self}, ${where}: ${textOf(thrown)}`, { cause: thrown }))
    }
  }
  yield* Effect.addFinalizer(() =>
    Effect.flatMap(take, ([first, ...others]) => {
      if (first === undefined) return Effect.void
      const count = others.length === 0 ? "a defect" : `${others.length + 1} defects; the first`
      const text = `the nodes had ${count}: ${first.message}. If the test expects that, let it take \`defects\`.`
      return Effect.die(new Error(text, { cause: first.cause }))
    })
  )
  return { observe, take }
})
