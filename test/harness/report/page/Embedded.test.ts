/**
 * Compressed data embedded in a page.
 */
import * as Zlib from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import { toChunks, zip } from "../../../../src/harness/report/page/Embedded.ts"

const unzip = (text: string): unknown => JSON.parse(Zlib.gunzipSync(Buffer.from(text, "base64")).toString())

/** Texts that barely compress. */
const texts = Array.from({ length: 300 }, (_, index) =>
  Array.from({ length: 1000 }, (_none, at) => Math.sin(index * 1000 + at).toString(36)).join("")
)

describe("data in a page", () => {
  it("data in a page are any JSON, encoded in characters that are safe in HTML", () => {
    const value = { text: "</script>", list: [1, null, "é"] }
    assert.match(zip(value), /^[\w+/=]+$/)
    assert.deepStrictEqual(unzip(zip(value)), value)
  })

  it("the chunks of a list have all its texts, and decode independently", () => {
    const all = toChunks(texts, Infinity)
    assert.isAbove(all.length, 3)
    assert.deepStrictEqual(
      all.flatMap(([, chunk]) => unzip(chunk)),
      texts
    )
    for (const [first, chunk] of all) {
      const [text] = [unzip(chunk)].flat()
      assert.strictEqual(text, texts[first])
    }
  })

  it("the chunks of a list that is too long have the first texts", () => {
    const some = toChunks(texts, 2_000_000)
    assert.isNotEmpty(some)
    assert.isBelow(some.length, toChunks(texts, Infinity).length)
    assert.isAtMost(
      some.map(([, chunk]) => chunk.length).reduce((sum, length) => sum + length, 0),
      2_700_000
    )
  })

  it("an empty list has no chunks", () => {
    assert.deepStrictEqual(toChunks([], 1000), [])
  })
})
