/** The limits of the challenges 3d and 3e, at their real size. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Struct from "effect/Struct"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, file, live, run as execute } from "../../process/Executable.ts"
import { run, simulate } from "../CommandLine.ts"

it.live("a bare number runs all parts, and a missed limit fails its row, and judge, but not the verdict", () =>
  live(
    Effect.gen(function* () {
      const out = yield* emptyFolder
      const { exitCode, stderr, stdout } = yield* simulate(`--challenge 3 --profile frugal --out ${out}`)
      const rows = [...stdout.matchAll(/^(3\w) +1\/1 +1\/1 +(\d)\/1/gm)].map(([, name, passed]) => `${name} ${passed}`)
      assert.deepStrictEqual([exitCode, rows], [1, ["3a 1", "3b 1", "3c 1", "3d 0", "3e 1"]])
      assertMentions(stdout, "limits of 3e", "below 20", "warning", "3d", "median", "400 ms")
      assertMentions(stderr, "1 of 5", "simulate --challenge 3d --profile frugal --seed 1")
      assertMentions(yield* file(out, "index.html"), "4 of 5 passed")

      const folder = `${out}/variant-4`
      const { challenge, complete, net, valid } = JSON.parse(yield* file(folder, "results.json"))
      assert.deepStrictEqual([valid, complete, challenge.passed], [true, true, false])
      const messages = { key: "messages_per_request", value: net.servers.msgs_per_op, below: 30, met: true }
      assert.deepInclude(challenge.limits[0], messages)
      const [section] = /<section id="challenge">.*?<\/section>/s.exec(yield* file(folder, "index.html")) ?? []
      assertMentions(section, "below 30", "not below 400", "not below 600", "3d", "not passed")
      assert.match(yield* file(folder, "index.html"), /<h1>.*challenge not passed.*<\/h1>/)
      const judged = yield* run(["judge", folder])
      assertMentions(judged.stdout, "valid, complete", "NOT BELOW 400", "3d NOT PASSED")
      assert.deepStrictEqual([judged.exitCode, (yield* run(["judge", `${out}/variant-5`])).exitCode], [1, 0])
    })
  )
)

it.live("an executable passes a challenge in virtual time", () =>
  live(
    Effect.gen(function* () {
      const args = "test --challenge 1 --virtual-time --bin test/harness/drivers/process/nodes/echo.cjs".split(" ")
      const { exitCode, stdout } = yield* execute("", { args })
      assertMentions(stdout, "echo: 1 node", "valid, complete", "challenge 1 passed")
      assert.strictEqual(exitCode, 0)
    })
  )
)

it.live("3d passes only if a second run under partitions does, which is shown and saved only if it fails", () =>
  live(
    Effect.gen(function* () {
      const resultsOf = Effect.fnUntraced(function* (flags: string) {
        const out = yield* emptyFolder
        const { exitCode } = yield* simulate(`--challenge 3d ${flags} --out ${out}`)
        const { challenge, scenario } = JSON.parse(yield* file(out, "results.json"))
        return [exitCode, scenario.nemesis, challenge.limits.length, challenge.under_partitions]
      })
      assert.deepStrictEqual(yield* resultsOf("--seed 1"), [0, [], 3, true])
      assert.deepStrictEqual(yield* resultsOf("--nemesis partition"), [0, ["partition"], 0, true])
      const fragile = "--fanout 0 --rounds 1 --repair-interval-ms 0"
      assert.deepStrictEqual(yield* resultsOf(fragile), [1, ["partition"], 0, false])
    })
  )
)

it.live("--shrink shrinks the second run of 3d if only that run fails", () =>
  live(
    Effect.gen(function* () {
      const out = yield* emptyFolder
      const fragile = "--fanout 0 --rounds 1 --repair-interval-ms 0"
      const { exitCode } = yield* simulate(`--challenge 3d ${fragile} --shrink --out ${out}`)
      const { requests } = JSON.parse(yield* file(out, "script.json"))
      assert.deepStrictEqual([exitCode, requests.length], [1, 1])
    })
  )
)

it.live("executables that share a file get a warning, and under --challenge they fail", () =>
  live(
    Effect.gen(function* () {
      const outcomeWith = Effect.fnUntraced(function* (flags: string) {
        const bin = "test/harness/drivers/process/nodes/shares.cjs"
        const args = `test ${flags} --virtual-time --json --bin ${bin} -- ${yield* emptyFolder}/values`.split(" ")
        const { exitCode, stdout } = yield* execute("", { args })
        const { findings, valid } = JSON.parse(stdout)
        return { exitCode, valid, ...Struct.pick(findings[0], ["kind", "fails"]) }
      })
      const shared = { valid: true, kind: "shared-state" }
      assert.deepStrictEqual(yield* outcomeWith("-w broadcast --node-count 2 --time-limit 3"), {
        ...shared,
        exitCode: 0,
        fails: false
      })
      assert.deepStrictEqual(yield* outcomeWith("--challenge 3b"), { ...shared, exitCode: 1, fails: true })
    })
  )
)
