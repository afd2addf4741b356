/**
 * `test --virtual-time`, with the built executable.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { live, root, run } from "./Executable.ts"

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

  it.live("several runs at once print what one run at a time prints, and real time refuses them", () =>
    Effect.gen(function* () {
      const withJobs = (jobs: number) =>
        test(
          "process/nodes/echo.cjs",
          `-w echo --node-count 2 --vary rate=300,5 --time-limit 5 --runs 2 --json --jobs ${jobs}`
        )
      const alone = yield* withJobs(1)
      assert.deepStrictEqual([alone.exitCode, yield* withJobs(4)], [0, alone])
      const { exitCode, stderr } = yield* live(run("", { args: "test --bin ./node --jobs 2".split(" ") }))
      assertMentions(stderr, "--jobs", "--virtual-time")
      assert.strictEqual(exitCode, 2)
    })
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
