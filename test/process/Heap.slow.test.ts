/** The guards of the heap, in processes whose young generation is larger than their old generation. */
import { totalmem } from "node:os"
import { gzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Stream from "effect/Stream"
import { maelstromHistory, ok } from "../harness/readers/Fixtures.ts"
import { assertRefused, dist, emptyFolder, lib, live, run, text, writes } from "./Executable.ts"

/** Sizes both generations. The default of `semiSpaceMb` gives a large young generation on every machine. */
const heapOf = (oldMb: number, semiSpaceMb = 64) => ({
  NODE_OPTIONS: `--max-old-space-size=${oldMb} --max-semi-space-size=${semiSpaceMb}`
})

/** Judges a history of reads, each of which takes about 0.4 MB of the heap. */
const judge = (reads: number, env: Record<string, string>, execArgv: ReadonlyArray<string> = []) => {
  const member = gzipSync(ok(0, "read", "nil", `[${"[] ".repeat(10_000)}]`))
  const history = Buffer.concat(Array.from({ length: reads }, () => member))
  return run(Stream.succeed(history), { args: ["judge", "-"], env, execArgv })
}

it.live.each([
  [32, 64],
  [64, 64],
  [160, 64],
  [100, 1]
] as const)(
  "judge gives advice when a history outgrows an old generation of %d MB beside semi-spaces of %d MB",
  ([oldMb, semiSpaceMb]) =>
    live(
      Effect.map(judge(1000, heapOf(oldMb, semiSpaceMb)), (result) =>
        assertRefused(result, `--max-old-space-size=${4 * oldMb}`)
      )
    )
)

it.live("judge gives advice with a heap that is a percentage of the memory", () => {
  const percentage = (100 * 64e6) / Math.min(totalmem(), process.constrainedMemory() || Infinity)
  const env = { NODE_OPTIONS: `--max-old-space-size-percentage=${percentage.toFixed(5)} --max-semi-space-size=64` }
  return live(Effect.map(judge(1000, env), (result) => assertRefused(result, "--max-old-space-size=")))
})

it.live.each([
  [70, 40],
  [125, 100]
] as const)("judge gives its verdict on %d reads that fill most of an old generation of %d MB", ([reads, oldMb]) =>
  live(
    Effect.gen(function* () {
      // About 78 reads fit into 40 MB. But by default, V8 gives up on an old generation that is over 80 % full if
      // collections take most of the time, which depends on timing. With this flag, only the heap's size decides.
      const execArgv = ["--no-detect-ineffective-gcs-near-heap-limit"]
      const { exitCode, stderr, stdout } = yield* judge(reads, heapOf(oldMb), execArgv)
      assert.strictEqual(exitCode, 1, stderr)
      assert.include(stdout, "verdict")
    })
  )
)

it.live("judge prints the same verdicts, warnings and errors with a sized heap as with the default heap", () =>
  live(
    Effect.gen(function* () {
      const folder = `${yield* emptyFolder}/run`
      yield* run("", { args: [..."simulate -w txn-list-append --time-limit 2 --out".split(" "), folder] })
      for (const [input, args, exitCode] of [
        ["", ["--json", "--consistency-models", "read-committed", folder], 0],
        [maelstromHistory("lin-kv-54"), [], 1],
        ["", ["-w", "broadcast"], 1],
        ["nothing", [], 2]
      ] as const) {
        const sized = yield* run(input, { args: ["judge", ...args], env: heapOf(100) })
        assert.strictEqual(sized.exitCode, exitCode, sized.stderr)
        assert.deepStrictEqual(sized, yield* run(input, { args: ["judge", ...args] }))
      }
    })
  )
)

it.live("judge gives its verdict with a sized heap where worker threads are forbidden", () =>
  live(
    Effect.gen(function* () {
      const env = { NODE_OPTIONS: "--max-old-space-size=100 --permission --allow-fs-read=*" }
      const { stderr, stdout } = yield* run(maelstromHistory("lin-kv-54"), { args: ["judge"], env })
      assert.include(stdout, "nonlinearizable", stderr)
    })
  )
)

it.live("judge with a sized heap refuses a bad line while its input is still open", () => {
  const input = Stream.concat(writes("nothing\n"), Stream.never)
  return live(
    Effect.map(run(input, { args: ["judge"], env: heapOf(100) }), (result) => assertRefused(result, "line 1"))
  )
})

describe.runIf(process.platform === "linux")("on Linux", () => {
  it.live.each([
    ["unlimited", "preload worker"],
    ["1000000000", "preload"]
  ] as const)("judge runs a preloaded module once, and starts a worker only without ulimit -v: %j", ([limit, events]) =>
    live(
      Effect.gen(function* () {
        const preload = `${yield* emptyFolder}/preload.cjs`
        const code = 'console.log("preload"); process.on("worker", () => console.log("worker"))'
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(preload, code))
        const node = [
          process.execPath,
          "--max-old-space-size=100",
          "-r",
          preload,
          `${yield* dist}/maelstrom-gossip.cjs`
        ]
        const shell = yield* ChildProcess.make("sh", [
          "-c",
          'ulimit -v $0; "$@" judge -w echo /dev/null',
          limit,
          ...node
        ])
        const stdout = yield* text(shell.stdout)
        assert.include(stdout, "verdict")
        assert.strictEqual(stdout.match(/preload|worker/g)?.join(" "), events)
      })
    )
  )
})

const simulate = (flags: string) => run("", { args: ["simulate", ...flags.split(" ")], env: heapOf(64) })

it.live("simulate gives advice when a run outgrows the old generation, and finishes a shorter run", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stderr } = yield* simulate("-w echo --rate 1000 --time-limit 100")
      assert.strictEqual(exitCode, 1, stderr)
      assert.include(stderr, "--max-old-space-size")
      assert.strictEqual((yield* simulate("-w echo --rate 1000 --time-limit 20")).exitCode, 0)
    })
  )
)

it.live("simulate finishes a run that fits into the old generation, though its estimate does not", () =>
  live(
    Effect.gen(function* () {
      // With this latency, the run ends after a few hops, and the estimate expects 100 hops.
      const { stderr, stdout } = yield* simulate(
        "--node-count 200 --rate 1000 --time-limit 6 --latency 10000 --fanout 1 --meeting-ms 0 --repair-interval-ms 0"
      )
      assert.include(stdout, "verdict", stderr)
    })
  )
)

/** The default memory limit of a replica in MB. With `worker`, it is read in a worker thread with these options. */
const replicaLimitMb = Effect.fnUntraced(function* (flags: ReadonlyArray<string>, worker?: object) {
  const path = JSON.stringify(`${yield* lib}/node/replication/Options.js`)
  const print = `Promise.all([import("effect/Effect"), import(${path})])
    .then(([Effect, Options]) => console.log(String(Effect.runSync(Options.read).maxHeapBytes / 2 ** 20)))`
  const inWorker = `new worker_threads.Worker(${JSON.stringify(print)}, ${JSON.stringify({ ...worker, eval: true })})`
  const child = yield* ChildProcess.make(process.execPath, [...flags, "-e", worker === undefined ? print : inWorker])
  return Number.parseInt(yield* text(child.stdout))
})

const resourceLimits = { maxOldGenerationSizeMb: 128, maxYoungGenerationSizeMb: 150 }

it.live.each<readonly [string, ReadonlyArray<string>, object | undefined, number]>([
  ["the formula of the manual", ["--max-old-space-size=320"], undefined, 56],
  ["the last of two flags", ["--max-old-space-size=64", "--max_old_space_size=128"], undefined, 8],
  ["the sizes of the heap and a semi-space", ["--max-heap-size=320", "--max-semi-space-size=64"], undefined, 8],
  ["a worker's resource limits", [], { resourceLimits }, 8],
  ["a flag that overrides a worker's resource limits", ["--max-old-space-size=256"], { resourceLimits }, 40],
  [
    "flags that a worker does not see",
    ["--max-old-space-size=256", "--max-semi-space-size=16"],
    { execArgv: [], resourceLimits },
    40
  ],
  ["a heap size that overrides a worker's resource limits", ["--max-heap-size=176"], { resourceLimits }, 8]
])("the default memory limit of a replica follows %s", ([, flags, worker, expected]) =>
  live(Effect.map(replicaLimitMb(flags, worker), (limitMb) => assert.strictEqual(limitMb, expected)))
)

it.live(
  "with a heap that is a percentage of the memory, a larger young generation does not raise a replica's limit",
  () =>
    live(
      Effect.gen(function* () {
        const flag = "--max-old-space-size-percentage=10"
        assert.strictEqual(yield* replicaLimitMb([flag]), yield* replicaLimitMb([flag, "--max-semi-space-size=16"]))
      })
    )
)
