/**
 * A replay builds a table in bulk, which must equal the table that merging the same records one by one gives.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Iterable from "effect/Iterable"
import * as Schema from "effect/Schema"
import * as HashTrie from "../../../../src/node/gossip/data/HashTrie.ts"
import type { Delta } from "../../../../src/service/map/data/Deltas.ts"
import { bucketSize } from "../../../../src/service/map/data/SampleSort.ts"
import { emptyTable, Table } from "../../../../src/service/map/data/Table.ts"
import * as Views from "../../../../src/service/map/data/Views.ts"
import { allDeltas } from "./Deltas.ts"
import { replay } from "./Tables.ts"

const below = (limit: number) => Schema.Int.check(Schema.isBetween({ minimum: 0, maximum: limit - 1 }))

/** Each record has a stretch of one writer's dots, and is written some ms after the previous record. */
const Records = Schema.Array(
  Schema.Struct({
    writer: below(3),
    from: below(60),
    count: below(30),
    kind: Schema.Literals(["put", "ttl", "overwrite", "gone", "expired", "range"]),
    gapMs: below(40)
  })
)
type Records = typeof Records.Type

const deltasOf = ({ count, from, kind, writer }: Records[number], keyCount: number): ReadonlyArray<Delta> => {
  const range = [`w${writer}`, from, from + count + 1] as const
  if (kind === "range") return [{ range }]
  if (kind === "gone" || kind === "expired") return [{ [kind]: [range] }]
  return Arr.range(from, from + count).map((seq) => ({
    put: [range[0], seq, seq % 7, `k${(seq * 7919) % keyCount}`],
    value: seq,
    ...(kind === "ttl" && { ttl: (seq * 31) % 100 }),
    ...(kind === "overwrite" && { gone: [[`w${(writer + 1) % 3}`, seq, seq + 1]] })
  }))
}

/** Finishes the background work. A mask is not stored, so no replay has one. */
const settle = (before: Table): Table => {
  let table = before.applyPendingRemovals(Infinity)
  while (table.keys.nextDeadlineMs <= table.uptimeMs) table = table.hideExpired()
  return table.liftMasks([...table.keys.masks.keys()].map(({ key }) => key))
}

/** Without the two counts of past events, which begin again with each process. */
const contentsOf = (table: Table) => ({
  deltas: allDeltas(table),
  digest: table.digest,
  buckets: HashTrie.split(HashTrie.root).map((bucket) => [
    table.digestOf(bucket),
    table.select(table.hashesIn(bucket).toSorted((a, b) => a - b))
  ]),
  slots: [...table.keys.slots.values()],
  keys: [...table.keys.slots.keys()],
  countdowns: [...table.keys.countdowns.keys()],
  counts: { ...table.keys.counts, expiries: 0, releasedBytes: 0 }
})

const assertBuildsAsMerged = (records: Records, keyCount: number): void => {
  const builder = emptyTable.toBuilder()
  let merged = emptyTable
  for (const record of records) {
    const deltas = deltasOf(record, keyCount)
    const uptimeMs = merged.uptimeMs + record.gapMs
    builder.add(deltas, uptimeMs)
    merged = merged.at(uptimeMs).merge(deltas, Infinity).replica.applyPendingRemovals(Infinity)
  }
  const built = new Table(builder.build(), builder.uptimeMs)
  // As text, because a deep comparison of thousands of keys takes seconds.
  const assertEqual = (a: Table, b: Table) =>
    assert.strictEqual(JSON.stringify(contentsOf(settle(a))), JSON.stringify(contentsOf(settle(b))))
  assert.strictEqual(built.size, settle(merged).size)
  assertEqual(built, merged)
  const later = deltasOf({ writer: 2, from: 50, count: 50, kind: "overwrite", gapMs: 0 }, keyCount)
  assertEqual(built.merge(later, Infinity).replica, merged.merge(later, Infinity).replica)
}

describe("the replay of the map's journal", () => {
  it.prop(
    "a table that is built in bulk equals one that merges the same puts, conflicts, removals and expiries one by one",
    { records: Records },
    ({ records }) => assertBuildsAsMerged(records, 40),
    { arbitrary: { seed: 1 } }
  )

  it("a table with more versions than fit into a bucket of the sort equals the merged table too", () => {
    const count = 1.5 * bucketSize
    const stretch = { from: 0, count, kind: "ttl", gapMs: 20 } as const
    const removal = { writer: 0, from: 100, count: 500, kind: "gone", gapMs: 20 } as const
    assertBuildsAsMerged([{ ...stretch, writer: 0 }, { ...stretch, writer: 1 }, removal], count - 1000)
  })

  it("the indexing of many versions pauses at least once for each bucket of the sort", () => {
    const builder = emptyTable.toBuilder()
    builder.add(deltasOf({ writer: 0, from: 0, count: 3 * bucketSize, kind: "put", gapMs: 0 }, Infinity), 0)
    assert.isAtLeast(Iterable.size(builder.index()), 6)
  })

  it("a watcher of the table before the replay gets a put for each replayed key", () => {
    const changes = Views.changesBetween(emptyTable, replay([{ put: ["w", 0, 0, "k"], value: 1 }]), "")
    assert.containSubset([...changes], [{ type: "put", key: "k" }])
  })
})
