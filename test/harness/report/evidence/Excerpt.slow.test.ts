/**
 * Excerpts of very large values.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import { focusOf, ofValue } from "../../../../src/harness/report/evidence/Excerpt.ts"

describe("an excerpt", () => {
  it("the excerpt of a deeply nested, wide or long value stays short", () => {
    const deep = Arr.range(0, 899).reduce<unknown>((inner) => [inner], "x")
    const wide = Object.fromEntries(Arr.range(0, 49_999).map((index) => [`field ${index}`, "y".repeat(50)]))
    for (const value of [deep, wide, "z".repeat(1e6)]) assert.isAtMost(ofValue(value, focusOf("")).length, 401)
  })
})
