/**
 * `test --virtual-time`, with the built executable.
 */
import { globSync } from "node:fs"
import { availableParallelism } from "node:os"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, file, live, root, run } from "./Executable.ts"

const nodes = `${root}test/harness/drivers`

const test = (node: string, flags: string) =>
  live(run("", { args: ["test", "--virtual-time", "--bin", `${nodes}/${node}`, ...flags.split(" ")] }))

describe("test --virtual-time", () => {
  it.live("a correct node passes an hour of faults in virtual time, without an hour's wait", () =>
    Effect.gen(function* () {
      const flags =
        "-w echo --node-count 2 --time-limit 3600 --rate 0.05 --nemesis partition,clock --nemesis-interval 600"
      const { exitCode, stdout } = yield* test("process/nodes/echo.cjs", flags)
      assert.match(stdout, /^verdict +valid, complete$/m)
      assert.notInclude(stdout, "not deterministic")
      assert.strictEqual(exitCode, 0)
    })
  )

  it.live("the printed command repeats a failing run exactly", () =>
    Effect.gen(function* () {
      const flags = "-w echo --node-count 2 --time-limit 5 --nemesis clock --nemesis-interval 1"
      const first = yield* test("lockstep/nodes/probe.cjs", flags)
      assert.strictEqual(first.exitCode, 1)
      const [, command = ""] = /repeats it:\n.* (test .*)/.exec(first.stderr) ?? []
      assert.deepStrictEqual(yield* live(run("", { args: command.split(" ") })), first)
    })
  )

  it.live("a node that is not deterministic gets a warning, and no promise that the command repeats its run", () =>
    Effect.gen(function* () {
      const { stderr, stdout } = yield* test(
        "lockstep/nodes/probe.cjs",
        "-w echo --node-count 1 --time-limit 5 -- leaks"
      )
      assertMentions(stdout, "not deterministic", "first", "n0", "second", "n0")
      assert.notInclude(stderr, "repeats")
    })
  )

  it.live("several runs at once print and write what one run at a time does, and real time refuses them", () =>
    Effect.gen(function* () {
      const withJobs = Effect.fnUntraced(function* (jobs: number) {
        const cwd = yield* emptyFolder
        const flags = `-w echo --node-count 2 --vary rate=300,5 --time-limit 5 --runs 2 --json --out out --jobs ${jobs}`
        const args = ["test", "--virtual-time", "--bin", `${nodes}/process/nodes/echo.cjs`, ...flags.split(" ")]
        const printed = yield* run("", { args, cwd })
        const paths = globSync("out/**/*.*", { cwd }).toSorted()
        const files = yield* Effect.forEach(paths, (path) => file(cwd, path))
        return { ...printed, paths, files }
      }, live)
      const alone = yield* withJobs(1)
      assert.include(alone.paths, "out/variant-2/seed-2/messages.jsonl")
      assert.deepStrictEqual([alone.exitCode, yield* withJobs(4)], [0, alone])
      const { exitCode, stderr } = yield* live(run("", { args: "test --bin ./node --jobs 2".split(" ") }))
      assertMentions(stderr, "--jobs", "--virtual-time")
      assert.strictEqual(exitCode, 2)
    })
  )

  it.live.each([
    { flags: "--json", overlap: availableParallelism() > 1 },
    { flags: "--log-stderr", overlap: false }
  ])("without --jobs, runs use all cores unless logs are shown: with $flags, it is $overlap that two overlap", (row) =>
    Effect.gen(function* () {
      const out = yield* emptyFolder
      // A run makes its folder before it starts its nodes, so the first run passes only if the second has begun.
      const flags = `-w echo --node-count 1 --time-limit 1 --runs 2 ${row.flags} --out ${out} -- ${out}/seed-2`
      const { exitCode } = yield* test("process/nodes/needs-path.cjs", flags)
      assert.strictEqual(exitCode, row.overlap ? 0 : 1)
    }).pipe(live)
  )

  it.live.each([
    { flags: "--time-limit 9 -- 800", hasWarning: true },
    { flags: "--time-limit 30 -- 800", hasWarning: true },
    { flags: "--time-limit 30 -- 2000", hasWarning: false },
    { flags: "--time-limit 30 -- 2000 wrong", hasWarning: true }
  ])("a long run is repeated in full only if it fails: with $flags, it is $hasWarning that a difference shows", (row) =>
    Effect.gen(function* () {
      const flags = `-w echo --node-count 1 --rate 100 ${row.flags}`
      const { stdout } = yield* test("lockstep/nodes/late-leak.cjs", flags)
      assert.strictEqual(stdout.includes("not deterministic"), row.hasWarning)
    })
  )

  it.live("--virtual-time refuses a shell script, and the error lists the supported runtimes and alternatives", () =>
    Effect.gen(function* () {
      const { exitCode, stderr } = yield* test("process/nodes/shell.sh", "-w echo")
      assertMentions(stderr, "shell.sh", "node", "python3", "--lockstep", "without --virtual-time")
      assert.strictEqual(exitCode, 3)
    })
  )
})
