/**
 * The set checker's result does not depend on whether the history stores reads as prefixes of shared lists.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as SetFull from "../../../../src/harness/checker/set/SetFull.ts"
import type { ListView } from "../../../../src/harness/history/Replies.ts"
import type { BroadcastOperation } from "../../../../src/harness/checker/Report.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { broadcast, history, read } from "../Histories.ts"

const upTo = (maximum: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum }))

/** The lists that nodes know in the end. Some have values twice, or values that nobody has broadcast. */
const lists: ReadonlyArray<ReadonlyArray<number>> = [[1, 2, 3, 4, 5], [3, 1, 5, 2, 9, 4], [2, 2, 1, 4, 1], [5]]

/** A read of the first values of one of these lists. */
const Read = Schema.Struct({
  list: upTo(3),
  length: upTo(6),
  invoked: upTo(30),
  took: upTo(9),
  final: Schema.Boolean
})

describe("SetFull", () => {
  it.prop(
    "reads that show prefixes of one list get the same result as reads with independent lists",
    { reads: Schema.Array(Read), broadcasts: Schema.Array(Schema.Struct({ invoked: upTo(30), took: upTo(9) })) },
    ({ broadcasts, reads }) => {
      const shown = new Map<BroadcastOperation, ListView<Value>>()
      const operations = reads.map(({ final, invoked, length, list, took }) => {
        const source = lists[list] ?? []
        const values = source.slice(0, length)
        const one = read(values, invoked, { completed: invoked + took, final, node: `n${list}` })
        shown.set(one, { source, length: values.length, get: () => values })
        return one
      })
      const added = broadcasts.map(({ invoked, took }, value) => broadcast(value, [invoked, invoked + took]))
      const all = history([...added, ...operations], { nodes: ["n0", "n1", "n2", "n3"] })
      const addedBy = (one: BroadcastOperation) => (one.f === "broadcast" ? one.request.message : undefined)
      const together = SetFull.check(all, { added: addedBy, shown: (one) => shown.get(one) })
      const apart = SetFull.check(all, { added: addedBy, shown: (one) => shown.get(one)?.get() })
      const sorted = ({ set }: SetFull.SetJudgement) => ({
        ...set,
        duplicated: set.duplicated.toSorted(),
        unexpected: set.unexpected.toSorted()
      })
      assert.deepStrictEqual(sorted(together), sorted(apart))
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )
})
