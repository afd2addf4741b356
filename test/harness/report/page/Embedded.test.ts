/**
 * Data in a page.
 */
import * as Zlib from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import { parts, zip } from "../../../../src/harness/report/page/Embedded.ts"

const unzip = (text: string): unknown => JSON.parse(Zlib.gunzipSync(Buffer.from(text, "base64")).toString())

/** Texts that do not get much shorter by compression. */
const texts = Array.from({ length: 300 }, (_, place) =>
  Array.from({ length: 1000 }, (_none, at) => Math.sin(place * 1000 + at).toString(36)).join("")
)

describe("data in a page", () => {
  it("data in a page are any JSON, in letters that mean nothing in HTML", () => {
    const value = { text: "</script>", list: [1, null, "é"] }
    assert.match(zip(value), /^[\w+/=]+$/)
    assert.deepStrictEqual(unzip(zip(value)), value)
  })

  it("the parts of a list have all its texts, and are read one by one", () => {
    const all = parts(texts, Infinity)
    assert.isAbove(all.length, 3)
    assert.deepStrictEqual(
      all.flatMap(([, part]) => unzip(part)),
      texts
    )
    for (const [first, part] of all) {
      const [text] = [unzip(part)].flat()
      assert.strictEqual(text, texts[first])
    }
  })

  it("the parts of a list that is too long have the first texts", () => {
    const some = parts(texts, 2_000_000)
    assert.isNotEmpty(some)
    assert.isBelow(some.length, parts(texts, Infinity).length)
    assert.isAtMost(
      some.map(([, part]) => part.length).reduce((sum, length) => sum + length, 0),
      2_700_000
    )
  })

  it("an empty list has no parts", () => {
    assert.deepStrictEqual(parts([], 1000), [])
  })
})
