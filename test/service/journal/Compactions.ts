/**
 * What holds for every compaction on a simulated disk.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import { intercepting, Machine } from "./Machine.ts"
import { bloated, compactionCount, draftPath, foreign, openTable, rowsOf, runOn } from "./Rows.ts"

/** Crashes a compaction at each of its operations, once for each seed of the disk. */
export const assertSurvivesCrashes = (
  { crash, syncsEachCommit }: { crash: string; syncsEachCommit: boolean },
  seedsAt: (point: number) => ReadonlyArray<number>
) => {
  const crashedAt = new Set<string>()
  for (let point = 0, isDone = false; !isDone; point++) {
    for (const seed of seedsAt(point)) {
      const machine = new Machine(seed).write(bloated)
      let operations = 0
      let acknowledged = 0
      const isDead = () => operations > point
      machine.intercept = intercepting((operation, name) => {
        if (operations++ === point) crashedAt.add(`${operation} ${name}`)
        return isDead() ? Effect.interrupt : Effect.void
      })
      const process = Effect.gen(function* () {
        const { put } = yield* openTable()
        for (let count = 1; count <= 12; count++) {
          yield* Effect.delay(put(`key ${count}`, "x".repeat(300)), 4)
          acknowledged = count
        }
        yield* Effect.sleep(100)
      })
      const fiber = machine.start(process, { syncsEachCommit })
      machine.time.advance(machine.time.now + 900, Infinity, isDead)
      isDone = !isDead()
      if (crash === "a power cut") machine.powerCycle()
      fiber.interruptUnsafe()
      machine.advance(100)
      machine.intercept = (files) => files

      const where = `operation ${point}, seed ${seed}`
      const rows = rowsOf(Result.getOrThrow(machine.replay()))
      const keys = Array.from({ length: rows.size - 1 }, (_, index) => `key ${index + 1}`)
      assert.deepStrictEqual([...rows.keys()], ["old", ...keys], where)
      assert.strictEqual(rows.get("old")?.trim(), "29", where)
      if (syncsEachCommit || crash === "kill -9") assert.isAtLeast(keys.length, acknowledged, where)
      assert.isTrue(machine.read().includes(Buffer.from(foreign)), where)
      assert.isFalse(machine.exists(draftPath), where)
      // What a process has replayed it may have sent, so that must survive the next power cut.
      machine.powerCycle()
      assert.deepStrictEqual(rowsOf(Result.getOrThrow(machine.replay())), rows, where)
    }
  }
  assert.includeMembers(
    [...crashedAt],
    ["open", "write", "sync", "rename"].map((operation) => `${operation} ${draftPath}`)
  )
}

/** Overwrites 3 MB of rows ten times without a pause. */
export const assertStaysSmall = (syncsEachCommit: boolean) => {
  const machine = new Machine()
  // The draft is written more slowly than the node writes.
  machine.intercept = intercepting((operation, name) =>
    operation === "write" && name === draftPath && machine.exists(draftPath) ? Effect.sleep(20) : Effect.void
  )
  const process = Effect.gen(function* () {
    const { liveBytes, put, rows } = yield* openTable()
    let longestWaitMs = 0
    for (let batch = 0; batch < 400; batch++) {
      const began = machine.time.now
      const keys = Array.from({ length: 25 }, (_, index) => `key ${(25 * batch + index) % 1000}`)
      yield* Effect.forEach(keys, (key) => put(key, `${batch}`.padEnd(3000)), { concurrency: "unbounded" })
      longestWaitMs = Math.max(longestWaitMs, machine.time.now - began)
      assert.isAtMost(machine.size(), 2 * liveBytes() + 1_000_000)
    }
    return { rows, longestWaitMs, count: yield* compactionCount }
  })
  const { count, longestWaitMs, rows } = runOn(machine, process, { syncsEachCommit })
  assert.isAbove(count, 5)
  // The snapshot alone takes 460 ms.
  assert.isBelow(longestWaitMs, 400)
  assert.deepStrictEqual(rowsOf(Result.getOrThrow(machine.replay())), rows)
}
