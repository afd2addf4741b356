/** The disk fills up at every point of a compaction. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { intercepting, path } from "./Machine.ts"
import { errnos } from "./Quota.ts"
import { bloated, draftPath, openTable, runOn } from "./Rows.ts"
import { machineWith, replayRows, writeRows } from "./SmallDisk.ts"

describe.each([true, false])("a full disk, with fsync for each commit %s", (syncsEachCommit) => {
  it.each(Object.entries(errnos))(
    "writes succeed even if a compaction's temporary file fills the disk, at whichever point: %s",
    (_, errno) => {
      let refusedWrites = 0
      // The draft needs 20 kB, and the writes 8 kB.
      for (let freeBytes = 9000; freeBytes < 33_000; freeBytes += 1501) {
        const { machine, quota } = machineWith(bloated, freeBytes, { errno, seed: freeBytes })
        const rows = runOn(machine, writeRows(30), { syncsEachCommit })
        refusedWrites += quota.refusals.get(path) ?? 0
        assert.isFalse(machine.exists(draftPath))
        machine.powerCycle()
        assert.deepStrictEqual(replayRows(machine), rows, `${freeBytes} bytes`)
      }
      assert.isAbove(refusedWrites, 0)
    }
  )

  it("a crash while a write reclaims the disk space of a compaction loses nothing acknowledged", () => {
    for (let point = 0, isDone = false; !isDone; point++) {
      const { machine, quota } = machineWith(bloated, 21_500, { seed: point })
      let operations = 0
      let acknowledged = 0
      const isDead = () => operations > point
      const limited = machine.intercept
      const mortal = intercepting(() => (operations++ >= point ? Effect.interrupt : Effect.void))
      machine.intercept = (files) => mortal(limited(files))
      const process = Effect.gen(function* () {
        const { put } = yield* openTable()
        // By then the draft has taken nearly all room.
        yield* Effect.sleep(32)
        for (; acknowledged < 6; acknowledged++) yield* Effect.delay(put(`key ${acknowledged}`, "x".repeat(600)), 4)
      })
      const fiber = machine.start(process, { syncsEachCommit })
      machine.time.advance(machine.time.now + 900, Infinity, isDead)
      isDone = !isDead()
      if (syncsEachCommit) machine.powerCycle()
      fiber.interruptUnsafe()
      machine.advance(100)
      assert.isAtLeast(replayRows(machine).size, 1 + acknowledged, `operation ${point}`)
      if (isDone) assert.strictEqual(quota.refusals.get(path), 1)
    }
  })

  it("if another process fills the disk at any point of a compaction, writes succeed in the compaction's space", () => {
    const filledAt = new Set<string>()
    for (let point = 0, operations = Infinity; point < operations; point++) {
      const { machine, quota } = machineWith(bloated, 1_000_000, { isVisible: point % 3 === 0 })
      const limited = machine.intercept
      const filler = intercepting((operation, name) =>
        Effect.sync(() => {
          if (quota.usedBytes() < bloated.length + 20_000 || operations++ !== point) return
          quota.limitBytes = quota.usedBytes()
          filledAt.add(`${operation} ${name}`)
        })
      )
      operations = 0
      machine.intercept = (files) => filler(limited(files))
      const rows = runOn(machine, writeRows(30), { syncsEachCommit })
      assert.deepStrictEqual(replayRows(machine), rows, `operation ${point}`)
    }
    assert.includeMembers(
      [...filledAt],
      [`write ${path}`, `write ${draftPath}`, `sync ${draftPath}`, `rename ${draftPath}`, "sync data/n1"]
    )
  })
})
