/**
 * `simulate` as a process: its worker threads and signal handling. Its output and files are tested in-process, in
 * `test/cli`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { healthy, simulate as simulateHere, simulation } from "../cli/CommandLine.ts"
import { awaitPath, emptyFolder, live, type Options, run, start } from "./Executable.ts"

const simulate = (flags: string, options: Options = {}) => run("", { ...options, args: simulation(flags) })

describe("output", () => {
  it.live("a valid and complete run prints a text report, exit code 0", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate(healthy)
        assert.match(stdout, /^5 nodes.*20 ms.*30 requests.*3 s.*seed 1\n/)
        assert.include(stdout, "who had it when")
        assert.match(stdout, /\nverdict +valid, complete\n$/)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("--jobs simulates in parallel, and prints the same output in the same order", () =>
    live(
      Effect.gen(function* () {
        const alone = yield* simulateHere(`${healthy} --json --runs 3`)
        const together = yield* simulate(`${healthy} --json --runs 3 --jobs 2`)
        assert.lengthOf(together.lines, 4)
        assert.strictEqual(together.stdout, alone.stdout)
      })
    )
  )

  it.live("Ctrl-C ends a single run, prints nothing, and leaves its folder as it was, exit code 130", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/out`
        const args = ["simulate", "--time-limit", "86400", "--out", folder]
        const { exitCode, rest, signal } = yield* start({ args })
        yield* awaitPath(folder)
        const fs = yield* FileSystem.FileSystem
        yield* fs.writeFileString(`${folder}/operations.jsonl`, "of somebody else")
        yield* signal("SIGINT")
        assert.deepStrictEqual(yield* rest, { lines: [], log: [] })
        assert.strictEqual(yield* exitCode, 130)
        assert.deepStrictEqual(yield* fs.readDirectory(folder), ["operations.jsonl"])
      })
    )
  )
})

describe("--out on a full disk", () => {
  it.live.each(["operations.jsonl", "messages.jsonl", "results.json"])(
    "a full disk is reported on stderr, exit code 3, and no file of the run is left: %s",
    (name) =>
      live(
        Effect.gen(function* () {
          const fs = yield* FileSystem.FileSystem
          const folder = yield* emptyFolder
          yield* fs.symlink("/dev/full", `${folder}/${name}`)
          const { exitCode, stderr } = yield* simulateHere(`${healthy} --out ${folder}`)
          assert.match(stderr, /^maelstrom-gossip: --out .*: cannot be written \(ENOSPC: .*\)\n$/)
          assert.strictEqual(exitCode, 3)
          assert.deepStrictEqual(yield* fs.readDirectory(folder), [])
        })
      )
  )
})
