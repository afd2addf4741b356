/**
 * A table is a CRDT: the deltas that it has decide what it holds, whatever their order, and old tables stay as they were.
 */
import { setFlagsFromString } from "node:v8"
import { runInNewContext } from "node:vm"
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Schema from "effect/Schema"
import * as HashTrie from "../../../../src/node/gossip/data/HashTrie.ts"
import * as Packed from "../../../../src/node/gossip/data/Packed.ts"
import type { Delta } from "../../../../src/service/map/data/Deltas.ts"
import { emptyTable, batchSize, Table } from "../../../../src/service/map/data/Table.ts"
import * as Views from "../../../../src/service/map/data/Views.ts"
import { allDeltas } from "./Deltas.ts"
import { held, replay, shown } from "./Tables.ts"

const below = (limit: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))

const put = (writer: string, seq: number, key: string, more: Delta = {}): Delta => ({
  put: [writer, seq, seq, key],
  value: `${writer}${seq}`,
  ...more
})

const merge = (table: Table, ...deltas: ReadonlyArray<Delta>) => table.merge(deltas, Infinity).replica

/** Stretches of puts and of removals by three writers. A dot is always of the same key. */
const Stretches = Schema.Array(
  Schema.Struct({
    writer: below(3),
    from: below(300),
    count: below(80),
    kind: Schema.Literals(["put", "gone", "range"])
  })
).check(Schema.isMinLength(2))

const deltasOf = ({ count, from, kind, writer }: (typeof Stretches.Type)[number]): ReadonlyArray<Delta> => {
  const range = [`w${writer}`, from, from + count + 1] as const
  if (kind === "put") return Arr.range(from, from + count).map((seq) => put(range[0], seq, `k${seq % 50}`))
  return [kind === "gone" ? { gone: [range] } : { range }]
}

const mergeAll = (stretches: typeof Stretches.Type, from = emptyTable) =>
  stretches.reduce((table, stretch) => merge(table, ...deltasOf(stretch)), from).applyPendingRemovals(Infinity)

describe("the table of the map", () => {
  it.prop(
    "a table holds the versions that were put and are in no removed range",
    { stretches: Stretches },
    ({ stretches }) => {
      const dots = (isPut: boolean) =>
        stretches
          .filter(({ kind }) => (kind === "put") === isPut)
          .flatMap(({ count, from, writer }) => Arr.range(from, from + count).map((seq) => `w${writer}${seq}`))
      const gone = new Set(dots(false))
      assert.deepStrictEqual(
        held(mergeAll(stretches)),
        [...new Set(dots(true))].filter((dot) => !gone.has(dot)).toSorted()
      )
    },
    { arbitrary: { seed: 1 } }
  )

  it.prop(
    "the order and repetition of deltas change neither digest nor ranges",
    { stretches: Stretches },
    ({ stretches }) => {
      const forwards = mergeAll(stretches)
      const backwards = mergeAll([...stretches.toReversed(), ...stretches])
      assert.deepStrictEqual(backwards.digest, forwards.digest)
      assert.deepStrictEqual(allDeltas(backwards), allDeltas(forwards))
      // Masks depend on the order.
      const unmasked = (table: Table) => table.liftMasks([...table.keys.slots.keys()])
      assert.strictEqual(unmasked(backwards).heapBytes, unmasked(forwards).heapBytes)
    },
    { arbitrary: { seed: 1 } }
  )

  it.prop(
    "replaying deltasSince on an earlier table gives the later table, and merging never mutates the earlier table",
    { stretches: Stretches },
    ({ stretches }) => {
      const earlier = mergeAll(stretches.slice(0, stretches.length >> 1))
      const before = allDeltas(earlier)
      const later = stretches.reduce((table, stretch) => merge(table, ...deltasOf(stretch)), earlier)
      assert.deepStrictEqual(allDeltas(earlier), before)
      const replayed = replay(before, later.deltasSince(earlier))
      const applied = later.applyPendingRemovals(Infinity)
      assert.deepStrictEqual([held(replayed), ...allDeltas(replayed)], [held(applied), ...allDeltas(applied)])
    },
    { arbitrary: { seed: 1 } }
  )

  it("a builder changes neither the table that it started from nor one that it has built", () => {
    const first = replay([{ put: ["a", 0, 0, "k0"], value: 1 }])
    const builder = first.toBuilder()
    builder.add([{ put: ["a", 1, 1, "k0"], value: 2, gone: [["a", 0, 1]] }], 0)
    const second = new Table(builder.build(), 0)
    builder.add([{ gone: [["a", 1, 2]] }], 0)
    const third = new Table(builder.build(), 0)
    assert.deepStrictEqual(
      [first, second, third].map((table) => shown(table, "k0")),
      [[1], [2], []]
    )
    assert.deepStrictEqual(
      [first, second, third].map((table) => held(table).length),
      [1, 1, 0]
    )
  })

  it.prop(
    "the deltas that repair selects by their hashes make an equal table",
    { stretches: Stretches },
    ({ stretches }) => {
      const table = mergeAll(stretches)
      const pulled = replay(table.select(table.hashesIn(HashTrie.root)).map(Packed.unpack))
      assert.deepStrictEqual([pulled.digest, held(pulled)], [table.digest, held(table)])
    },
    { arbitrary: { seed: 1 } }
  )

  it("overwriting a key a thousand times leaves one version and one range", () => {
    const overwrite = (seq: number) => put("w", seq, "k", { gone: [["w", seq - 1, seq]] })
    const table = merge(emptyTable, put("w", 0, "k"), ...Arr.range(1, 1000).map(overwrite))
    assert.deepStrictEqual(allDeltas(table), [{ range: ["w", 0, 1000] }, put("w", 1000, "k")])
  })

  it("removing the shown version does not uncover an older one until its mask is lifted", () => {
    const table = merge(emptyTable, put("a", 1, "k"), put("b", 2, "k"))
    assert.deepStrictEqual(shown(table, "k"), ["b2", "a1"])
    const removed = merge(table, { gone: [["b", 2, 3]] })
    assert.deepStrictEqual(shown(removed, "k"), [])
    assert.deepStrictEqual(shown(removed.liftMasks(["k"]), "k"), ["a1"])
  })

  it("an expiry, an overwrite and a removal by repair set no mask", () => {
    const table = merge(emptyTable, put("a", 1, "k"), put("b", 2, "k"))
    const range = ["b", 2, 3] as const
    assert.deepStrictEqual(shown(merge(table, { expired: [range] }), "k"), ["a1"])
    assert.deepStrictEqual(shown(merge(table, put("c", 0, "k", { gone: [range] })), "k"), ["a1", "c0"])
    assert.deepStrictEqual(shown(merge(table, { range }).applyPendingRemovals(), "k"), ["a1"])
  })

  it("a repair that removes two versions of a key shows neither in between", () => {
    const table = merge(emptyTable, put("b", 1, "k"), put("a", 2, "k"))
    const after = merge(table, { range: ["a", 2, 3] }, { range: ["b", 1, 2] }).applyPendingRemovals(1)
    assert.deepStrictEqual([...Views.changesBetween(table, after, "")], [{ type: "remove", key: "k" }])
  })

  it("the journal of 0.3.0 may hold a mask as a version without a value, which shows nothing", () => {
    const restored = replay([{ put: ["b", 2, 2, "k"] }], [{ range: ["b", 2, 3] }])
    assert.deepStrictEqual([shown(restored, "k"), restored.size], [[], 0])
  })

  it("a removed key counts towards the memory limit until its mask is lifted", () => {
    const key = "k".repeat(1000)
    const removed = merge(emptyTable, put("a", 1, key), { gone: [["a", 1, 2]] })
    assert.isAbove(removed.heapBytes, 1000)
    assert.isBelow(removed.liftMasks([key]).heapBytes, 200)
  })

  it("a range that covers many versions is applied in bounded slices", () => {
    const count = 3.5 * batchSize
    const full = merge(emptyTable, ...Arr.makeBy(count, (seq) => put("w", seq, `k${seq}`)))
    const sizes = [count]
    let table = merge(full, { gone: [["w", 0, count]] })
    for (; table.hasPendingRemovals; table = table.applyPendingRemovals()) sizes.push(table.size)
    assert.strictEqual(table.size, 0)
    for (const [before, after] of Arr.zip(sizes, [...sizes.slice(1), 0])) assert.isAtMost(before - after, batchSize)
  })

  it("a table at its limit drops a new key, and takes an overwrite and a removal", () => {
    const table = merge(emptyTable, put("w", 1, "k"))
    const dropped = (delta: Delta) => table.merge([delta], table.heapBytes).dropped.length
    const gone = [["w", 1, 2]] as const
    assert.deepStrictEqual([put("w", 2, "new"), put("w", 2, "k", { gone }), { gone }].map(dropped), [1, 0, 0])
  })

  it("a watcher that is further behind than the log gets the net change of each key", () => {
    const before = merge(emptyTable, put("a", 0, "gone"), put("a", 1, "same"))
    const overwrite = (seq: number) => put("w", seq, "busy", { gone: [["w", seq - 1, seq]] })
    const after = merge(before, { gone: [["a", 0, 1]] }, ...Arr.range(1, 10_000).map(overwrite))
    const changes = [...Views.changesBetween(before, after, "")].filter((change) => change !== undefined)
    assert.containSubset(changes, [
      { type: "put", key: "busy", version: { packed: '"w10000"' } },
      { type: "remove", key: "gone" }
    ])
    assert.lengthOf(changes, 2)
  })

  it("the log holds a few megabytes of values, also if small changes have filled it before", () => {
    const small = merge(emptyTable, ...Arr.makeBy(8000, (seq) => put("a", seq, `k${seq}`)))
    const value = "x".repeat(1_000_000)
    const { changes } = merge(small, ...Arr.makeBy(8, (seq) => put("w", seq, `large${seq}`, { value }))).keys
    assert.isUndefined(changes.since(changes.next - 5))
    assert.lengthOf(changes.since(changes.next - 2) ?? [], 2)
  })

  it("a table keeps no earlier table in memory", async () => {
    setFlagsFromString("--expose-gc")
    let table = emptyTable
    const earlier = Arr.range(0, 999).map((seq) => {
      table = merge(table, put("w", seq, `k${seq}`))
      return new WeakRef(table.dots)
    })
    // A weak reference holds its target until the present job ends.
    await new Promise((resolve) => setImmediate(resolve))
    runInNewContext("gc")()
    // The engine's caches may hold a few.
    assert.isBelow(earlier.filter((dots) => dots.deref() !== undefined).length, 10)
    assert.strictEqual(table.size, 1000)
  })
})
