import { assert, it } from "@effect/vitest"
import * as Unacknowledged from "../../../src/node/replication/Unacknowledged.ts"

const packed = JSON.stringify("x".repeat(1_000_000))
const hashes = Array.from({ length: 100 }, (_, hash) => hash)

const write = (before: Unacknowledged.Unacknowledged, hash: number) =>
  Unacknowledged.add(before, [{ hash, packed, count: 1, sum: hash }], 0)

it("large writes that no peer acknowledges are counted, but only a few are kept", () => {
  const after = hashes.reduce(write, Unacknowledged.none)
  assert.strictEqual(Unacknowledged.size(after), hashes.length)
  assert.isBelow(after.tracked.count, 10)
})

it("large writes that are acknowledged in time never overflow", () => {
  const after = hashes.reduce(
    (before, hash) => Unacknowledged.removeHashes(write(before, hash), [hash - 2]),
    Unacknowledged.none
  )
  assert.deepStrictEqual([after.tracked.count, after.overflow.count], [2, 0])
})
