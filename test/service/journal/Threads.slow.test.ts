/** The journal's I/O threads, in applications that have bundled the library. */
import { execFileSync } from "node:child_process"
import * as Fs from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as esbuild from "esbuild"
import { durabilities } from "../../../src/service/journal/FileJournal.ts"
import { dist, emptyFolder, lib, live, run } from "../../process/Executable.ts"
import { mockDisk } from "./MockDisk.ts"

const preamble = `
import fs from "node:fs"
import { setTimeout as sleep } from "node:timers/promises"
import threads from "node:worker_threads"
import { join } from "./promises.js"

const start = (durability) => join({ standalone: true, node: "n1", data: "data", durability })
const overwrite = (node) => node.map.put("large", Math.random() + "x".repeat(100_000))
const sizeOf = (path) => fs.statSync(path, { throwIfNoEntry: false })?.size ?? 0
/** Overwrites a key until the journal has shrunk. */
const compact = async (node) => {
  for (let before = 0; sizeOf("data/n1/journal") >= before; await overwrite(node)) before = sizeOf("data/n1/journal")
}
/** Makes a call of the mock disk hang, and waits until it has been made. */
const hang = async (fault, provoke) => {
  fs.writeFileSync(fault, "")
  await provoke()
  while (sizeOf(fault) === 0) await sleep(10)
}
`

/** Bundles an application into one file, and runs it in an otherwise empty folder. It must end by itself, with 0. */
const runApplication = Effect.fnUntraced(function* (
  code: string,
  prepare?: (folder: string) => Record<string, string>
) {
  const folder = yield* emptyFolder
  const stdin = { contents: `${preamble};(async () => { ${code} })()`, resolveDir: yield* lib }
  // `keepNames` and the old target put calls of the bundler's own helpers into the library's functions.
  const rewriting = { minify: true, keepNames: true, target: "es2020" }
  yield* Effect.promise(() =>
    esbuild.build({ stdin, bundle: true, platform: "node", outfile: `${folder}/app.cjs`, ...rewriting })
  )
  const options = { folder, file: "app.cjs", cwd: folder, env: prepare?.(folder) ?? {} }
  const { exitCode, stderr, stdout } = yield* Effect.timeout(run("", options), "3 minutes")
  assert.strictEqual(exitCode, 0, stderr)
  return { stdout, stderr }
}, live)

/** Asserts that an application prints this line, and logs no warning. */
const assertPrints = (line: string, ...application: Parameters<typeof runApplication>) =>
  Effect.map(runApplication(...application), (output) =>
    assert.deepStrictEqual(output, { stdout: `${line}\n`, stderr: "" })
  )

describe("a journal in an application", () => {
  it.live.each(durabilities)(
    "commits and compactions go on while the shared thread pool is blocked: %s",
    (durability) =>
      assertPrints(
        "true",
        `const node = await start("${durability}")
      let isBlocked = true
      fs.open("pipe", "r", () => (isBlocked = false))
      await compact(node)
      await overwrite(node)
      // The periodic check and the background fsync come due.
      await sleep(1500)
      await compact(node)
      console.log(isBlocked)
      fs.openSync("pipe", "r+")
      await node.close()`,
        (folder) => (execFileSync("mkfifo", [`${folder}/pipe`]), { UV_THREADPOOL_SIZE: "1" })
      )
  )

  it.live.each(durabilities)("commits go on while the fsync of a compaction's draft hangs: %s", (durability) =>
    assertPrints(
      "1",
      `const node = await start("${durability}")
      await hang("hang-fdatasync-journal.new", async () => {
        while (sizeOf("data/n1/journal") < 700_000) await overwrite(node)
      })
      await node.map.put("k", 1)
      console.log(await node.map.get("k"))
      fs.rmSync("hang-fdatasync-journal.new")
      await node.close()`,
      mockDisk
    )
  )

  it.live("commits go on, and a compaction writes its draft, while a background fsync hangs", () =>
    assertPrints(
      "true",
      `const node = await start("process")
      await hang("hang-fdatasync-journal", () => overwrite(node))
      while (sizeOf("data/n1/journal") < 700_000) await overwrite(node)
      while (sizeOf("data/n1/journal.new") < 100_000) await sleep(10)
      console.log((await node.status()).current)
      fs.rmSync("hang-fdatasync-journal")
      await node.close()`,
      mockDisk
    )
  )

  it.live("a commit whose three calls take 2 s each is no stall", () =>
    assertPrints(
      "true",
      `const node = await start("disk")
      const faults = ["slow-write-journal", "slow-fdatasync-journal"]
      for (const fault of faults) fs.writeFileSync(fault, "")
      const beganMs = performance.now()
      await node.map.put("k", 1)
      console.log(performance.now() - beganMs > 5000)
      for (const fault of faults) fs.rmSync(fault)
      await node.close()`,
      mockDisk
    )
  )

  it.live("a journal works inside a worker, and its threads run no module that a flag or NODE_OPTIONS preloads", () =>
    assertPrints(
      "variable variable flag 1",
      `if (threads.isMainThread) return new threads.Worker(__filename, { execArgv: ["--require", "./flag.cjs"] })
      const node = await start("process")
      await node.map.put("k", 1)
      await compact(node)
      await node.close()
      const restarted = await start("disk")
      console.log(fs.readFileSync("preloads", "utf8") + (await restarted.map.get("k")))
      await restarted.close()`,
      (folder) => {
        for (const name of ["flag", "variable"]) {
          Fs.writeFileSync(`${folder}/${name}.cjs`, `require("fs").appendFileSync("preloads", "${name} ")`)
        }
        return { NODE_OPTIONS: "--require ./variable.cjs" }
      }
    )
  )

  it.live("a node has no thread without data, one with data, two from its first compaction, and none after close", () =>
    assertPrints(
      "0,1,2,0",
      `let running = 0
      process.on("worker", (worker) => (running++, worker.on("exit", () => running--)))
      const inMemory = await join({ standalone: true, inMemory: true })
      await overwrite(inMemory)
      const counts = [running]
      const node = await start("disk")
      counts.push(running)
      for (let count = 0; count < 3; count++) await compact(node)
      counts.push(running)
      await Promise.all([node.close(), inMemory.close()])
      console.log([...counts, running].join())`
    )
  )

  it.live.each(["deno", "bun"])("a journal compacts without a thread or a warning if the runtime is named %s", (name) =>
    assertPrints(
      "0",
      `process.versions.${name} = "1.0.0"
      let started = 0
      process.on("worker", () => started++)
      const node = await start("process")
      await compact(node)
      await node.close()
      console.log(started)`
    )
  )

  it.live("FileJournal bundles to one chunk, so that a bundler that splits code can write it to one file", () =>
    live(
      Effect.gen(function* () {
        const entryPoints = [`${yield* lib}/service/journal/FileJournal.js`]
        const outdir = yield* emptyFolder
        yield* Effect.promise(() =>
          esbuild.build({ entryPoints, outdir, bundle: true, platform: "node", format: "esm", splitting: true })
        )
        assert.deepStrictEqual(Fs.readdirSync(outdir), ["FileJournal.js"])
      })
    )
  )

  it.live("a thread frees the buffers that it has written, without waiting for a garbage collection", () =>
    assertPrints(
      "true",
      `const { Worker } = threads
      let worker
      const probe = "const port = require('worker_threads').parentPort;" +
        "port.on('message', () => port.postMessage(process.memoryUsage().external))"
      threads.Worker = function (source, options) {
        return (worker = new Worker(source + "{" + probe + "}", options))
      }
      const measure = () => new Promise((resolve) => worker.once("message", resolve).postMessage(0))
      const node = await start("disk")
      const before = await measure()
      let most = 0
      for (let key = 0; key < 20; key++) {
        await node.map.put("k" + key, "x".repeat(500_000))
        most = Math.max(most, (await measure()) - before)
      }
      console.log(most < 1_000_000)
      await node.close()`
    )
  )

  it.live("a further thread reserves little address space, so that it fits under ulimit -v", () =>
    assertPrints(
      "true",
      `const reservedMb = () => parseInt(fs.readFileSync("/proc/self/status", "utf8").split("VmSize:")[1]) / 1024
      const first = await start("disk")
      const beforeMb = reservedMb()
      const second = await join({ standalone: true, data: "other" })
      console.log(reservedMb() - beforeMb < 400)
      await Promise.all([first.close(), second.close()])`,
      () => ({ MALLOC_ARENA_MAX: "1" })
    )
  )

  it.live.each([0, 1])("a journal commits and compacts in a process that can start only %i threads", (limit) =>
    Effect.gen(function* () {
      const { stderr, stdout } = yield* runApplication(`
        let started = 0
        const { Worker } = threads
        threads.Worker = function (source, options) {
          return new Worker(started++ < ${limit} ? source : "throw new Error('EMFILE')", options)
        }
        const node = await start("process")
        await compact(node)
        await overwrite(node)
        await node.close()
        console.log(started - ${limit})`)
      // One failed start, and one warning.
      assert.strictEqual(stdout, "1\n")
      assert.lengthOf(stderr.match(/EMFILE/g) ?? [], 1, stderr)
    })
  )
})

describe("a journal in the executable", () => {
  it.live.each(durabilities)("a node with --data passes test --virtual-time under kills: %s", (durability) =>
    live(
      Effect.gen(function* () {
        const test =
          "test -w broadcast --virtual-time --node-count 2 --time-limit 5 --nemesis kill --nemesis-interval 1"
        const node = [
          `${yield* dist}/maelstrom-gossip.cjs`,
          "--",
          "--data",
          yield* emptyFolder,
          "--durability",
          durability
        ]
        const { exitCode, stderr, stdout } = yield* run("", {
          args: [...test.split(" "), "--seed", "1", "--bin", ...node]
        })
        assert.strictEqual(exitCode, 0, stdout + stderr)
      })
    )
  )
})
