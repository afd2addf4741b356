/**
 * Long lists are embedded in a page as compressed chunks.
 */
import { assert, describe, it } from "@effect/vitest"
import { toChunks } from "../../../../src/harness/report/page/Embedded.ts"
import { unzip } from "./Unzip.ts"

/** Texts that barely compress. */
const texts = Array.from({ length: 300 }, (_, index) =>
  Array.from({ length: 1000 }, (_none, at) => Math.sin(index * 1000 + at).toString(36)).join("")
)

describe("data in a page", () => {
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

  it("a list that exceeds the size limit is embedded only in part", () => {
    const some = toChunks(texts, 2_000_000)
    assert.isNotEmpty(some)
    assert.isBelow(some.length, toChunks(texts, Infinity).length)
    assert.isAtMost(
      some.map(([, chunk]) => chunk.length).reduce((sum, length) => sum + length, 0),
      2_700_000
    )
  })
})
