import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { Scanner } from "../../../src/node/protocol/Scanner.ts"

const Text = Schema.Array(Schema.Literals(['"', "\\", "[", "]", "{", "}", "é"]))

const depthsOf = (codes: Iterable<number>, scanner = new Scanner()) =>
  Array.from(codes, (code) => (scanner.scan(code), scanner.depth))

describe("the scanner of JSON", () => {
  it.prop(
    "a value ends with its last bracket, whatever its strings contain",
    { key: Text, text: Text },
    ({ key, text }) => {
      const depths = depthsOf(Buffer.from(JSON.stringify([{ [key.join("")]: [text.join("")] }, text.join("")])))
      assert.strictEqual(depths.indexOf(0), depths.length - 1)
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it("the scanner counts brackets after a string that was ended for it", () => {
    const scanner = new Scanner()
    depthsOf(Buffer.from('[{"a\\'), scanner)
    assert.isTrue(scanner.isInObject)
    scanner.endString()
    assert.deepStrictEqual(depthsOf(Buffer.from('""}]]'), scanner), [2, 2, 1, 0, 0])
  })
})
