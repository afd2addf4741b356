/**
 * Compressed data embedded in a page.
 */
import { assert, describe, it } from "@effect/vitest"
import { toChunks, zip } from "../../../../src/harness/report/page/Embedded.ts"
import { unzip } from "./Unzip.ts"

describe("data in a page", () => {
  it("data in a page are any JSON, encoded in characters that are safe in HTML", () => {
    const value = { text: "</script>", list: [1, null, "é"] }
    assert.match(zip(value), /^[\w+/=]+$/)
    assert.deepStrictEqual(unzip(zip(value)), value)
  })

  it("an empty list has no chunks", () => {
    assert.deepStrictEqual(toChunks([], 1000), [])
  })
})
