import { assert, describe, it } from "@effect/vitest"
import { formatMarker, splitAtMarker } from "../../../../src/harness/drivers/lockstep/Protocol.ts"

describe("markers", () => {
  it.each([0, 1_000_000_000_123, Infinity])("the marker for %d is found wherever the chunks are cut", (untilNs) => {
    const printed = '{"a":1}\n\u001Eno marker\n{"unended"'
    const bytes = Buffer.from(printed + formatMarker(untilNs))
    for (let cut = 0; cut < bytes.length; cut++) {
      const first = splitAtMarker(bytes.subarray(0, cut))
      const second = splitAtMarker(Buffer.concat([first.rest, bytes.subarray(cut)]))
      assert.deepStrictEqual([first.untilNs, second.untilNs], [undefined, untilNs])
      assert.strictEqual(`${first.output}${second.output}`, printed)
      assert.lengthOf(second.rest, 0)
    }
  })
})
