/** The digest as of a time is the same at all nodes that received the same lists, in any order. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Listed from "../../../../src/node/gossip/data/Listed.ts"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { seeded } from "../Seeded.ts"
import * as Sets from "../Sets.ts"

/** The list of a meeting. */
interface Listed {
  readonly begin: number
  readonly values: ReadonlyArray<number>
}

/** The state of a node that has had the `old` values for long, and then receives these lists in this order. */
const receive = (lists: ReadonlyArray<Listed>, old: ReadonlyArray<number> = []) => {
  const known = new Set(old)
  let listed = Listed.none
  for (const { begin, values } of lists) {
    const fresh = values.filter((value) => !known.has(value))
    for (const value of fresh) known.add(value)
    listed = Listed.add(listed, begin, Sets.itemsOf(fresh), new Set(values.map(Digest.hash)))
  }
  const now = Sets.digestOf([...known])
  return { listed, asOf: (time: number) => Listed.asOf(listed, now, time) }
}

/** The digest of all values whose first meeting began by this time. */
const model = (lists: ReadonlyArray<Listed>, time: number, old: ReadonlyArray<number> = []): Digest.Digest =>
  Sets.digestOf([...new Set([...old, ...lists.filter(({ begin }) => begin <= time).flatMap(({ values }) => values)])])

const shuffled = <A>(elements: ReadonlyArray<A>, next: () => number) =>
  elements
    .map((element) => [next(), element] as const)
    .toSorted(([a], [b]) => a - b)
    .map(([, element]) => element)

const below = (limit: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))
const List = Schema.Struct({ begin: below(12), values: Schema.UniqueArray(below(15)) })

describe("Listed", () => {
  it.effect.prop(
    "the digest as of a time covers the lists of all meetings up to that time, in whatever order they arrive",
    { lists: Schema.Array(List), old: Schema.UniqueArray(below(3)), seed: Schema.Int },
    Effect.fnUntraced(function* ({ lists, old, seed }) {
      const random = yield* seeded(seed)
      const next = () => random.nextDoubleUnsafe()
      const again = lists.filter(() => next() < 0.3)
      const { asOf } = receive(shuffled([...lists, ...again], next), old)
      for (let time = -1; time <= 12; time++) {
        const found = asOf(time)
        if (found !== undefined) assert.deepStrictEqual(found, model(lists, time, old), `as of ${time}, seed ${seed}`)
        // Twelve distinct meetings are all retained, however often their lists arrive.
        else assert.isAbove(lists.length, 16)
      }
      assert.deepStrictEqual(asOf(Infinity), model(lists, Infinity, old))
    }),
    { arbitrary: { runs: 500, seed: 1 } }
  )

  it("a value counts from the earliest meeting that listed it, even if that meeting's list arrives last", () => {
    const first = { begin: 1, values: [7] }
    const second = { begin: 2, values: [7, 8] }
    for (const lists of [
      [first, second],
      [second, first],
      [second, first, second]
    ]) {
      const { asOf } = receive(lists)
      assert.deepStrictEqual(asOf(1), Sets.digestOf([7]))
      assert.deepStrictEqual(asOf(2), Sets.digestOf([7, 8]))
    }
  })

  it("the digest as of a time before the retained meetings is unknown", () => {
    const lists = Array.from({ length: 200 }, (_, index) => ({ begin: 150 * index, values: [index] }))
    const { asOf, listed } = receive(lists)
    assert.isUndefined(asOf(0))
    const known = lists.filter(({ begin }) => asOf(begin) !== undefined)
    assert.deepStrictEqual(known, lists.slice(-known.length))
    for (const { begin } of known) assert.deepStrictEqual(asOf(begin), model(lists, begin))
    assert.isAtMost(listed.meetings.length, 100)
    assert.isAtLeast(known.length, 100)
    assert.deepStrictEqual(asOf(Infinity), model(lists, Infinity))
  })

  it("the values of a meeting that is too old to be retained count as listed earlier", () => {
    const lists = Array.from({ length: 40 }, (_, index) => ({ begin: index, values: [index] }))
    const late = { begin: 3, values: [3, 100] }
    const { asOf } = receive([...lists, late])
    assert.deepStrictEqual(asOf(39), model([...lists, late], 39))
    assert.deepStrictEqual(asOf(30), model([...lists, late], 30))
  })

  it("values that no meeting has listed count as listed at every time", () => {
    const { asOf } = receive([{ begin: 5, values: [1] }], [2, 3])
    assert.deepStrictEqual(asOf(-1_000_000), Sets.digestOf([2, 3]))
    assert.deepStrictEqual(asOf(5), Sets.digestOf([1, 2, 3]))
  })

  it("Listed.add returns the same object if a meeting has listed nothing new", () => {
    const { listed } = receive([{ begin: 5, values: [1] }])
    assert.strictEqual(Listed.add(listed, 6, [], new Set()), listed)
    assert.strictEqual(Listed.add(listed, 6, [], new Set([Digest.hash(1)])), listed)
    assert.strictEqual(Listed.add(Listed.none, 6, [], new Set()), Listed.none)
  })
})
