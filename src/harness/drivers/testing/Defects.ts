/**
 * Collects the defects of nodes under test. A node survives an exception in one of its parts, and test logs are rarely
 * read. So a defect fails the test, unless the test expects it and fetches it with `take`.
 */
import * as Effect from "effect/Effect"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { type Defect, textOf } from "../../../node/runtime/diagnostics/Defect.ts"
import type { Observer } from "../../../node/runtime/step/Observer.ts"

/**
 * Records the defects of every node that uses `observe`. When the scope closes, it fails the test if a defect was not
 * fetched with `take`.
 */
export const make = Effect.gen(function* () {
  const recorded: Array<Error> = []
  const take = Effect.sync((): ReadonlyArray<Error> => recorded.splice(0))
  const record = (node: NodeId | undefined, { thrown, where }: Defect): void =>
    void recorded.push(new Error(`${node}, ${where}: ${textOf(thrown)}`, { cause: thrown }))
  const observe: Observer = (_before, { actions }, { identity }) => {
    for (const action of actions) if (action._tag === "Defect") record(identity?.self, action)
  }
  yield* Effect.addFinalizer(() =>
    Effect.flatMap(take, ([first, ...others]) => {
      if (first === undefined) return Effect.void
      const count = others.length === 0 ? "a defect" : `${others.length + 1} defects; the first`
      const text = `the nodes had ${count}: ${first.message}. If the test expects that, let it take \`defects\`.`
      return Effect.die(new Error(text, { cause: first.cause }))
    })
  )
  return { observe, record, take }
})
