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
