/**
 * The rules of a table and its parts, one by one: what it counts, what it takes at its limit, and what readers get.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Digest from "../../../../src/node/gossip/data/Digest.ts"
import { ChangeLog } from "../../../../src/service/map/data/ChangeLog.ts"
import * as Copies from "../../../../src/service/map/data/Copies.ts"
import * as Deltas from "../../../../src/service/map/data/Deltas.ts"
import { emptyTable, Table } from "../../../../src/service/map/data/Table.ts"
import * as Version from "../../../../src/service/map/data/Version.ts"
import * as Views from "../../../../src/service/map/data/Views.ts"
import { allDeltas } from "./Deltas.ts"

type Delta = Deltas.Delta

const put = (seq: number, key: string, more: Delta = {}): Delta => ({ put: ["w", seq, seq, key], value: seq, ...more })
const gone = (from: number, to = from + 1): Delta => ({ gone: [["w", from, to]] })
const range = (from: number, to = from + 1): Delta => ({ range: ["w", from, to] })
const merge = (table: Table, ...deltas: ReadonlyArray<Delta>) => table.merge(deltas, Infinity).replica
const tableOf = (...deltas: ReadonlyArray<Delta>) => merge(emptyTable, ...deltas)
const shown = (table: Table, key = "k") => Views.lookup(table, key).map(({ value }) => value)
const versionOf = (delta: Delta, owner?: string) => ({ ...(Deltas.decodeVersion(delta, 0) ?? assert.fail()), owner })
const changesOf = (before: Table | undefined, after: Views.Snapshot, prefix = "") =>
  [...Views.changesBetween(before, after, prefix)].map((change) => change && `${change.type} ${change.key}`)

describe("what a table counts", () => {
  it("the sizes of a table in the heap and in the journal grow with each key, value and range", () => {
    const long = "x".repeat(1000)
    const small = tableOf(put(0, "k"))
    for (const size of ["heapBytes", "textBytes"] as const) {
      const growthOf = (...deltas: ReadonlyArray<Delta>) => tableOf(...deltas)[size] - small[size]
      assert.closeTo(growthOf(put(0, `k${long}`)), 1000, 10)
      assert.closeTo(growthOf(put(0, "k", { value: long })), 1000, 10)
      assert.strictEqual(growthOf(put(0, "k"), range(5)), tableOf(range(5))[size])
      assert.isAbove(tableOf(range(5))[size], 0)
      assert.isAbove(small[size], tableOf(range(5))[size])
    }
  })

  it("a removed version adds to releasedBytes, and its mask (tombstone) takes memory until it is lifted", () => {
    const table = tableOf(put(0, "k"), gone(0))
    const lifted = table.liftMasks(["k"])
    assert.strictEqual(table.keys.counts.releasedBytes, tableOf(put(0, "k")).heapBytes)
    assert.isAbove(table.heapBytes, lifted.heapBytes)
    assert.deepStrictEqual([lifted.heapBytes, lifted.keys.slots.size], [tableOf(gone(0)).heapBytes, 0])
  })

  it("a key with concurrent versions counts as one conflict, until one is left", () => {
    const deltas = [put(0, "k"), put(1, "k"), put(2, "k"), gone(0), gone(1)]
    assert.deepStrictEqual(
      deltas.map((_, index) => tableOf(...deltas.slice(0, index + 1)).keys.counts.conflicts),
      [0, 1, 1, 1, 0]
    )
  })

  it("a live version counts once in the digest, and a removed one twice", () => {
    assert.strictEqual(tableOf(put(0, "k"), gone(5, 8)).digest.count, 1 + 2 * 3)
  })

  it("announced versions take memory, but are neither stored nor compared", () => {
    const table = emptyTable.replaceAnnounced([], [versionOf(put(0, "k"), "n2")])
    assert.deepStrictEqual(
      [table.heapBytes, table.textBytes, table.digest, allDeltas(table)],
      [259, 0, emptyTable.digest, []]
    )
    assert.deepInclude(Views.lookup(table, "k")[0], { value: 0, node: "n2" })
  })

  it("merge returns new deltas with their share of the digest, and counts deltas that add nothing as known", () => {
    const table = tableOf(put(0, "k"))
    const { fresh, known, replica } = table.merge(
      [put(0, "k"), gone(3, 5), range(7), "no delta", gone(3), gone(9, 9)],
      Infinity
    )
    assert.deepStrictEqual(
      [fresh.map(({ packed }) => packed), known.length],
      [[gone(3, 5), range(7)].map((one) => JSON.stringify(one)), 3]
    )
    assert.deepStrictEqual(
      fresh.map(({ hash }) => hash),
      fresh.map(({ sum }) => sum)
    )
    assert.deepStrictEqual(Digest.unionAll(fresh), Digest.without(replica.digest, table.digest))
    assert.strictEqual(table.merge([put(0, "k")], Infinity).replica, table)
  })
})

describe("a table at its limit", () => {
  const table = tableOf(put(5, "k"), put(6, "two"), put(7, "two"), gone(20))

  it.each<[string, Delta, number]>([
    ["a new key", put(9, "n"), 259],
    ["a known version", put(5, "k"), 0],
    ["an overwrite", put(9, "k", gone(5)), 0],
    ["an overwrite of what it does not have", put(9, "k", gone(4)), 259],
    ["an overwrite of what is removed", put(9, "k", gone(20)), 259],
    ["a pulled version that is newer than the only one", put(9, "k"), 0],
    ["a pulled version that is as old", { put: ["x", 0, 5, "k"], value: 0 }, 259],
    ["a pulled version of a key with conflicts", put(9, "two"), 261],
    [
      "a removal of a version",
      {
        gone: [
          ["w", 5, 6],
          ["w", 30, 31]
        ]
      },
      0
    ],
    [
      "a removal of unknown versions",
      {
        gone: [
          ["w", 20, 21],
          ["w", 30, 31],
          ["x", 5, 6]
        ]
      },
      240
    ],
    ["a pulled range of unknown versions", range(0, 5), 120]
  ])("merging %s needs only as much free memory as the table grows by", (_, delta, neededBytes) => {
    const isTaken = (roomBytes: number) => table.merge([delta], table.heapBytes + roomBytes).dropped.length === 0
    assert.deepStrictEqual([isTaken(neededBytes), isTaken(neededBytes - 1)], [true, neededBytes === 0])
  })

  it("a table at its memory limit drops a pulled version even if the key has an announced version", () => {
    const announced = emptyTable.replaceAnnounced([], [versionOf(put(0, "k"), "n2")])
    assert.lengthOf(announced.merge([put(9, "k")], announced.heapBytes).dropped, 1)
  })
})

describe("what a key shows", () => {
  it("the highest stamp is shown, and among equal ones the highest dot", () => {
    const table = tableOf(
      { put: ["b", 0, 5, "k"], value: "b0" },
      { put: ["a", 9, 5, "k"], value: "a9" },
      { put: ["b", 1, 5, "k"], value: "b1" },
      { put: ["z", 0, 4, "k"], value: "z0" }
    )
    assert.deepStrictEqual(shown(table), ["b1", "b0", "a9", "z0"])
  })

  it("a mask hides what is older than the latest removed version, but no announced one", () => {
    const table = tableOf(put(0, "k"), put(1, "k"), put(2, "k"), put(3, "k"), gone(3), gone(1))
    assert.deepStrictEqual([shown(table), shown(table.replaceAnnounced([], [versionOf(put(1, "k"), "n2")]))], [[], [1]])
    assert.deepStrictEqual(shown(table.replaceAnnounced([], [versionOf(put(9, "k"), "n2")])), [9])
    assert.deepStrictEqual(
      [shown(merge(table, put(4, "k"))), merge(table, put(4, "k")).keys.masks.size],
      [[4, 2, 0], 0]
    )
  })

  it("a mask follows the latest removed version, in whatever order they are removed, and hides no later one", () => {
    const table = tableOf(put(0, "k"), put(1, "k"), put(2, "k"), put(4, "k"), gone(4), gone(0))
    const rising = tableOf(put(0, "k"), put(1, "k"), gone(1), put(2, "k"), put(3, "k"), gone(3))
    assert.deepStrictEqual([shown(table), shown(rising)], [[], []])
    assert.deepStrictEqual(shown(tableOf(put(0, "k"), put(1, "k"), put(2, "k"), gone(1))), [2, 0])
  })

  it("the withdrawal of an announced version hides no stored one", () => {
    const announced = versionOf(put(9, "k"), "n2")
    const table = tableOf(put(0, "k")).replaceAnnounced([], [announced])
    assert.deepStrictEqual(shown(table.replaceAnnounced([announced], [])), [0])
  })

  it("keys expire in the order of their deadlines, and each is hidden once", () => {
    const table = tableOf(put(0, "late", { ttl: 20 }), put(1, "early", { ttl: 10 }))
    const hidden = table.at(10).hideExpired()
    assert.deepStrictEqual(changesOf(table, hidden), ["expire early"])
    assert.deepStrictEqual([table.keys.nextDeadlineMs, merge(hidden, put(2, "k")).keys.nextDeadlineMs], [10, 20])
  })

  it("a range with more versions than a step may remove is finished by later steps", () => {
    let table = tableOf(...Array.from({ length: 6 }, (_, seq) => put(seq, `k${seq}`)), range(0, 6))
    const counts: Array<number> = []
    while (table.hasPendingRemovals) counts.push((table = table.applyPendingRemovals(3)).keys.counts.shown)
    assert.deepStrictEqual(counts, [4, 3, 2, 1, 0])
  })

  it("watchers get an expire event, not a removal, whether the TTL ran out at this node or at another", () => {
    const table = tableOf(put(0, "a", { ttl: 10 }), put(1, "b", { ttl: 10 }), put(2, "c", { ttl: 11 }), put(3, "d"))
    const later = merge(table.at(10).hideExpired(), { expired: [["w", 2, 3]] }, gone(3), gone(0))
    assert.deepStrictEqual(changesOf(table, later), ["expire a", "expire b", "expire c", "remove d"])
    assert.deepStrictEqual([later.keys.counts.expiries, later.keys.nextDeadlineMs], [3, Infinity])
  })

  it("an overwrite is one change for watchers, and a version that loses a conflict causes no change", () => {
    const table = tableOf(put(1, "k"))
    assert.deepStrictEqual(changesOf(table, merge(table, put(2, "k", gone(1)), put(0, "k"), put(3, "other")), "k"), [
      "put k",
      undefined
    ])
  })

  it("a pending removal takes with it the other pending versions of its key, and only those", () => {
    const announced = versionOf(put(4, "k"), "n2")
    const table = tableOf(
      put(0, "k"),
      put(2, "k"),
      put(4, "k"),
      put(5, "k"),
      { put: ["x", 4, 9, "k"], value: "x" },
      range(0),
      range(4)
    )
    const after = table.replaceAnnounced([], [{ ...announced, at: 0 }]).applyPendingRemovals(1)
    assert.deepStrictEqual([shown(after), after.hasPendingRemovals], [["x", 5, 2, 4], true])
  })

  it("a watcher that has fallen behind the log is told which keys were put, removed or have expired", () => {
    const before = tableOf(put(0, "a"), put(1, "b", { ttl: 5 }), put(2, "c"), put(3, "e"), put(4, "z"))
    const { keys, uptimeMs } = merge(
      before.at(5),
      put(5, "d"),
      { expired: [["w", 1, 3]] },
      gone(4),
      put(6, "e", gone(3))
    ).liftMasks(["z"])
    const after = { keys: { ...keys, changes: new ChangeLog() }, uptimeMs }
    assert.deepStrictEqual(changesOf(before, after), [undefined, "expire b", "remove c", "put d", "put e", "remove z"])
    assert.deepStrictEqual(changesOf(undefined, after), ["put a", "put d", "put e"])
  })

  it("a scan begins after a key, or at its prefix if that is later", () => {
    const table = tableOf(put(0, "a"), put(1, "b"), put(2, "b/1"), put(3, "c"))
    const scans = [undefined, "", "b", "b/1"].map((after) => [...Views.scan(table, "b", after)].map(([key]) => key))
    assert.deepStrictEqual(scans, [["b", "b/1"], ["b", "b/1"], ["b/1"], []])
  })
})

describe("deltas and versions", () => {
  it("a version is sent with its remaining TTL, and a snapshot uses the present uptime of its replica", () => {
    const table = tableOf(put(0, "k", { ttl: 100 }))
    const ttls = [30, 200].map((uptimeMs) => allDeltas(table.at(uptimeMs))[0]?.ttl)
    assert.deepStrictEqual([ttls, Views.ttlMsOf(versionOf(put(0, "k", { ttl: 100 })), 200)], [[70, 0], 1])
    assert.strictEqual(Views.ttlMsOf(versionOf(put(0, "k", { ttl: 101 })), 30), 70)
    assert.propertyVal(table.at(30).removals.rewindTo(table), "uptimeMs", 30)
  })

  it.each<[string, (size: number) => Delta, number]>([
    ["a writer's id", (size) => ({ range: ["w".repeat(size), 0, 1] }), 32],
    ["a sequence number", (seq) => put(seq, "k"), 2 ** 44],
    ["a time to live", (ttl) => put(0, "k", { ttl }), 3660 * 86_400_000 + 1]
  ])("in a delta, %s is valid from zero up to its limit, and invalid above it", (_, deltaOf, maximum) => {
    assert.deepStrictEqual([0, maximum, maximum + 1].map(deltaOf).map(Deltas.isDelta), [true, true, false])
  })

  it("a replay applies pulled ranges at once, skips what is no delta, and counts down from each record's uptime", () => {
    const builder = emptyTable.toBuilder()
    builder.add([put(0, "a"), put(1, "k", { ttl: 100 }), null], 50)
    builder.add([range(0), put(2, "k", { ttl: 100 })], 20)
    const table = new Table(builder.build(), builder.uptimeMs)
    assert.deepStrictEqual([table.size, Views.lookup(table, "k").map(({ ttl_ms }) => ttl_ms)], [1, [99, 99]])
  })

  it("the text of a version stays the same in every release, and belongs to its key", () => {
    const dot = { writer: "0123456789abcd", seq: 7 }
    const text = Version.format({ ...dot, key: "k", owner: undefined })
    assert.strictEqual(text, "0123456789abcd-7-s1mz")
    assert.deepStrictEqual(
      [Version.parse(text, "k"), Version.parse(`~${text}`, "k"), Version.parse(text, "j")],
      [[dot], [], undefined]
    )
  })

  it("a writer's id has 64 random bits in 14 characters", () => {
    const idOf = (fraction: number) => Version.drawWriter({ nextDoubleUnsafe: () => fraction, nextIntUnsafe: () => 0 })
    assert.deepStrictEqual([idOf(0), idOf(0.5)], ["0".repeat(14), `0${(2 ** 31).toString(36)}`.repeat(2)])
  })

  it("dots that touch or repeat share a range, if they have one writer", () => {
    const dots = [3, 0, 1, 1].map((seq) => ({ writer: "a", seq }))
    assert.deepStrictEqual(Version.coalesce([...dots, { writer: "b", seq: 4 }]).map(Deltas.encodeRange), [
      ["a", 0, 2],
      ["a", 3, 4],
      ["b", 4, 5]
    ])
  })

  it.each([10, 20_000])("each reader gets its own copy of a value with a text of %i characters", (length) => {
    const value = { list: [{ text: "x".repeat(length) }, null, 1] }
    const version = versionOf(put(0, "k", { value }))
    const first = Copies.valueOf(version)
    const second = Copies.valueOf(version)
    assert.deepStrictEqual([first, second], [value, value])
    assert.notStrictEqual(Object(first).list[0], Object(second).list[0])
  })
})

describe("the log of changes", () => {
  const logOf = (count: number, key = "k", from?: ChangeLog) => {
    const log = new ChangeLog(from)
    for (let index = 0; index < count; index++) log.append({ type: "remove", key })
    return log
  }

  it.each([
    { count: 8192, key: "k" },
    { count: 4, key: "k".repeat(1024 * 1024) }
  ])(
    "a change log that is full with $count changes drops its oldest quarter when another change is added",
    ({ count, key }) => {
      const full = logOf(count, key)
      const next = logOf(1, key, full)
      const first = count / 4 + 1
      assert.deepStrictEqual(
        [full.since(0)?.length, next.since(first - 1), next.since(first)?.length],
        [count, undefined, count + 1 - first]
      )
    }
  )

  it("forks of a log do not see each other's changes", () => {
    const base = logOf(1, "base")
    const keysOf = (log: ChangeLog) => log.since(0)?.map(({ key }) => key)
    assert.deepStrictEqual([logOf(1, "a", base), logOf(1, "b", base), base].map(keysOf), [
      ["base", "a"],
      ["base", "b"],
      ["base"]
    ])
    assert.deepStrictEqual([base.since(1), base.since(2)], [[], undefined])
  })
})
