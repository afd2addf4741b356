/**
 * Memory and journal while every key is overwritten many times, each round in another order.
 */
import { existsSync, statSync } from "node:fs"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as FileJournal from "../../../../src/service/journal/FileJournal.ts"
import { tableOf } from "../../../../src/service/map/State.ts"
import { Journal } from "../../../../src/node/runtime/persistence/Journal.ts"
import { LoneMap } from "../../../service/map/LoneMap.ts"
import { emptyFolder } from "../../../process/Executable.ts"
import { poll, RunFailed } from "../Processes.ts"
import { formatNumber } from "../../Results.ts"
import { keyBytes, valueBytes } from "../Workloads.ts"
import { advance, heapMB, put, scaled, type Scenario, shuffled } from "./Scenario.ts"

const keyCount = 200_000

/** The writes of a group commit, and the time that passes with it: 20,000 writes a second. */
const commit = { writes: 200, ms: 10 }

const allowanceBytes = 1e6

const measure = Effect.fnUntraced(function* (count: number, rounds: number, path: string) {
  const journal = yield* Journal
  const map = new LoneMap("overwrites")
  const { persistence, name: set } = map.component
  const { liveBytes, snapshot } = persistence ?? {}
  if (!persistence || !liveBytes || !snapshot) return yield* new RunFailed({ message: "the map has no snapshot" })
  yield* journal.open("n0", undefined, () => undefined)
  journal.enableCompaction?.([{ set, liveBytes: () => liveBytes(map.state), snapshot: () => snapshot(map.state) }])

  let peakBytes = 0
  const write = Effect.fnUntraced(function* (round: number, from: number, to: number) {
    for (const indices of Arr.chunksOf(shuffled(count, round).slice(from, to), commit.writes)) {
      const before = map.state
      for (const index of indices) put(map, index, round)
      advance(map, commit.ms)
      journal.note(persistence.added(before, map.state).map((record) => ({ ...record, set })))
      yield* journal.synced
      peakBytes = Math.max(peakBytes, statSync(path).size)
    }
  })
  // A compaction holds on to the state that it began with.
  const isCompacting = Effect.sync(() => existsSync(`${path}.new`))
  const settledHeapMB = Effect.map(
    poll(isCompacting, (is) => !is),
    heapMB
  )

  const emptyMB = heapMB()
  yield* write(0, 0, count)
  const firstMB = (yield* settledHeapMB) - emptyMB
  const firstBytes = [...snapshot(map.state)].reduce((sum, record) => sum + JSON.stringify(record).length, 0)
  for (let round = 1; round < rounds; round++) yield* write(round, 0, count)
  yield* write(rounds, 0, count / 2)
  const halfwayMB = (yield* settledHeapMB) - emptyMB
  yield* write(rounds, count / 2, count)
  const lastMB = (yield* settledHeapMB) - emptyMB
  if (tableOf(map.state).size !== count) return yield* new RunFailed({ message: "keys are missing" })
  return {
    firstMB,
    memory: lastMB / firstMB,
    halfway: halfwayMB / firstMB,
    liveMB: firstBytes / 1e6,
    overhead: firstBytes / count - keyBytes - valueBytes,
    journal: Math.max(0, peakBytes - allowanceBytes) / firstBytes
  }
})

export const overwrites: Scenario = {
  name: "overwrites",
  rows: ({ rounds, scale }) => [
    { id: "firstMB", label: `MB of heap after the first write of ${formatNumber(scaled(keyCount, scale))} keys` },
    { id: "memory", label: `heap after ${rounds} overwrites of each, × that` },
    { id: "halfway", label: "heap halfway through the last round, where removed versions are scattered most, × that" },
    { id: "liveMB", label: "MB of live data: a snapshot after the first write" },
    { id: "overhead", label: "bytes in it for each key, besides key and value" },
    { id: "journal", label: "the journal at its largest, less 1 MB, × the live data" }
  ],
  run: Effect.fnUntraced(function* ({ rounds, scale }) {
    const folder = yield* emptyFolder
    return yield* FileJournal.keepIn({ folder, durability: "process" })(
      measure(scaled(keyCount, scale), rounds, `${folder}/n0/journal`)
    )
  })
}
