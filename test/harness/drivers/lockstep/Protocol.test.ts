import { assert, describe, it } from "@effect/vitest"
import { formatMarker, formatRefusal, splitAtMarker } from "../../../../src/harness/drivers/lockstep/Protocol.ts"

describe("markers", () => {
  it.each([
    ...[0, 1_000_000_000_123, Infinity].map((untilNs) => [formatMarker(untilNs), { _tag: "Idle", untilNs }] as const),
    [formatRefusal("öffnet a socket"), { _tag: "Refused", reason: "öffnet a socket" }] as const
  ])("the marker %j is found wherever the chunks are cut", (text, marker) => {
    const printed = '{"a":1}\n\u001Eno marker\n{"unended"'
    const bytes = Buffer.from(printed + text)
    for (let cut = 0; cut < bytes.length; cut++) {
      const first = splitAtMarker(bytes.subarray(0, cut))
      const second = splitAtMarker(Buffer.concat([first.rest, bytes.subarray(cut)]))
      assert.deepStrictEqual([first.marker, second.marker], [undefined, marker])
      assert.strictEqual(`${first.output}${second.output}`, printed)
      assert.lengthOf(second.rest, 0)
    }
  })
})
