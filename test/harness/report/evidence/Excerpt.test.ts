/**
 * Excerpts of long messages.
 */
import { assert, describe, it } from "@effect/vitest"
import { focusOf, ofMessage, ofValue } from "../../../../src/harness/report/evidence/Excerpt.ts"
import { assertMentions } from "../../../Mentions.ts"

const range = Array.from({ length: 50_000 }, (_, index) => index)

describe("an excerpt", () => {
  it("the excerpt of a short value is the whole value", () => {
    const value = { txn: [["r", 1, [1, 2, 3]]], text: "a" }
    assert.deepStrictEqual(JSON.parse(ofValue(value, focusOf(""))), value)
  })

  it("the excerpt of a long list keeps both copies of a duplicated value, the list's length, and later fields", () => {
    const list = range.toSpliced(30_000, 0, 12_345)
    const text = ofValue({ messages: list, extra: true }, focusOf("12345 is shown twice by #2 at 700 ms"))
    assertMentions(text, "12345", "12345", "50,001", '"extra": true')
    assert.notInclude(text, "700")
    assert.isBelow(text.length, 200)
  })

  it("the excerpt of a poll of many logs keeps the log and the message that the finding names", () => {
    const log = range.slice(0, 300).map((offset) => [offset, 1000 + offset])
    const msgs = Object.fromEntries(range.slice(0, 40).map((key) => [`k${key}`, log.slice(0, key === 17 ? 300 : 9)]))
    assertMentions(ofValue({ msgs }, focusOf('#1 polled message 1150 of key "k17"')), '"k17"', "[150, 1150]")
  })

  it("the excerpt of a malformed reply keeps the element at the path of its mistake", () => {
    const list = [...range.slice(0, 57), "oops", ...range.slice(0, 99)]
    assertMentions(ofValue({ value: list }, focusOf("read_ok: value.57: Expected number")), '"oops"')
  })

  it("the excerpt of a message keeps the digits of a 64-bit integer", () => {
    const line = '{"src":"n0","dest":"c0","body":{"type":"generate_ok","id":9007199254740993}}'
    assert.strictEqual(ofMessage(line, focusOf(""), ["type"]), '{"id": 9007199254740993}')
  })
})

it("a number that a finding prints with thousands separators is among the values that an excerpt keeps", () => {
  assert.isTrue(focusOf("#1 shows 1,234, which is no possible sum").has("1234"))
})
