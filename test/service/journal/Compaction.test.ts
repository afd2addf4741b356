/**
 * Compaction on a simulated disk.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as PlatformError from "effect/PlatformError"
import * as Result from "effect/Result"
import * as Records from "../../../src/service/journal/Records.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { commit, intercepting, Machine, open, path } from "./Machine.ts"
import { failure } from "./Quota.ts"
import { bloated, compactionCount, draftPath, foreign, openTable, record, rowsOf, runOn } from "./Rows.ts"

describe("compaction on a simulated disk", () => {
  it("a compacted journal has the same rows, time and cluster, and the records of other sets byte for byte", () => {
    const machine = new Machine().write(bloated)
    const before = Result.getOrThrow(machine.replay({ cluster: "shop" }))
    // A node without a cluster compacts it.
    const count = runOn(machine, openTable().pipe(Effect.andThen(Effect.sleep(500)), Effect.andThen(compactionCount)))
    assert.strictEqual(count, 1)
    assert.isBelow(machine.size(), 21_000)
    assert.isTrue(machine.read().includes(Buffer.from(foreign)))
    assert.isTrue(Result.isFailure(machine.replay({ cluster: "prod" })))
    const after = Result.getOrThrow(machine.replay({ cluster: "shop" }))
    assert.deepStrictEqual(rowsOf(after), rowsOf(before))
    assert.strictEqual(Math.max(...after.map(({ at }) => at)), 9000)
  })

  it.each([5000, 15_000])(
    "a snapshot of %i rows is iterated in slices of the same size, with other work between them",
    (size) => {
      const rows = Array.from({ length: size }, (_, index) => record(`key ${index}`, "value"))
      const machine = new Machine().write(Buffer.concat([Records.header, Records.encode([...rows, ...rows, ...rows])]))
      let records = 0
      let inSlice = 0
      let largestSlice = 0
      const onRecord = () => {
        records++
        if (inSlice++ === 0) machine.time.soon(() => (inSlice = 0))
        largestSlice = Math.max(largestSlice, inSlice)
      }
      runOn(machine, Effect.andThen(openTable(undefined, onRecord), Effect.sleep(500)))
      assert.strictEqual(records, size)
      assert.isBelow(largestSlice, 2500)
    }
  )

  it("an idle journal is compacted when its live data shrinks without a record", () => {
    const machine = new Machine()
    const process = Effect.gen(function* () {
      const { clear, put } = yield* openTable()
      yield* put("key", "x".repeat(2_000_000))
      yield* Effect.sleep("5 seconds")
      assert.strictEqual(yield* compactionCount, 0)
      clear()
      yield* Effect.sleep("2 seconds")
    })
    runOn(machine, process)
    assert.isBelow(machine.size(), 1000)
  })

  it.each([0, 0.1])(
    "a journal is compacted only once, even if its component reports %d times its real size",
    (share) => {
      const process = Effect.gen(function* () {
        const { put } = yield* openTable((bytes: number) => share * bytes)
        yield* put("large", "x".repeat(2_000_000))
        for (let count = 0; count < 100; count++) yield* Effect.delay(put("small", `${count}`), 100)
        return yield* compactionCount
      })
      assert.strictEqual(runOn(new Machine(), process), 1)
    }
  )

  it("a journal without any snapshot is never rewritten", () => {
    const machine = new Machine().write(bloated)
    runOn(
      machine,
      open.pipe(Effect.andThen(commit([record("key", "value")])), Effect.andThen(Effect.sleep("5 seconds")))
    )
    assert.isTrue(machine.read().subarray(0, bloated.length).equals(bloated))
  })

  it.each(["open", "write", "sync", "rename"])(
    "if the %s of a compaction's temporary file fails, the node continues, and retries a minute later",
    (failing) => {
      const machine = new Machine().write(bloated)
      const error = PlatformError.systemError({ _tag: "Unknown", module: "FileSystem", method: failing })
      machine.intercept = intercepting((operation, name) =>
        operation === failing && name === draftPath && machine.time.now < 30_000 ? Effect.fail(error) : Effect.void
      )
      const process = Effect.gen(function* () {
        const { put, rows } = yield* openTable()
        for (let count = 0; count < 50; count++) yield* Effect.delay(put(`key ${count}`, "value"), "1 second")
        assert.deepStrictEqual([machine.log.length, machine.exists(draftPath), yield* compactionCount], [1, false, 0])
        yield* Effect.sleep("15 seconds")
        assert.strictEqual(yield* compactionCount, 1)
        assertEachMentions(machine.log, [path, "cannot be compacted"], [path, "compacted again"])
        return rows
      })
      const rows = runOn(machine, process)
      assert.deepStrictEqual(rowsOf(Result.getOrThrow(machine.replay())), rows)
    }
  )

  it("a node goes on if a compaction has no file descriptor left for the fsync of the folder", () => {
    const machine = new Machine().write(bloated)
    let hasDraft = false
    machine.intercept = intercepting((operation, name) => {
      hasDraft ||= operation === "open" && name === draftPath
      return hasDraft && operation === "open" && name === "data/n1" ? failure({ code: "EMFILE" }) : Effect.void
    })
    const write = Effect.flatMap(openTable(), ({ put }) => Effect.delay(put("key", "value"), 500))
    assert.strictEqual(runOn(machine, Effect.andThen(write, compactionCount)), 0)
    assert.lengthOf(machine.log, 1)
  })

  it("a compaction does not put back a journal that was removed meanwhile", () => {
    const machine = new Machine().write(bloated)
    machine.intercept = (files) =>
      intercepting((operation, name) =>
        operation === "sync" && name === draftPath ? files.remove(path, { force: true }) : Effect.void
      )(files)
    assert.isTrue(Exit.hasFails(machine.run(Effect.andThen(openTable(), Effect.sleep(500)))))
    assert.isFalse(machine.exists(path))
  })
})
