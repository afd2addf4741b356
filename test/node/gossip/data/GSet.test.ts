/**
 * A set holds each value once, in the order learned, prints as its values would, and is unaffected by later merges into
 * it or its descendants.
 */
import { assert, describe, it, vi } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { GSet } from "../../../../src/node/gossip/data/GSet.ts"
import { unpack } from "../../../../src/node/gossip/data/Packed.ts"
import * as Iblt from "../../../../src/node/gossip/data/Iblt.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import { key, type Value } from "../../../../src/node/protocol/Value.ts"
import * as Sets from "../Sets.ts"
import { assertMatches, assertVersionsMatch, numbered, VersionTree } from "./GSetModel.ts"

const storeOf = (...values: ReadonlyArray<Value>): GSet => Sets.setOf(values)

describe("GSet", () => {
  it("the empty set stays empty after others are derived from it", () => {
    storeOf(1, 2)
    storeOf("a")
    assertMatches(GSet.empty, [], 0, 0)
    assert.strictEqual(GSet.empty.printed().print(), "[]")
  })

  it("a set distinguishes values exactly as JSON does", () => {
    let store = GSet.empty
    const isNew = (value: Value) => {
      const { size } = store
      store = Sets.addTo(store, [value])
      return store.size > size
    }
    assert.deepStrictEqual(
      [1, 1, "1", -0, 0, { a: 1, b: 2 }, { b: 2, a: 1 }, [], {}, null, "null", [null], ["null"], [1], "[1]"].map(isNew),
      [true, false, true, true, false, true, false, true, true, true, true, true, true, true, true]
    )
  })

  it("adding known values returns the same set object", () => {
    const store = storeOf(1, { a: 1, b: 2 }, "x")
    assert.strictEqual(Sets.addTo(store, []), store)
    assert.strictEqual(Sets.addTo(store, [{ b: 2, a: 1 }, 1, "x", 1]), store)
    Sets.addTo(store, ["newer"])
    assert.strictEqual(Sets.addTo(store, ["x"]), store)
  })

  it("a slice of a set has the values between two indices, and never those of a newer set", () => {
    const old = storeOf("a", "b", "c")
    const newer = Sets.addTo(old, ["d", "e"])
    assert.deepStrictEqual(old.slice(1), ["b", "c"])
    assert.deepStrictEqual(old.slice(1, 2), ["b"])
    assert.deepStrictEqual(old.slice(2, 5), ["c"])
    assert.deepStrictEqual(old.slice(3), [])
    assert.deepStrictEqual(old.slice(4), [])
    assert.deepStrictEqual(newer.slice(3), ["d", "e"])
  })

  it("a negative slice index is clamped to 0, whatever newer sets hold", () => {
    const old = storeOf("a", "b", "c")
    const before = old.slice(-1)
    Sets.addTo(old, ["d", "e"])
    assert.deepStrictEqual([before, old.slice(-1)], [old.slice(), old.slice()])
  })

  it.prop(
    "every set in a tree of versions matches a plain list, in whatever order the others are merged into and printed",
    VersionTree.fields,
    (tree) => assertVersionsMatch(tree),
    { arbitrary: { runs: 20, seed: 1 } }
  )

  it.each([0, 1, 2, 511, 512, 513, 1023, 1024, 1025, 1536, 3000])("a set prints %d values as a list", (count) => {
    const store = storeOf(...numbered(count))
    assert.strictEqual(store.printed().print(), print(numbered(count)))
    assert.strictEqual(store.size, count)
  })

  it("a set prints the same however often its predecessors were printed", () => {
    let store = GSet.empty
    for (let count = 1; count <= 1100; count++) {
      store = Sets.addTo(store, [`value ${count}`])
      if (count % 7 === 0 || (count > 505 && count < 520) || count > 1020) {
        assert.strictEqual(store.printed().print(), print(store.slice()))
      }
    }
  })

  it("old sets print their own values after a newer one was printed, at and around the block size", () => {
    const values = numbered(1600)
    const views: Array<GSet> = [GSet.empty]
    for (const value of values) views.push(Sets.addTo(views.at(-1) ?? GSet.empty, [value]))
    const counts = [1600, 0, 1, 510, 511, 512, 513, 514, 1023, 1024, 1025, 1535, 1536, 1537, 1599, 1600]
    for (const count of [...counts, ...counts.toReversed()]) {
      const view = views[count] ?? assert.fail(`there is a view of ${count} values`)
      assert.strictEqual(view.printed().print(), print(values.slice(0, count)))
    }
  })

  it("a lazily printed set is unaffected by values added before it is printed", () => {
    const store = storeOf(...numbered(600))
    const printed = store.printed()
    const text = printed.print()
    const unprinted = store.printed()
    const newer = Sets.addTo(store, ["later"])
    assert.notStrictEqual(newer.printed().print(), text)
    assert.deepStrictEqual([printed.print(), unprinted.print()], [text, text])
  })
})

describe("membership in a set", () => {
  it.prop(
    "a set has a value exactly if one with the same key was added, whatever newer sets have",
    { added: Schema.Array(Schema.Json), others: Schema.Array(Schema.Json) },
    ({ added, others }) => {
      const set = Sets.setOf(added)
      Sets.addTo(set, others)
      const keys = new Set(added.map(key))
      for (const value of [...added, ...others]) assert.strictEqual(set.has(value), keys.has(key(value)))
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it.prop(
    "a set hashes a value by its canonical form, in whichever form it stores it",
    { values: Schema.Array(Schema.Json) },
    ({ values }) => {
      const tricky = [
        { b: 1, a: 2 },
        [{ 9: 0, 10: 0 }],
        [2 ** 53],
        { a: -1e20 },
        ["1234567890123456", -0, 1e21],
        "\ud800"
      ]
      for (const value of [...values, ...tricky]) assert.strictEqual(Sets.digestOf([value]).sum, Digest.hash(value))
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it("values are selected by their hashes, oldest first", () => {
    const set = storeOf(5, "x", { a: [1] }, 7)
    assert.deepStrictEqual(set.select([{ a: [1] }, 99, 5].map(Digest.hash)).map(unpack), [5, { a: [1] }])
    assert.deepStrictEqual(set.select([]), [])
  })

  it("mutating a value that was read changes nothing in the set", () => {
    const set = storeOf({ hosts: ["h2", "h1"] })
    Object.assign(set.slice()[0] ?? {}, { seen: true })
    assert.deepStrictEqual(set.slice(), [{ hosts: ["h2", "h1"] }])
  })

  it("a merge leaves out the values that would take a set beyond its limit, and still recognises known ones", () => {
    const set = storeOf("a", "b")
    const { dropped, fresh, known, replica } = set.merge(["x".repeat(1000), "a", "c"], set.heapBytes + 500)
    assert.deepStrictEqual([dropped.length, known.length, fresh.length], [1, 1, 1])
    assert.deepStrictEqual(replica.slice(), ["a", "b", "c"])
  })

  it("a set computes no IBLT until it is asked for one, and then adds each value once", () => {
    const imul = vi.spyOn(Math, "imul")
    const multiplications = (work: () => unknown): number => {
      imul.mockClear()
      work()
      return imul.mock.calls.length
    }
    const set = Sets.setOf(Array.from({ length: 5000 }, (_, value) => value))
    const hashing = multiplications(() => Digest.hash(-1))
    const first = multiplications(() => set.iblt(Iblt.smallCellCount))
    let next = set
    const merging = multiplications(() => (next = Sets.addTo(set, [-1])))
    const second = multiplications(() => next.iblt(Iblt.largeCellCount))
    imul.mockRestore()
    assert.strictEqual(merging, hashing)
    assert.isAbove(second, 0)
    assert.strictEqual(first, 5000 * second)
  })

  it.each([100, 4095, 4096, 6000])(
    "the IBLT of a set of %d values is that of its hashes, whether cached or computed on demand",
    (count) => {
      const values = numbered(count)
      for (const cellCount of [...Iblt.cellCounts, 117]) {
        assert.deepStrictEqual(Sets.setOf(values).iblt(cellCount), Iblt.make(values.map(Digest.hash), cellCount))
      }
    }
  )
})
