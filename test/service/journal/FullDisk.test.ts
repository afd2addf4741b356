/**
 * A compaction never takes the room that a write needs.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Records from "../../../src/service/journal/Records.ts"
import { commit, intercepting, Machine, open, path } from "./Machine.ts"
import { errnos, failure, Quota } from "./Quota.ts"
import { bloated, compactionCount, draftPath, openTable, record, runOn } from "./Rows.ts"
import { machineWith, replayRows, writeRows } from "./SmallDisk.ts"

/** A journal that is due for compaction at start: `keys` rows of 100 kB, in several versions each. */
const journalOf = (keys: number, versions: number) =>
  Buffer.concat([
    Records.header,
    Records.encode(
      Array.from({ length: keys * versions }, (_, index) => record(`${index % keys}`, "x".repeat(100_000)))
    ),
    Records.marker
  ])

/** 2 MB of it are live. */
const large = journalOf(20, 2)

describe.each([true, false])("a full disk, with fsync for each commit %s", (syncsEachCommit) => {
  it("a write that does not fit on disk even after aborting the compaction stops the node, unacknowledged", () => {
    const { machine } = machineWith(bloated, 21_000)
    const process = Effect.flatMap(openTable(), ({ put }) => Effect.delay(put("key", "x".repeat(30_000)), 10))
    assert.strictEqual(Effect.runSync(Effect.flip(machine.run(process, { syncsEachCommit }))).during, "work")
    assert.deepStrictEqual([...replayRows(machine).keys()], ["old"])
  })
})

describe("a full disk", () => {
  it("a commit whose fsync finds the disk full is written again, and not only synced again", () => {
    const machine = new Machine().write(bloated)
    const operations: Array<string> = []
    machine.intercept = intercepting((operation, name) => {
      if (name === draftPath && operation === "sync") return Effect.sleep(100)
      if (name !== path || !machine.exists(draftPath)) return Effect.sync(() => void operations.push(operation))
      if (operation !== "sync" || machine.time.now < 80) return Effect.void
      operations.length = 0
      return failure(errnos.EDQUOT)
    })
    const rows = runOn(machine, writeRows(20))
    // The marker of the commit before was not synced either.
    assert.deepStrictEqual(operations.slice(0, 4), ["remove", "write", "write", "sync"])
    machine.powerCycle()
    assert.deepStrictEqual(replayRows(machine), rows)
  })

  it.each([
    { full: "its records", failing: [1], expected: "write write write sync write" },
    { full: "its sync marker", failing: [3], expected: "write sync write write" },
    { full: "both", failing: [1, 5], expected: "write write write sync write write" }
  ])("a commit that finds the disk full for $full repeats only what was not synced", ({ expected, failing }) => {
    const fileAfter = (failingCalls: ReadonlyArray<number>) => {
      const machine = new Machine()
      let calls: Array<string> | undefined
      machine.intercept = intercepting((operation) =>
        failingCalls.includes(calls?.push(operation) ?? 0) ? failure(errnos.ENOSPC) : Effect.void
      )
      const first = Effect.map(Effect.andThen(open, commit([record("a", "1")])), () => (calls = []))
      runOn(machine, Effect.andThen(first, commit([record("b", "2")])))
      return { calls: calls?.join(" "), text: machine.read().toString() }
    }
    assert.deepStrictEqual(fileAfter(failing), { calls: expected, text: fileAfter([]).text })
  })

  it("a compaction frees the old journal's disk space in time for the fsync of the folder", () => {
    const { machine, quota } = machineWith(bloated, 100_000)
    const limited = machine.intercept
    const full = intercepting((operation, name) =>
      operation === "sync" && name === "data/n1" && quota.usedBytes() > bloated.length + 20_000
        ? failure(errnos.ENOSPC)
        : Effect.void
    )
    machine.intercept = (files) => full(limited(files))
    assert.strictEqual(runOn(machine, Effect.andThen(writeRows(20), compactionCount)), 1)
  })

  it("a compaction that does not fit writes nothing, warns once a minute, and begins as soon as there is room", () => {
    const { machine, quota } = machineWith(large, 2_500_000, { isVisible: true })
    const process = Effect.gen(function* () {
      yield* openTable()
      yield* Effect.sleep("150 seconds")
      assert.isAbove(quota.leastFreeBytes, 2_499_000)
      assert.lengthOf(machine.log, 3)
      quota.limitBytes += 600_000
      yield* Effect.sleep("3 seconds")
      return yield* compactionCount
    })
    assert.strictEqual(runOn(machine, process), 1)
  })

  it("a compaction leaves 1 MB to others when another process fills the disk meanwhile", () => {
    const { machine, quota } = machineWith(large, 4_000_000, { isVisible: true })
    const process = Effect.gen(function* () {
      yield* openTable()
      yield* Effect.sleep(15)
      quota.limitBytes -= 2_000_000
      yield* Effect.sleep(500)
    })
    runOn(machine, process)
    assert.closeTo(quota.leastFreeBytes, 1_150_000, 150_000)
    assert.isAbove(quota.freeBytes(), 1_999_000)
  })

  it("writes that never pause are slowed down so that a compaction which barely fits succeeds", () => {
    const { machine } = machineWith(large, 3_300_000, { isVisible: true })
    const process = Effect.gen(function* () {
      const { put } = yield* openTable()
      for (let count = 0; count < 100; count++) yield* put("hot", "x".repeat(10_000))
      yield* Effect.sleep(500)
      return yield* compactionCount
    })
    assert.strictEqual(runOn(machine, process, { syncsEachCommit: false }), 1)
    assert.isEmpty(machine.log)
  })

  it("compaction backs off exponentially under a disk quota that the reported free space does not show", () => {
    const { machine, quota } = machineWith(bloated, 10_000, { errno: errnos.EDQUOT })
    runOn(machine, Effect.andThen(openTable(), Effect.sleep("50 minutes")))
    // After 0, 1, 3, 7, 15, 31 and 47 minutes.
    assert.strictEqual(quota.refusals.get(draftPath), 7)
  })

  it.each(["the lock", "the copy of a torn write"])(
    "on a full disk, the temporary file of a crashed compaction is deleted to make space for %s",
    (need) => {
      const journal = Buffer.concat([bloated, Buffer.from(need === "the lock" ? "" : "torn")])
      const machine = new Machine().write(journal).write(new Uint8Array(10_000), draftPath)
      machine.intercept = new Quota(journal.length + 10_000, { [path]: journal.length, [draftPath]: 10_000 }).enforce
      let holders = 0
      const lock = Effect.fnUntraced(function* (folder: string) {
        assert.strictEqual(holders++, 0)
        yield* Effect.addFinalizer(() => Effect.sync(() => holders--))
        const file = yield* (yield* FileSystem.FileSystem).open(`${folder}/lock`, { flag: "w" })
        yield* file.writeAll(new Uint8Array(100))
      })
      if (need === "the lock") machine.platform = { lock }
      const rows = runOn(machine, writeRows(5))
      assert.deepStrictEqual(replayRows(machine), rows)
    }
  )
})
