/**
 * `get` and `getSync` of the Promise API, as an application calls them, at a standalone node with a journal.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { join, type NodeMap } from "../../../../src/promises.ts"
import { formatNumber, median } from "../../Results.ts"
import { mainThreadCpuMs } from "../Usage.ts"
import { valueBytes } from "../Workloads.ts"
import { keyOf, scaled, type Scenario, shuffled } from "./Scenario.ts"

const keyCount = 100_000

/** The two reads take turns, so that other work on the machine slows both. */
const turns = 9

/** A turn reads at least this many keys, so that it outlasts a tick of the kernel. */
const minReadsPerTurn = 10_000

const timeUs = async (keys: ReadonlyArray<string>, read: (key: string) => unknown): Promise<number> => {
  const beforeMs = mainThreadCpuMs(process.pid)
  for (const key of keys) {
    const result = read(key)
    // oxlint-disable-next-line no-await-in-loop -- one read at a time is what is measured
    if (typeof (result instanceof Promise ? await result : result) !== "string") throw new Error(`${key} is missing`)
  }
  return (1000 * (mainThreadCpuMs(process.pid) - beforeMs)) / keys.length
}

const measure = Effect.fnUntraced(function* (map: NodeMap, count: number) {
  const put = (index: number) => Effect.promise(() => map.put(keyOf(index), `${index}`.padEnd(valueBytes, "v")))
  yield* Effect.forEach(shuffled(count, 0), put, { concurrency: 256, discard: true })
  const order = shuffled(count, 1)
  const keys = Array.from({ length: Math.max(count, minReadsPerTurn) }, (_, index) => keyOf(order[index % count] ?? 0))
  const turn = Effect.promise(async () => [await timeUs(keys, map.get), await timeUs(keys, map.getSync)] as const)
  const pairs = yield* Effect.replicateEffect(turn, turns)
  return { getUs: median(pairs.map(([us]) => us)), getSyncUs: median(pairs.map(([, us]) => us)) }
})

export const promises: Scenario = {
  name: "promises",
  rows: ({ scale }) => [
    { id: "getUs", label: `processor µs for \`await map.get\` among ${formatNumber(scaled(keyCount, scale))} keys` },
    { id: "getSyncUs", label: "processor µs for `map.getSync`" }
  ],
  run: Effect.fnUntraced(function* ({ scale }) {
    const data = yield* FileSystem.FileSystem.use((fs) => fs.makeTempDirectoryScoped())
    const { map } = yield* Effect.acquireRelease(
      Effect.promise(() => join({ standalone: true, data, durability: "process" })),
      ({ close }) => Effect.promise(close)
    )
    return yield* measure(map, scaled(keyCount, scale))
  }, Effect.scoped)
}
