/**
 * `test` with a node that replies after the client timeout. These tests wait that long in real time.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { live, root, run } from "./Executable.ts"

const nodes = `${root}/test/harness/drivers/process/nodes`

/** Runs `test` on a node from that folder, with these flags. */
const test = (program: string, flags: string) =>
  run("", { args: ["test", "--bin", `${nodes}/${program}`, ...flags.split(" ")] })

it.live("a node that replies after six seconds is ignored from then on, exit code 1", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* test("late.cjs", "-w echo --node-count 1 --rate 20 --time-limit 7 -- 6000")
      assert.match(stdout, /^never-succeeded.*: no echo succeeded/m)
      assert.match(
        stdout,
        /^warning, misaddressed: n0 wrote echo_ok to c\d+, who had left at [\d,]+ ms\s+without an answer/m
      )
      assert.notInclude(stdout, "answered too late")
      assert.match(stdout, /^verdict +NOT VALID/m)
      assert.strictEqual(exitCode, 1)
    })
  )
)

it.live("a reply after six seconds is reported with its line even if the workload accepts late replies", () =>
  live(
    Effect.gen(function* () {
      const { stdout } = yield* test("late.cjs", "-w unique-ids --node-count 1 --rate 20 --time-limit 7 -- 6000")
      assertMentions(stdout, "n0", "too late", "line 2", "c0 → n0", "n0 → c0")
    })
  )
)
