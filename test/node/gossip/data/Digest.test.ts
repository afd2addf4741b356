/** A digest distinguishes sets of values, and depends on nothing but their contents. */
import { assert, describe, it } from "@effect/vitest"
import * as Schema from "effect/Schema"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { isComposite, key, type Value } from "../../../../src/node/protocol/Value.ts"
import * as Sets from "../Sets.ts"

const limit = 2 ** 52

const digestOf = (values: ReadonlyArray<Value>): Digest.Digest => Sets.setOf(values).digest

/** The same value, its members in the opposite order. */
const reverseKeys = (value: Value): Value => {
  if (!isComposite(value)) return value
  if (Array.isArray(value)) return value.map(reverseKeys)
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, member]) => [name, reverseKeys(member)] as const)
      .toReversed()
  )
}

const assertInRange = (sum: number) => {
  assert.isTrue(Number.isInteger(sum), `${sum} is an integer`)
  assert.isAtLeast(sum, 0)
  assert.isBelow(sum, limit)
}

const Hash = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))

describe("Digest", () => {
  it.each([
    [1, 1.0],
    [0, -0],
    [1e2, 100],
    [
      { a: 1, b: 2 },
      { b: 2, a: 1 }
    ],
    [[{ a: [-0], b: null }], [{ b: null, a: [0] }]]
  ] as const)("the hash of %j is the hash of %j", (a, b) => {
    assert.strictEqual(Digest.hash(a), Digest.hash(b))
  })

  it("values that are not equal as JSON have different hashes, however alike they look", () => {
    const alike: ReadonlyArray<Value> = [
      0,
      1,
      -1,
      "1",
      1.5,
      "1.5",
      [1],
      "[1]",
      [[1]],
      true,
      "true",
      false,
      null,
      "null",
      "",
      " ",
      [],
      {},
      { a: 1 },
      { a: "1" },
      { b: 1 },
      "\u0001",
      "a",
      "á",
      "a\u0301",
      2 ** 31,
      -(2 ** 31),
      2 ** 31 - 1,
      2 ** 32,
      2 ** 32 + 1,
      2 ** 52,
      2 ** 53,
      1e300
    ]
    assert.strictEqual(new Set(alike.map(Digest.hash)).size, alike.length)
  })

  it("the first 200,000 integers have different hashes, spread over the whole range and all remainders", () => {
    const hashes = Array.from({ length: 200_000 }, (_, value) => Digest.hash(value))
    assert.strictEqual(new Set(hashes).size, hashes.length)
    for (const parts of [2, 16, 32, 1024]) {
      const counts = Array.from({ length: parts }, () => 0)
      const ranges = Array.from({ length: parts }, () => 0)
      for (const hash of hashes) {
        counts[hash % parts] = (counts[hash % parts] ?? 0) + 1
        const range = Math.floor((hash / limit) * parts)
        ranges[range] = (ranges[range] ?? 0) + 1
      }
      const mean = hashes.length / parts
      for (const count of [...counts, ...ranges]) assert.isBelow(Math.abs(count - mean), 6 * Math.sqrt(mean))
    }
  })

  it.prop(
    "hashes are in range and do not depend on the order of keys",
    { value: Schema.Json },
    ({ value }) => {
      assertInRange(Digest.hash(value))
      assert.strictEqual(Digest.hash(reverseKeys(value)), Digest.hash(value))
    },
    { arbitrary: { runs: 500, seed: 1 } }
  )

  it.prop(
    "sums stay in range, and what was added can be taken away, in any order",
    { hashes: Schema.Array(Hash) },
    ({ hashes }) => {
      let sum = 0
      for (const hash of [...hashes, limit - 1, limit - 1]) {
        const next = Digest.plus(sum, hash)
        assertInRange(next)
        assert.strictEqual(BigInt(next), (BigInt(sum) + BigInt(hash)) % BigInt(limit))
        assert.strictEqual(Digest.minus(next, hash), sum)
        sum = next
      }
      for (const hash of [limit - 1, limit - 1, ...hashes]) {
        sum = Digest.minus(sum, hash)
        assertInRange(sum)
      }
      assert.strictEqual(sum, 0)
    },
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it.prop(
    "the digest of a store does not depend on the order in which values were learned, and differs with every value",
    { values: Schema.Array(Schema.Json) },
    ({ values }) => {
      const digest = digestOf(values)
      assertInRange(digest.sum)
      assert.isTrue(Digest.equals(digestOf(values.toReversed().map(reverseKeys)), digest))
      const keys = new Set(values.map(key))
      assert.strictEqual(digest.count, keys.size)
      for (const left of keys) {
        assert.isFalse(Digest.equals(digestOf(values.filter((value) => key(value) !== left)), digest))
      }
    },
    { arbitrary: { runs: 100, seed: 1 } }
  )

  it.prop(
    "a list and a set of the same values have one digest, and subtracting both halves leaves the empty digest",
    { values: Schema.Array(Schema.Json), cut: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 10 })) },
    ({ cut, values }) => {
      const different = Sets.setOf(values).slice()
      const whole = Sets.digestOf(different)
      assert.deepStrictEqual(whole, digestOf(values))
      const parts = [different.slice(0, cut), different.slice(cut)].map(Sets.digestOf)
      assert.deepStrictEqual(parts.reduce(Digest.without, whole), Sets.digestOf([]))
      assert.deepStrictEqual(parts.toReversed().reduce(Digest.without, whole), Sets.digestOf([]))
      assert.deepStrictEqual(Digest.without(whole, Sets.digestOf([])), whole)
    },
    { arbitrary: { runs: 200, seed: 1 } }
  )

  it("equal counts or equal sums alone are not equal digests", () => {
    assert.isTrue(Digest.equals({ count: 1, sum: 5 }, { count: 1, sum: 5 }))
    assert.isFalse(Digest.equals({ count: 1, sum: 5 }, { count: 1, sum: 6 }))
    assert.isFalse(Digest.equals({ count: 1, sum: 5 }, { count: 2, sum: 5 }))
  })
})
