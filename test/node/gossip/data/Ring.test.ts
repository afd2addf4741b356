/** The ring yields distinct peers, never the excluded one, and all equally often, in every lap and in the long run. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import type * as Random from "effect/Random"
import * as Schema from "effect/Schema"
import * as Ring from "../../../../src/node/gossip/data/Ring.ts"
import * as Sample from "../../../../src/node/gossip/data/Sample.ts"
import { names } from "../../runtime/Cluster.ts"
import { chiSquare, quantile, seeded } from "../Seeded.ts"

const Count = Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: 30 }))
const Take = Schema.Struct({ count: Count, except: Schema.Int.check(Schema.isBetween({ minimum: -1, maximum: 40 })) })

/** What successive calls take, and the ring after them. */
const takeAll = (
  start: Ring.Ring,
  random: Random.Random,
  takes: Iterable<readonly [count: number, except: string | undefined]>
) => {
  let ring = start
  const all: Array<ReadonlyArray<string>> = []
  for (const [count, except] of takes) {
    const [peers, next] = Ring.take(ring, count, except, random)
    all.push(peers)
    ring = next
  }
  return { all, ring }
}

const repeat = <A>(times: number, value: A): ReadonlyArray<A> => Array.from({ length: times }, () => value)

/** How often the least and the most frequent peer were taken. */
const spread = (peers: ReadonlyArray<string>, taken: ReadonlyArray<string>) => {
  const counts = peers.map((peer) => taken.filter((one) => one === peer).length)
  return { least: Math.min(...counts), most: Math.max(...counts) }
}

/** A stub that repeats these draws. It fails the test instead of letting an endless loop hang it. */
const cycling = (draws: ReadonlyArray<number>): Random.Random => {
  let drawn = 0
  return {
    nextIntUnsafe: () => 0,
    nextDoubleUnsafe: () => (drawn < 1e6 ? draws[drawn++ % draws.length] : undefined) ?? assert.fail("endless draws")
  }
}

const Draw = Schema.Union([
  Schema.Literals([0, 0.999, 1]),
  Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 }))
])

const AnyCount = Schema.Union([
  Schema.Finite.check(Schema.isBetween({ minimum: -2, maximum: 8 })),
  Schema.Literals([Math.log(3), 99, 99.5, 100, 1000.5, "Infinity", "-Infinity", "NaN"])
])

describe("Ring", () => {
  it.prop(
    "for any count and any draws from 0 to 1, the peers of a ring or a sample are distinct, and are neither the node itself nor the sender",
    {
      size: Schema.Literals([1, 2, 3, 4, 7, 1002]),
      self: Count,
      draws: Schema.NonEmptyArray(Draw),
      takes: Schema.NonEmptyArray(Schema.Struct({ count: AnyCount, sender: Count }))
    },
    ({ draws, self, size, takes }) => {
      const nodes = names(size)
      const random = cycling(draws)
      const own = nodes[self % size] ?? ""
      let ring = Ring.make(nodes, own)
      for (const { count, sender } of takes) {
        const except = nodes[sender % (size + 1)]
        const eligible = new Set(nodes.filter((node) => node !== own && node !== except))
        const [peers, next] = Ring.take(ring, Number(count), except, random)
        for (const taken of [peers, Sample.take(nodes, own, Number(count), except, random)]) {
          assert.lengthOf(taken, Number(count) > 0 ? Math.min(Math.ceil(Number(count)), eligible.size) : 0)
          assert.strictEqual(new Set(taken).size, taken.length)
          assert.isTrue([...taken].every((peer) => eligible.has(peer)))
        }
        ring = next
      }
    },
    { arbitrary: { runs: 200, seed: 3 } }
  )

  it.effect.prop(
    "a ring gives as many different peers as asked for, or all there are, and never the excluded one",
    { size: Count, takes: Schema.Array(Take), seed: Schema.Int },
    Effect.fnUntraced(function* ({ seed, size, takes }) {
      const peers = names(size)
      const random = yield* seeded(seed)
      let ring = Ring.make(peers)
      for (const { count, except } of takes) {
        const left = `n${except}`
        const [taken, next] = Ring.take(ring, count, left, random)
        const eligible = peers.filter((peer) => peer !== left)
        assert.lengthOf(taken, Math.min(count, eligible.length))
        assert.strictEqual(new Set(taken).size, taken.length)
        for (const peer of taken) assert.include(eligible, peer)
        assert.isAtMost(next.skipped.length, size)
        assert.strictEqual(new Set(next.skipped).size, next.skipped.length)
        ring = next
      }
    }),
    { arbitrary: { runs: 300, seed: 1 } }
  )

  it.effect.prop(
    "when no peer is excluded, no peer is ever more than two turns ahead of another",
    { size: Count.check(Schema.isGreaterThan(0)), counts: Schema.Array(Count), seed: Schema.Int },
    Effect.fnUntraced(function* ({ counts, seed, size }) {
      const { all } = takeAll(
        Ring.make(names(size)),
        yield* seeded(seed),
        counts.map((count) => [count, undefined] as const)
      )
      const { least, most } = spread(names(size), all.flat())
      assert.isAtMost(most - least, 2)
    }),
    { arbitrary: { runs: 300, seed: 2 } }
  )

  it.effect("a peer that is named twice is on the ring once", () =>
    Effect.gen(function* () {
      const [taken] = Ring.take(Ring.make(["n2", "n3", "n2"]), 10, undefined, yield* seeded(1))
      assert.sameMembers([...taken], ["n2", "n3"])
    })
  )

  it.effect("a ring without an eligible peer gives none and stays as it is", () =>
    Effect.gen(function* () {
      const random = yield* seeded(1)
      for (const peers of [[], ["n2"]]) {
        const ring = Ring.make(peers)
        assert.deepStrictEqual(Ring.take(ring, 3, "n2", random), [[], ring])
      }
    })
  )

  it.effect("taking peers leaves the ring that they were taken from unchanged", () =>
    Effect.gen(function* () {
      const [, ring] = Ring.take(Ring.make(names(8)), 3, "n1", yield* seeded(1))
      const before = structuredClone(ring)
      Ring.take(ring, 20, "n2", yield* seeded(2))
      assert.deepStrictEqual(ring, before)
    })
  )

  it.effect("a ring begins with any peer equally often: χ² of 8,000 rings below its 99.9 % quantile", () =>
    Effect.gen(function* () {
      const peers = names(8)
      const draws: Array<string> = []
      for (let seed = 0; seed < 8000; seed++) {
        draws.push(...Ring.take(Ring.make(peers), 1, undefined, yield* seeded(seed))[0])
      }
      assert.isBelow(chiSquare(peers, draws), quantile[7])
    })
  )

  it.effect(
    "a ring begins with any two peers in any order equally often: χ² of 30 pairs below its 99.9 % quantile",
    () =>
      Effect.gen(function* () {
        const random = yield* seeded("pairs")
        const peers = names(6)
        const pairs = peers.flatMap((a) => peers.filter((b) => b !== a).map((b) => `${a} ${b}`))
        const draws = repeat(9000, Ring.make(peers)).map((ring) => Ring.take(ring, 2, undefined, random)[0].join(" "))
        assert.isBelow(chiSquare(pairs, draws), quantile[29])
      })
  )

  it.effect("a lap goes around the peers in any order equally often: χ² of 24 orders below its 99.9 % quantile", () =>
    Effect.gen(function* () {
      const random = yield* seeded("laps")
      const peers = names(4)
      const permutations = (rest: ReadonlyArray<string>): ReadonlyArray<string> =>
        rest.length === 0
          ? [""]
          : rest.flatMap((one) => permutations(rest.filter((other) => other !== one)).map((order) => `${one} ${order}`))
      const { all } = takeAll(Ring.make(peers), random, repeat(7200, [4, undefined] as const))
      const draws = all.map((lap) => `${lap.join(" ")} `)
      assert.isBelow(chiSquare(permutations(peers), draws), quantile[23])
    })
  )

  for (const count of [1, 2, 5]) {
    it.effect(`a ring chooses every peer equally often in the long run, ${count} at a time`, () =>
      Effect.gen(function* () {
        const peers = names(7)
        const { all } = takeAll(Ring.make(peers), yield* seeded(3), repeat(1000, [count, undefined] as const))
        const { least, most } = spread(peers, all.flat())
        assert.isAtMost(most - least, 2)
      })
    )

    it.effect(
      `a ring chooses every other peer equally often if one is always excluded, ${count} at a time, and its skip list stays short`,
      () =>
        Effect.gen(function* () {
          const peers = names(7)
          const takes = repeat(1000, [count, "n3"] as const)
          const { all, ring } = takeAll(Ring.make(peers), yield* seeded(4), takes)
          const others = peers.filter((peer) => peer !== "n3")
          const { least, most } = spread(others, all.flat())
          assert.notInclude(all.flat(), "n3")
          assert.isAtMost(most - least, 2)
          assert.isAtMost(ring.skipped.length, peers.length)
          // A skipped peer comes first as soon as it is eligible.
          const [next] = Ring.take(ring, 1, undefined, yield* seeded(5))
          assert.deepStrictEqual(next, ring.skipped.slice(0, 1))
        })
    )

    it.effect(
      `a ring chooses every peer equally often if the excluded one changes at random, ${count} at a time: χ² below its 99.9 % quantile`,
      () =>
        Effect.gen(function* () {
          const peers = names(7)
          const random = yield* seeded(6)
          const takes = repeat(7000, count).map(
            (one) => [one, `n${1 + Math.floor(random.nextDoubleUnsafe() * 7)}`] as const
          )
          const { all } = takeAll(Ring.make(peers), yield* seeded(7), takes)
          assert.isBelow(chiSquare(peers, all.flat()), quantile[6])
        })
    )
  }
})

describe("Sample", () => {
  it("a sample has 100 peers although a Random keeps drawing the same 100, one of which is the sender", () => {
    const random = cycling(Array.from({ length: 100 }, (_, index) => (index + 0.5) / 2000))
    assert.strictEqual(new Set(Sample.take(names(2000), "n2000", 100, "n1", random)).size, 100)
  })

  it.effect.each([1, 2, 100, 101, 2999, 5000])(
    "a sample of 3,000 nodes has %s different peers or all others, and never the node itself",
    (count) =>
      Effect.gen(function* () {
        const taken = Sample.take([...names(3000), "n3"], "n2", count, "n1", yield* seeded(count))
        assert.deepStrictEqual([taken.length, new Set(taken).size], repeat(2, Math.min(count, 2998)))
        assert.notIncludeMembers([...taken], ["n1"])
        assert.notIncludeMembers([...taken], ["n2"])
      })
  )

  it.effect(
    "the 6 ordered samples of 2 among 3 eligible indices are equally frequent: χ² below its 99.9 % quantile",
    () =>
      Effect.gen(function* () {
        const random = yield* seeded(9)
        const samples = repeat(6000, 2).map((count) => {
          const indices: Array<number> = []
          Sample.drawIndices(random, 5, count, 3, 1, indices)
          return indices.join("")
        })
        assert.isBelow(chiSquare(["02", "04", "20", "24", "40", "42"], samples), quantile[5])
      })
  )

  it.effect("a sample of 3,000 nodes has all parts equally often: χ² of 9,000 peers below its 99.9 % quantile", () =>
    Effect.gen(function* () {
      const peers = names(3000)
      const random = yield* seeded(8)
      const all = repeat(9000, 1).flatMap((count) => Sample.take(peers, "n0", count, undefined, random))
      const parts = all.map((peer) => `${Math.floor(peers.indexOf(peer) / 375)}`)
      assert.isBelow(chiSquare(["0", "1", "2", "3", "4", "5", "6", "7"], parts), quantile[7])
    })
  )
})
