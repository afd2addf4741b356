/**
 * Journals as each kind of writer leaves them, and what holds for their recovery.
 */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Result from "effect/Result"
import type { Entry } from "../../../src/node/runtime/persistence/Journal.ts"
import * as Records from "../../../src/service/journal/Records.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { commit, Machine, open } from "./Machine.ts"

type Batches = ReadonlyArray<ReadonlyArray<Entry>>

/** Batches of one to three records. */
export const randomBatches = (seed: number, count: number, maxLength: number): Batches => {
  const random = Effect.runSync(seeded(`records ${seed}`))
  const below = (limit: number) => Math.floor(random.nextDoubleUnsafe() * limit)
  const record = (at: number) => ({ set: "gossip", kind: "add", at, values: ["é\n".padEnd(below(maxLength), "x")] })
  return Array.from({ length: count }, (_, at) => Array.from({ length: 1 + below(3) }, () => record(at)))
}

/** The file of a process that has committed these batches, one a millisecond, and was then closed or killed. */
export const written = (batches: Batches, syncsEachCommit: boolean, end: "closed" | "killed"): Buffer => {
  const machine = new Machine()
  const work = Effect.forEach(batches, (batch) => Effect.delay(commit(batch), 1))
  const process = open.pipe(
    Effect.andThen(work),
    Effect.map(() => machine.read())
  )
  const atLastAcknowledgement = Effect.runSync(machine.run(process, { syncsEachCommit, cluster: "shop" }))
  return end === "killed" ? atLastAcknowledgement : machine.read()
}

/** The file of version 0.2.0 after `kill -9`. It wrote a sync marker before each batch, and none with durability `process`. */
export const writtenByRelease = (batches: Batches, syncs: boolean): Buffer =>
  Buffer.concat([
    Records.header,
    ...batches.flatMap((batch) => [Buffer.from(syncs ? "\n" : ""), Records.encode(batch)])
  ])

export const writers: Record<string, (batches: Batches) => Buffer> = {
  "disk, closed": (batches) => written(batches, true, "closed"),
  "disk, killed": (batches) => written(batches, true, "killed"),
  "process, closed": (batches) => written(batches, false, "closed"),
  "process, killed": (batches) => written(batches, false, "killed"),
  "disk, version 0.2.0": (batches) => writtenByRelease(batches, true),
  "process, version 0.2.0": (batches) => writtenByRelease(batches, false)
}

const spliced = (file: Buffer, offset: number, removed: number, ...inserted: ReadonlyArray<number>) =>
  Buffer.concat([file.subarray(0, offset), Buffer.from(inserted), file.subarray(offset + removed)])

/** Changes, removes or adds a byte at each offset that `isDamaged` selects. */
export const assertSurvivesDamage = (
  name: string,
  write: (batches: Batches) => Buffer,
  isDamaged: (file: Buffer, offset: number) => boolean
) => {
  const random = Effect.runSync(seeded(name))
  const batches = randomBatches(name.length, 3, 20)
  const file = write(batches)
  for (const [offset, byte] of file.entries()) {
    if (!isDamaged(file, offset)) continue
    const other = Math.floor(random.nextDoubleUnsafe() * 256)
    const changes = [[byte ^ (1 << (other % 8))], [other], [0], [Records.lineFeed], [], [other, byte]]
    for (const bytes of changes) {
      const damaged = spliced(file, offset, 1, ...bytes)
      const machine = new Machine().write(damaged)
      const result = machine.replay()
      const where = `byte ${offset} replaced by [${bytes.join()}]`
      if (Result.isSuccess(result)) assert.deepStrictEqual(result.success, batches.flat(), where)
      else assert.isTrue(machine.read().equals(damaged), where)
    }
  }
}

/** Cuts the power four times for each seed. Some of the cuts must leave a hole in the file. */
export const assertSurvivesPowerCuts = (syncsEachCommit: boolean, seeds: number) => {
  let holes = 0
  for (let seed = 1; seed <= seeds; seed++) {
    const machine = new Machine(seed)
    const records = randomBatches(seed, 60, 1000).flat()
    let acknowledged = 0
    // The early power cuts hit recovery itself.
    for (const lifeMs of [seed % 40, 30 + seed, seed % 30, 50 + seed]) {
      const process = Effect.gen(function* () {
        for (let count = (yield* open).length; count < records.length; count += 3) {
          yield* commit(records.slice(count, count + 3))
          acknowledged = Math.min(records.length, count + 3)
          yield* Effect.sleep(1)
        }
        return yield* Effect.never
      })
      const fiber = machine.start(process, { syncsEachCommit, cluster: "shop" })
      machine.advance(lifeMs)
      assert.isUndefined(fiber.pollUnsafe(), `seed ${seed}`)
      machine.powerCycle()
      fiber.interruptUnsafe()
      if (/\0.*\n.*\n/.test(machine.read().toString())) holes++
    }
    const found = Result.getOrThrow(machine.replay())
    assert.deepStrictEqual(found, records.slice(0, found.length), `seed ${seed}`)
    if (syncsEachCommit) assert.isAtLeast(found.length, acknowledged, `seed ${seed}`)
  }
  assert.isAbove(holes, seeds / 15)
}

/** The entry that adds one value to the set. */
export const add = (value: number | string): Entry => ({ set: "gossip", kind: "add", at: 0, values: [value] })
