/** `judge` on runs of every workload, on pipes, and with a history that does not fit into memory. */
import { gzipSync } from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Stream from "effect/Stream"
import * as Workloads from "../../../src/harness/workload/Workloads.ts"
import { maelstromHistory, ok } from "../../harness/readers/Fixtures.ts"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, live } from "../../process/Executable.ts"
import * as Executable from "../../process/Executable.ts"
import { run, simulate } from "../CommandLine.ts"
import { judge, right } from "./Judging.ts"

describe("the executable's judge", () => {
  it.live("judge says how to get more memory when a history outgrows the heap", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const file = yield* fs.makeTempFileScoped()
        const member = gzipSync(ok(0, "read", "nil", `[${"[] ".repeat(50_000)}]`))
        yield* fs.writeFile(file, Buffer.concat(Array.from({ length: 1000 }, () => member)))
        const env = { NODE_OPTIONS: "--max-old-space-size=160" }
        assertRefused(yield* Executable.run("", { args: ["judge", file], env }), "--max-old-space-size")
      })
    )
  )

  it.live("judge reads standard input, gzipped or not, and names it in errors", () =>
    live(
      Effect.gen(function* () {
        const history = maelstromHistory("lin-kv-54")
        const zipped = yield* Executable.run(Stream.make(gzipSync(history)), { args: ["judge", "-"] })
        assertMentions(zipped.stdout, "lin-kv", "nonlinearizable", "NOT VALID")
        assert.deepStrictEqual(yield* Executable.run(history, { args: ["judge"] }), zipped)
        assertRefused(yield* Executable.run(`${right}\nnothing`, { args: ["judge"] }), "standard input: line 2")
      })
    )
  )

  it.live("judge reads a pipe that is given by its path", () =>
    live(
      Effect.gen(function* () {
        const script = 'echo "$1" | "$0" "$2"/maelstrom-gossip.cjs judge /dev/stdin'
        const shell = yield* ChildProcess.make("sh", ["-c", script, process.execPath, right, yield* Executable.dist])
        assertMentions(yield* Executable.text(shell.stdout), "echo", "verdict valid")
      })
    )
  )
})

describe("judge", () => {
  it.live.each(Workloads.names)(
    "judge agrees with the simulator on the folder of a run of %s, and on its operations",
    (workload) =>
      live(
        Effect.gen(function* () {
          const fs = yield* FileSystem.FileSystem
          const out = `${yield* fs.makeTempDirectoryScoped()}/run`
          const { stdout } = yield* simulate(`-w ${workload} --time-limit 2 --rate 50 --json`, "--out", out)
          // The register example guarantees only read committed.
          const models = workload === "txn-rw-register" ? ["--consistency-models", "read-committed"] : []
          const judged = yield* run(["judge", "-w", workload, ...models, "--json", `${out}/operations.jsonl`])
          const { figures, valid } = JSON.parse(stdout)
          assert.deepInclude(JSON.parse(judged.stdout), { valid, ...(figures === undefined ? {} : { figures }) })
          assert.strictEqual(judged.exitCode, 0)
          assert.deepStrictEqual(yield* run(["judge", "--json", out]), judged)
          assert.deepStrictEqual(yield* run(["judge", ...models, "--json", `${out}/operations.jsonl`]), judged)
        })
      )
  )
})

describe("judge on folders", () => {
  it.live.each(["echo", "lin-kv"])(
    "judge and test give the same verdict on the empty history of %s at --rate 0",
    (workload) =>
      live(
        Effect.gen(function* () {
          const out = `${yield* emptyFolder}/run`
          const bin = `${Executable.root}/test/harness/drivers/process/nodes/echo.cjs`
          const flags = `test -w ${workload} --node-count 1 --rate 0 --time-limit 0.1 --json`.split(" ")
          const tested = yield* run([...flags, "--bin", bin, "--out", out])
          const { valid } = JSON.parse(tested.lines[0] ?? "")
          for (const path of [out, `${out}/operations.jsonl`]) {
            const judged = yield* run(["judge", "--json", path])
            assert.deepInclude(JSON.parse(judged.stdout), { workload, valid })
            assert.strictEqual(judged.exitCode, tested.exitCode)
          }
          assertRefused(yield* judge("", ""), "FILE", "-w")
        })
      )
  )
})
