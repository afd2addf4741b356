/**
 * `test` with a node that answers later than clients wait. These tests take that time.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live, root, run } from "./Executable.ts"

const nodes = `${root}/test/harness/drivers/process/nodes`

/** Tests a node of that folder, with these flags. */
const test = (program: string, flags: string) =>
  run("", { args: ["test", "--bin", `${nodes}/${program}`, ...flags.split(" ")] })

it.live("a node that answers after six seconds answers nobody, exit code 1", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* test("late.cjs", "-w echo --node-count 1 --rate 20 --time-limit 7 -- 6000")
      assert.include(stdout, "no request echo succeeded")
      assert.match(stdout, /^n0 wrote echo_ok to c\d+, who had left at [\d,]+ ms without an answer/m)
      assert.notInclude(stdout, "answered too late")
      assert.match(stdout, /^verdict +NOT VALID/m)
      assert.strictEqual(exitCode, 1)
    })
  )
)

it.live("an answer after six seconds is named with its line also where clients stay for it", () =>
  live(
    Effect.gen(function* () {
      const { stdout } = yield* test("late.cjs", "-w unique-ids --node-count 1 --rate 20 --time-limit 7 -- 6000")
      assert.match(stdout, /^n0 answered too late, after [\d,]+ ms, in line 2 of its output:\n.*c0 → n0/m)
    })
  )
)
