/**
 * Two nodes find the difference of their sets, with summaries that are no larger than the difference requires.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Reconciliation from "../../../../src/node/gossip/data/Reconciliation.ts"
import { unpack } from "../../../../src/node/gossip/data/Packed.ts"
import * as Iblt from "../../../../src/node/gossip/data/Iblt.ts"
import { GSet } from "../../../../src/node/gossip/data/GSet.ts"
import { print } from "../../../../src/node/protocol/JsonText.ts"
import type { Value } from "../../../../src/node/protocol/Value.ts"
import { seeded } from "../Seeded.ts"
import * as Sets from "../Sets.ts"

const storeOf = (values: ReadonlyArray<Value>): GSet => Sets.setOf(values)

const integers = (from: number, to: number): ReadonlyArray<number> => Arr.range(from, to - 1)

/** One side of a reconciliation: its values, and its message size limit. */
interface Side {
  readonly values: ReadonlyArray<Value>
  readonly messageBytes: number
}

/** A short description of a summary. */
const kindOf = (summary: Reconciliation.Summary): string => {
  const what = summary.kind === "sketch" ? `${Iblt.cellCount(summary.cells)} cells` : `${summary.hashes.length} hashes`
  return summary.parts === 1 ? what : `${what} of a part`
}

const sorted = (values: ReadonlyArray<Value>) => values.toSorted()

/**
 * Lets two sides exchange summaries until they are done. Returns the summaries, and the values that each side receives.
 */
const exchange = (first: Side, second: Side, about: number) => {
  const summaries: Array<Reconciliation.Summary> = []
  const received: readonly [Array<Value>, Array<Value>] = [[], []]
  const sides = [Sets.sideOf(first.values), Sets.sideOf(second.values)] as const
  const pending: Array<readonly [to: 0 | 1, summary: Reconciliation.Summary]> = [
    [1, Reconciliation.begin(sides[0], about, first.messageBytes)]
  ]
  for (let next = pending.shift(); next !== undefined; next = pending.shift()) {
    const [to, summary] = next
    summaries.push(summary)
    assert.isAtMost(summaries.length, 1200, "the exchange terminates")
    const from = to === 1 ? 0 : 1
    const found = Reconciliation.difference(sides[to], summary)
    if (found === undefined) {
      const finer = Reconciliation.refine(sides[to], summary, (to === 1 ? second : first).messageBytes)
      pending.push(...finer.map((answer) => [from, answer] as const))
    } else {
      received[from].push(...sides[to].replica.select(found.ours).map(unpack))
      received[to].push(...sides[from].replica.select(found.theirs).map(unpack))
    }
  }
  return {
    kinds: summaries.map(kindOf),
    summaries,
    bytes: summaries.map((summary) => Buffer.byteLength(print(summary))),
    received
  }
}

const large = 1_000_000

/** Lets two sides reconcile their sets, and asserts that each is given exactly the values that it lacks, each once. */
const reconcile = (
  ours: ReadonlyArray<Value>,
  theirs: ReadonlyArray<Value>,
  { about = 0, ourBytes = large, theirBytes = large } = {}
) => {
  const result = exchange({ values: ours, messageBytes: ourBytes }, { values: theirs, messageBytes: theirBytes }, about)
  const known = Sets.setOf(ours)
  const knownThere = Sets.setOf(theirs)
  assert.deepStrictEqual(sorted(result.received[0]), sorted(theirs.filter((value) => !known.has(value))))
  assert.deepStrictEqual(sorted(result.received[1]), sorted(ours.filter((value) => !knownThere.has(value))))
  return result
}

describe("Reconciliation", () => {
  it("a small IBLT decodes a difference of a few values on either side", () => {
    const { bytes, kinds } = reconcile(integers(0, 10_005), [...integers(5, 10_000), ...integers(20_000, 20_005)])
    assert.deepStrictEqual(kinds, ["60 cells"])
    assert.isBelow(bytes[0] ?? 0, 3000)
  })

  it.each([
    [integers(0, 10_000), integers(0, 10_005)],
    [integers(0, 10_005), integers(0, 10_000)]
  ])("a small IBLT decodes a difference of a few values that only one side lacks", (ours, theirs) => {
    assert.deepStrictEqual(reconcile(ours, theirs).kinds, ["60 cells"])
  })

  it("a difference too large for a small IBLT is decoded from a large one in the answer", () => {
    const { bytes, kinds } = reconcile(integers(0, 10_500), integers(500, 11_000))
    assert.deepStrictEqual(kinds, ["60 cells", "1920 cells"])
    assert.isBelow(bytes[1] ?? 0, 85_000)
  })

  it("a node that expects a large difference begins with a large IBLT", () => {
    assert.deepStrictEqual(reconcile(integers(0, 10_000), integers(500, 10_500), { about: 31 }).kinds, ["1920 cells"])
    assert.deepStrictEqual(reconcile(integers(0, 10_000), integers(2, 10_002), { about: 30 }).kinds, ["60 cells"])
  })

  it("a difference too large for a large IBLT is found from a list of all hashes, in one message if it fits", () => {
    const { bytes, kinds } = reconcile(integers(0, 30_000), integers(3000, 33_000))
    assert.deepStrictEqual(kinds, ["60 cells", "1920 cells", "30000 hashes"])
    for (const size of bytes) assert.isBelow(size, large)
  })

  it("a list of all hashes that does not fit one message is split into as few parts as needed", () => {
    const bounds = { ourBytes: 90_000, theirBytes: 90_000 }
    const { bytes, kinds } = reconcile(integers(0, 30_000), integers(3000, 33_000), bounds)
    assert.deepStrictEqual(kinds.slice(0, 2), ["60 cells", "1920 cells"])
    for (const kind of kinds.slice(2)) assert.match(kind, /^\d+ hashes of a part$/)
    for (const size of bytes) assert.isBelow(size, 90_000)
    const listed = bytes.slice(2).reduce((sum, size) => sum + size, 0)
    assert.isAtMost(kinds.length - 2, Math.ceil(listed / 90_000) + 3)
  })

  it.each([
    { differing: 10, most: 1, mostBytes: 3000 },
    { differing: 1000, most: 2, mostBytes: 90_000 },
    { differing: 10_000, most: 5, mostBytes: 2_200_000 }
  ])(
    "sets of 100,000 that differ in $differing are reconciled by at most $most summaries of $mostBytes bytes in total",
    ({ differing, most, mostBytes }) => {
      const half = differing / 2
      for (const [ours, theirs] of [
        [integers(0, 100_000), integers(half, 100_000 + half)],
        [integers(0, 100_000), integers(0, 100_000 - differing)],
        [integers(0, 100_000 - differing), integers(0, 100_000)]
      ] as const) {
        const { bytes } = reconcile(ours, theirs)
        assert.isAtMost(bytes.length, most)
        assert.isAtMost(
          bytes.reduce((sum, size) => sum + size, 0),
          mostBytes
        )
      }
    }
  )

  it("parts with many hashes are summarized by IBLTs", () => {
    const { kinds } = reconcile(integers(0, 9000), integers(200, 9200), { ourBytes: 5000, theirBytes: 5000 })
    assert.deepStrictEqual(kinds.slice(0, 2), ["60 cells", "117 cells"])
    assert.lengthOf(kinds, 34)
    for (const kind of kinds.slice(2)) assert.strictEqual(kind, "117 cells of a part")
  })

  it("parts that differ too much for an IBLT are listed, in as many messages as needed", () => {
    const { kinds } = reconcile(integers(0, 5200), integers(5200, 10_400), { ourBytes: 2600, theirBytes: 2600 })
    assert.deepStrictEqual(
      kinds.slice(1, 33),
      Array.from({ length: 32 }, () => "60 cells of a part")
    )
    assert.lengthOf(kinds, 1 + 32 + 2 * 32)
    for (const kind of kinds.slice(33)) assert.match(kind, /^\d+ hashes of a part$/)
  })

  it.each([
    { what: "too small to split", part: 0, parts: 2 ** 50 },
    { what: "that does not exist", part: Number.MAX_SAFE_INTEGER, parts: 1 }
  ])("an IBLT of a part $what is not answered", ({ part, parts }) => {
    const cells = Array.from({ length: 3 * 1920 }, (_, index) => index)
    const side = Sets.sideOf(integers(0, 10))
    const summary = { kind: "sketch", part, parts, cells } as const
    assert.isUndefined(Reconciliation.difference(side, summary))
    assert.deepStrictEqual(Reconciliation.refine(side, summary, large), [])
  })

  it("a node that knows little lists its hashes, however much the other knows", () => {
    const { kinds } = reconcile(integers(0, 100), integers(50, 50_000))
    assert.deepStrictEqual(kinds, ["100 hashes"])
  })

  it("an empty node sends a summary of a few bytes, and gets everything", () => {
    const { bytes, kinds } = reconcile([], integers(0, 50_000), { about: 50_000 })
    assert.deepStrictEqual(kinds, ["0 hashes"])
    assert.isBelow(bytes[0] ?? 0, 100)
  })

  it("an empty node answers a large IBLT with an empty list of hashes, and gets everything", () => {
    const { bytes, kinds } = reconcile(integers(0, 50_000), [], { about: 50_000 })
    assert.deepStrictEqual(kinds, ["1920 cells", "0 hashes"])
    for (const size of bytes.slice(1)) assert.isBelow(size, 100)
  })

  it("a summary of an equal set needs no answer", () => {
    assert.deepStrictEqual(reconcile([], []).kinds, ["0 hashes"])
    assert.deepStrictEqual(reconcile(integers(0, 9000), integers(0, 9000)).kinds, ["60 cells"])
  })

  it.each([2600, 2700, 5000, 10_000, 42_000, 80_000, 90_000])(
    "summaries keep within messages of %d bytes, whatever the difference",
    (messageBytes) => {
      const { bytes } = reconcile(integers(0, 3000), integers(1500, 4500), {
        ourBytes: messageBytes,
        theirBytes: messageBytes
      })
      for (const size of bytes) assert.isAtMost(size + 100, messageBytes)
    }
  )

  it("an IBLT of many values, whose cells hold large numbers, still fits its message", () => {
    for (const messageBytes of [2600, 90_000]) {
      const summary = Reconciliation.begin(Sets.sideOf(integers(0, 200_000)), 200_000, messageBytes)
      assert.strictEqual(summary.kind, "sketch")
      assert.isAtMost(Buffer.byteLength(print(summary)) + 100, messageBytes)
    }
  })

  /** Random values, each known to one side or both, at random. */
  const drawSides = (random: Random.Random, count: number) => {
    const values = Array.from({ length: count }, (_, index): Value => {
      const kind = Math.floor(random.nextDoubleUnsafe() * 4)
      return [index, `é${index}`, [index, null], { index }][kind] ?? index
    })
    const odds = random.nextDoubleUnsafe()
    const sides = values.map((value) => ({
      value,
      whose: random.nextDoubleUnsafe() < odds ? 3 : 1 + (random.nextIntUnsafe() & 1)
    }))
    const knownTo = (side: number) => sides.flatMap(({ value, whose }) => ((whose & side) === 0 ? [] : [value]))
    return [knownTo(1), knownTo(2)] as const
  }

  const Bytes = Schema.Int.check(Schema.isBetween({ minimum: 1000, maximum: 100_000 }))

  it.effect.prop(
    "any two sets of any values end up the same, whatever bounds either side has",
    {
      count: Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 1500 })),
      ourBytes: Bytes,
      theirBytes: Bytes,
      seed: Schema.Int
    },
    Effect.fnUntraced(function* ({ count, ourBytes, seed, theirBytes }) {
      const [ours, theirs] = drawSides(yield* seeded(seed), count)
      const both = [storeOf(ours), storeOf(theirs)] as const
      const { received } = exchange(
        { values: ours, messageBytes: ourBytes },
        { values: theirs, messageBytes: theirBytes },
        0
      )
      const ends = both.map((store, side) => {
        const given = received[side] ?? []
        const end = Sets.addTo(store, given)
        assert.strictEqual(end.size, store.size + given.length, `seed ${seed}: all of ${print(given)} is new`)
        return end.digest
      })
      assert.deepStrictEqual(ends[0], ends[1], `seed ${seed}`)
    }),
    { arbitrary: { runs: 50, seed: 1 } }
  )
})
