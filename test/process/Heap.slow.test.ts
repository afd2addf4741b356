/** The guards of the heap, in processes whose young generation is larger than their old generation. */
import { gzipSync } from "node:zlib"
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Stream from "effect/Stream"
import { ok } from "../harness/readers/Fixtures.ts"
import { assertRefused, lib, live, run, text } from "./Executable.ts"

/** Gives every version of Node the young generation of Node 24. */
const heapOf = (oldMb: number) => ({ NODE_OPTIONS: `--max-old-space-size=${oldMb} --max-semi-space-size=64` })

/** Judges a history of reads, each of which takes about 0.4 MB of the heap. */
const judge = (reads: number, oldMb: number) => {
  const member = gzipSync(ok(0, "read", "nil", `[${"[] ".repeat(10_000)}]`))
  const history = Buffer.concat(Array.from({ length: reads }, () => member))
  return run(Stream.succeed(history), { args: ["judge", "-"], env: heapOf(oldMb) })
}

const simulate = (seconds: number) =>
  run("", { args: `simulate -w echo --rate 1000 --time-limit ${seconds}`.split(" "), env: heapOf(64) })

it.live.each([64, 160])("judge gives advice when a history outgrows an old generation of %d MB", (oldMb) =>
  live(Effect.map(judge(1000, oldMb), (result) => assertRefused(result, "--max-old-space-size")))
)

it.live("judge gives its verdict on a history that fills most of the old generation", () =>
  live(Effect.map(judge(125, 100), ({ exitCode, stderr }) => assert.strictEqual(exitCode, 1, stderr)))
)

it.live("simulate refuses a run that would fit only with the young generation, and starts a run that fits", () =>
  live(
    Effect.gen(function* () {
      assertRefused(yield* simulate(100), "--max-old-space-size")
      assert.strictEqual((yield* simulate(20)).exitCode, 0)
    })
  )
)

/** The default memory limit of a replica in MB. With `worker`, it is read in a worker thread with these options. */
const replicaLimitMb = Effect.fnUntraced(function* (flags: ReadonlyArray<string>, worker?: object) {
  const path = JSON.stringify(`${yield* lib}/node/gossip/Options.js`)
  const print = `Promise.all([import("effect/Effect"), import(${path})])
    .then(([Effect, Options]) => console.log(String(Effect.runSync(Options.read).maxHeapBytes / 2 ** 20)))`
  const inWorker = `new worker_threads.Worker(${JSON.stringify(print)}, ${JSON.stringify({ ...worker, eval: true })})`
  const child = yield* ChildProcess.make(process.execPath, [...flags, "-e", worker === undefined ? print : inWorker])
  return Number.parseInt(yield* text(child.stdout))
})

const resourceLimits = { maxOldGenerationSizeMb: 128, maxYoungGenerationSizeMb: 150 }

it.live.each<readonly [string, ReadonlyArray<string>, object | undefined, number]>([
  ["the last of two flags", ["--max-old-space-size=64", "--max_old_space_size=128"], undefined, 24],
  ["the sizes of the heap and a semi-space", ["--max-heap-size=320", "--max-semi-space-size=64"], undefined, 24],
  ["a worker's resource limits", [], { resourceLimits }, 24],
  ["a flag that overrides a worker's resource limits", ["--max-old-space-size=256"], { resourceLimits }, 56],
  ["a flag that a worker does not see", ["--max-old-space-size=256"], { execArgv: [], resourceLimits }, 56],
  ["a heap size that overrides a worker's resource limits", ["--max-heap-size=176"], { resourceLimits }, 24]
])("the default memory limit of a replica follows %s", ([, flags, worker, expected]) =>
  live(Effect.map(replicaLimitMb(flags, worker), (limitMb) => assert.strictEqual(limitMb, expected)))
)

it.live.runIf(process.allowedNodeEnvironmentFlags.has("--max-old-space-size-percentage"))(
  "with a heap that is a percentage of the memory, a larger young generation does not raise a replica's limit",
  () =>
    live(
      Effect.gen(function* () {
        const flag = "--max-old-space-size-percentage=10"
        assert.strictEqual(yield* replicaLimitMb([flag]), yield* replicaLimitMb([flag, "--max-semi-space-size=16"]))
      })
    )
)
