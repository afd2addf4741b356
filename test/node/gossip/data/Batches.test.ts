/** Values are split into batches that fit their bounds, in order, and none is lost. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import { chunk, fitTogether } from "../../../../src/node/gossip/data/Batches.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { printer } from "../../../../src/node/protocol/Wire.ts"

const bytesOf = (text: string): number => Buffer.byteLength(text)

const batched = (values: ReadonlyArray<Value>, message_values: number, message_bytes: number) =>
  chunk(values, { message_values, message_bytes })

const largest = Number.MAX_SAFE_INTEGER
const digest = { count: largest, sum: largest }

/** The longest line that a node makes of a list: an answer with both digests, between nodes with long names. */
const longestLine = (messages: ReturnType<typeof chunk>[number]) =>
  printer()({
    src: "s".repeat(64),
    dest: "d".repeat(64),
    body: { type: "gossip_ok", messages, of: digest, digest },
    in_reply_to: largest,
    msg_id: largest
  })

describe("Batches", () => {
  it("no values give one empty batch", () => {
    assert.deepStrictEqual(batched([], 1, 1000), [[]])
  })

  it("a batch has no more values than its bound", () => {
    assert.deepStrictEqual(batched([1, 2, 3, 4, 5], 2, 1000), [[1, 2], [3, 4], [5]])
    assert.deepStrictEqual(batched([1, 2, 3, 4], 2, 1000), [
      [1, 2],
      [3, 4]
    ])
    assert.deepStrictEqual(batched([1, 2, 3], 1, 1000), [[1], [2], [3]])
    assert.deepStrictEqual(batched([1, 2, 3], 3, 1000), [[1, 2, 3]])
  })

  it.each([
    ["ASCII", "x"],
    ["two bytes a character", "é"],
    ["three bytes a character", "漢"],
    ["four bytes a character", "😀"],
    ["an escape", "\n"]
  ])("a line has no more bytes than its bound, and hardly fewer, whatever it consists of: %s", (_, character) => {
    const values = Array.from({ length: 1000 }, (_value, index) => character.repeat(index % 9))
    const message_bytes = 2000
    const batches = chunk(values, { message_values: 1_000_000, message_bytes })
    for (const batch of batches) assert.isAtMost(bytesOf(longestLine(batch)) + 1, message_bytes)
    for (const batch of batches.slice(0, -1)) assert.isAtLeast(bytesOf(print(batch)), message_bytes - 450)
    assert.deepStrictEqual(batches.flat(), values)
  })

  it("a value that is too large has a message of its own, and those before and after it share theirs", () => {
    const large = "漢".repeat(400)
    assert.deepStrictEqual(batched([1, 2, large, 3, 4], 100, 1000), [[1, 2], [large], [3, 4]])
    assert.deepStrictEqual(batched([large, large], 100, 1000), [[large], [large]])
    assert.deepStrictEqual(batched([large], 100, 1000), [[large]])
  })

  it("values are batched unchanged, however they are printed", () => {
    const values: ReadonlyArray<Value> = [1e20, "é\u0000", { b: [1, null], a: true }]
    assert.deepStrictEqual(batched(values, 10, 1000), [values])
    assert.deepStrictEqual(
      batched(values, 1, 1000),
      values.map((value) => [value])
    )
  })

  it.prop(
    "any values are batched completely and in order, and only a batch of one value may exceed the bounds",
    {
      values: Schema.Array(Schema.Json),
      copies: Schema.Literals([1, 3, 40]),
      message_values: Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: 50 })),
      message_bytes: Schema.Int.check(Schema.isBetween({ minimum: 1000, maximum: 1500 }))
    },
    ({ copies, message_bytes, message_values, values: few }) => {
      const values = Array.from({ length: copies }, () => few).flat()
      const batches = chunk(values, { message_values, message_bytes })
      assert.deepStrictEqual(batches.flat(), values)
      for (const batch of batches) {
        const { length } = batch
        assert.isAtMost(length, message_values)
        if (length > 1) assert.isAtMost(bytesOf(longestLine(batch)) + 1, message_bytes)
        else if (values.length > 0) assert.strictEqual(length, 1)
      }
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it("two batches fit together if both exist and a message with both is within its bound", () => {
    const bounds = { message_values: 100, message_bytes: 1000 }
    const [large] = chunk(["é".repeat(290)], bounds)
    const [small] = chunk([123_456], bounds)
    const [smaller] = chunk([12_345], bounds)
    assert.isFalse(fitTogether(large, chunk(["1234567890123"], bounds)[0], bounds))
    assert.isTrue(fitTogether(large, small, bounds))
    assert.isTrue(fitTogether(large, smaller, bounds))
    assert.isFalse(fitTogether(undefined, small, bounds))
    assert.isFalse(fitTogether(small, undefined, bounds))
  })
})
