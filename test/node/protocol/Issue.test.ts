/** A schema issue is formatted as one sentence that begins with the field. */
import { assert, describe, it } from "@effect/vitest"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import * as Issue from "../../../src/node/protocol/Issue.ts"

const Sample = Schema.Struct({ body: Schema.Struct({ list: Schema.Array(Schema.Int), name: Schema.String }) })

const issueOf = (input: unknown) => {
  const result = Schema.decodeUnknownResult(Sample)(input)
  if (Result.isSuccess(result)) throw new Error("accepted")
  return result.failure.issue
}

describe("Issue", () => {
  it("a problem is formatted as the path of the field, then the reason", () => {
    assert.strictEqual(Issue.withPath(["a", 0, "b"], "bad"), "a.0.b: bad")
    assert.strictEqual(Issue.withPath([], "bad"), "bad")
  })

  it("the first wrong field is named, with its index in lists", () => {
    assert.match(Issue.format(issueOf({ body: { list: [1, "x"], name: 2 } })), /^body\.list\.1: /)
  })

  it("a value that is wrong as a whole is reported without a path", () => {
    assert.notInclude(Issue.format(issueOf(3)), ": undefined")
    assert.match(Issue.format(issueOf(3)), /expected/i)
  })
})
