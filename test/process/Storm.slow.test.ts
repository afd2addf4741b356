/** What `test` says of a message storm, with the built executable. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { live, root, run } from "./Executable.ts"

const bin = `${root}test/harness/drivers/process/nodes/storm.cjs`

const test = (flags: string) =>
  live(run("", { args: ["test", "--bin", bin, ...`-w echo --node-count 1 --time-limit 1 ${flags}`.split(" ")] }))

it.live("several runs in virtual time warn of a storm once, on standard error, and pass if it ends", () =>
  Effect.gen(function* () {
    const { exitCode, stderr, stdout } = yield* test("--virtual-time --runs 2 -- 1000")
    assert.lengthOf(stderr.match(/message storm/g) ?? [], 1)
    assert.notInclude(stdout, "storm")
    assert.strictEqual(exitCode, 0)
  })
)

it.live("in real time, the report of a failed run begins with the storm, and does not blame the machine", () =>
  Effect.gen(function* () {
    const { exitCode, stderr, stdout } = yield* test("-- 12000 silent")
    assertMentions(stdout, "message storm", "copies", "rumor", "requests", "NOT VALID")
    assert.notInclude(stdout, "machine")
    assert.notInclude(stderr, "message storm")
    assert.strictEqual(exitCode, 1)
  })
)

const circle = (flags: string) => {
  const node = `${root}test/harness/drivers/process/nodes/circle.cjs`
  return live(run("", { args: ["test", "--bin", node, ...`-w broadcast --node-count 2 ${flags}`.split(" ")] }))
}

it.live("in virtual time, a value that circles gets the early warning, and the valid report repeats it", () =>
  Effect.gen(function* () {
    const { exitCode, stderr, stdout } = yield* circle("--virtual-time --time-limit 1 --rate 3 --latency 15")
    assertMentions(stderr, "message storm", "pass", "Ctrl-C")
    assertMentions(stdout, "coverage", "warning", "message storm", "pass", "valid, complete")
    assert.strictEqual(exitCode, 0)
  })
)

it.live("in real time, several runs whose values circle pass, and warn of a storm once", () =>
  Effect.gen(function* () {
    const { exitCode, stderr } = yield* circle("--runs 2 --time-limit 2 --rate 15 --latency 2")
    assert.lengthOf(stderr.match(/message storm/g) ?? [], 1)
    assertMentions(stderr, "message storm", "different", "copies", "pass")
    assert.strictEqual(exitCode, 0)
  })
)
