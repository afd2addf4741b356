/**
 * `search --bin` with nodes that are interrupted, do not repeat, or do not suit virtual time.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Schedule from "effect/Schedule"
import { awaitExit, emptyFolder, file, live, root, run, start } from "./Executable.ts"
import { bin } from "./Breaks.ts"

describe("search --bin", () => {
  it.live("Ctrl-C while shrinking prints and writes the smallest run so far, and ends the nodes", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const other = yield* emptyFolder
        const flags = ["-w", "unique-ids", "--jobs", "1", "--json", "--out", folder]
        const command = yield* start({ args: ["search", "--bin", bin, ...flags, "--", "crashes", `${other}/pid`] })
        const pid = yield* file(other, "pid").pipe(
          Effect.filterOrFail((text) => text !== ""),
          Effect.retry(Schedule.spaced("20 millis"))
        )
        yield* command.signal("SIGINT")
        const { ending, script } = JSON.parse(yield* command.next)
        assert.deepStrictEqual([ending, script.requests.length, yield* command.exitCode], ["interrupted", 1, 1])
        assert.deepStrictEqual(JSON.parse(yield* file(folder, "script.json")), script)
        yield* awaitExit(pid)
      })
    )
  )

  it.live("nodes whose first run does not repeat get a warning, and their failure is not shrunk", () =>
    live(
      Effect.gen(function* () {
        const flags = ["-w", "echo", "--node-count", "1", "--runs", "1", "--json", "--out", yield* emptyFolder]
        const probe = bin.replace("breaks", "probe")
        const { stderr, stdout } = yield* run("", { args: ["search", "--bin", probe, ...flags, "--", "leaks"] })
        assert.include(JSON.parse(stdout), { ending: "not-deterministic", shrink_runs: 0 })
        assert.include(stderr, "not deterministic")
      })
    )
  )

  it.live(
    "a node that turns out not to suit virtual time is searched in real time, unless --virtual-time is given",
    () =>
      live(
        Effect.gen(function* () {
          const flags = "-w echo --node-count 1 --concurrency 2n --rate 10 --time-limit 0.5 --runs 1 --json".split(" ")
          const searchWith = (...more: ReadonlyArray<string>) =>
            run("", { args: ["search", "--bin", bin, ...flags, ...more, "--", "unsuited"] })
          const { exitCode, stderr, stdout } = yield* searchWith()
          assert.strictEqual(exitCode, 0, stdout)
          assert.include(stderr, "real time")
          assert.isAbove(JSON.parse(stdout).succeeded, 0)
          assert.strictEqual((yield* searchWith("--virtual-time")).exitCode, 3)
        })
      )
  )
})

it.live("a search in which no request succeeds is inconclusive, exit code 3, even if its runs are tiny", () =>
  live(
    Effect.gen(function* () {
      const refuses = `${root}test/harness/drivers/process/nodes/refuses.cjs`
      const flags = "-w lin-kv --node-count 1 --rate 5 --time-limit 1 --runs 1".split(" ")
      const { exitCode, stderr } = yield* run("", { args: ["search", "--bin", refuses, ...flags] })
      assert.strictEqual(exitCode, 3, stderr)
      assert.include(stderr, "no request succeeded")
    })
  )
)
