/**
 * Numbers in histories are compared and printed exactly.
 */
import { assert, describe, it } from "@effect/vitest"
import { asClojure, byValue, parseJson, unseal } from "../../../src/harness/history/Numbers.ts"

describe("exact numbers", () => {
  it.each([
    ["9007199254740992", "9007199254740993"],
    ["-9223372036854775807", "-9223372036854775808"],
    ["9007199254740993.0", "9007199254740992.0"],
    ["0.1", "0.10000000000000000000001"],
    ["1e999", "2e999"],
    ["0", "1e-999"],
    ["9007199254740993", '"9007199254740993"']
  ])("%s and %s are parsed as different values", (a, b) => {
    assert.notStrictEqual(parseJson(a, byValue), parseJson(b, byValue))
  })

  it.each([
    ["1", "1.0"],
    ["100000000000000000000", "1e+20"],
    ["9007199254740993", "9.007199254740993E15"]
  ])("%s and %s are equal by value, but not in Clojure", (a, b) => {
    assert.strictEqual(parseJson(a, byValue), parseJson(b, byValue))
    assert.notStrictEqual(parseJson(a, asClojure), parseJson(b, asClojure))
  })

  it("large integers are printed with all their digits, in JSON and in the sentences that it holds", () => {
    const text = String.raw`{"id":[18446744073709551615,-9007199254740993],"text":"\"12345678901234567890"}`
    assert.strictEqual(unseal(JSON.stringify(parseJson(text, byValue))), text)
    const sentence = `${JSON.stringify(parseJson("18446744073709551615", byValue))} is lost`
    assert.strictEqual(unseal(JSON.stringify([sentence])), '["18446744073709551615 is lost"]')
  })

  it("a malformed large number is still not JSON", () => {
    assert.throws(() => parseJson("[012345678901234567890]", byValue))
  })
})
