/** The journal writer with very many records, and very long ones. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Result from "effect/Result"
import { add } from "./Journals.ts"
import { commit, Machine, open } from "./Machine.ts"

describe("the journal writer", () => {
  it("one commit can hold 200,000 records, and a record of a megabyte", () => {
    const machine = new Machine()
    const records = [add("x".repeat(1_000_000)), ...Array.from({ length: 200_000 }, (_, index) => add(index))]
    assert.isTrue(Exit.isSuccess(machine.run(Effect.andThen(open, commit(records)))))
    const found = Result.getOrThrow(machine.replay())
    assert.lengthOf(found, records.length)
    assert.deepStrictEqual([found[0], found.at(-1)], [records[0], records.at(-1)])
  })
})
