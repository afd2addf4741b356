/** An index and its summaries answer as a plain list of hashes would, at every size and whenever they are asked. */
import { deepStrictEqual } from "node:assert/strict"
import { assert, describe, it } from "@effect/vitest"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { HashIndex, none } from "../../../../src/node/gossip/data/HashIndex.ts"
import * as Iblt from "../../../../src/node/gossip/data/Iblt.ts"
import { Summaries } from "../../../../src/node/gossip/data/Summaries.ts"

const ascending = (numbers: ReadonlyArray<number>) => numbers.toSorted((a, b) => a - b)

/** Every bucket that holds a hash, each with the hashes of the list that it holds. */
const bucketsOf = (hash: number, list: ReadonlyArray<number>) =>
  Array.from({ length: 14 }, (_, level) => 16 ** level).map((modulus) => ({
    bucket: modulus + (hash % modulus),
    hashes: list.filter((other) => other % modulus === hash % modulus)
  }))

const positionsOf = (index: HashIndex, hash: number): ReadonlyArray<number> => {
  const found: Array<number> = []
  for (let position = index.find(hash); position !== none; position = index.find(hash, position)) found.push(position)
  return ascending(found)
}

describe("HashIndex", () => {
  it.each<[string, (position: number) => number]>([
    ["random hashes", Digest.hash],
    ["equal hashes", (position) => Digest.hash(position % 7)],
    ["hashes that differ in their high bits only", (position) => position * 2 ** 40 + 5]
  ])("after each append, an index finds all positions of a hash and all hashes of a bucket: %s", (_, hashAt) => {
    const index = new HashIndex()
    const list: Array<number> = []
    for (let size = 0; size < 300; size++) {
      index.append(hashAt(size))
      list.push(hashAt(size))
      for (const hash of [hashAt(size), hashAt(size >> 1), hashAt(size + 1)]) {
        const positions = [...list.keys()].filter((position) => list[position] === hash)
        assert.deepStrictEqual(positionsOf(index, hash), positions)
        for (const { bucket, hashes } of bucketsOf(hash, list)) {
          deepStrictEqual(Float64Array.from(index.hashesIn(bucket)).toSorted(), Float64Array.from(hashes).toSorted())
        }
      }
    }
  })
})

describe("Summaries", () => {
  it("digests and IBLTs are those of all hashes so far, however much was appended since they were last asked for", () => {
    const index = new HashIndex()
    const summaries = new Summaries(index)
    const list: Array<number> = []
    for (const size of [0, 100, 4095, 4096, 4097, 40_000, 40_000]) {
      while (list.length < size) {
        index.append(Digest.hash(list.length))
        list.push(Digest.hash(list.length))
      }
      for (const { bucket, hashes } of bucketsOf(Digest.hash(size - 1), list)) {
        assert.deepStrictEqual(summaries.digestOf(bucket), { count: hashes.length, sum: hashes.reduce(Digest.plus, 0) })
      }
      // Work that is done ahead of time, or asked for again, changes no result.
      summaries.updateIblt(size >> 1)
      for (const cellCount of Iblt.cellCounts) {
        assert.deepStrictEqual(summaries.iblt(cellCount), Iblt.make(list, cellCount))
      }
    }
  })
})
