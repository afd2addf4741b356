/** `search` and `simulate --shrink` find a failure, and shrink its run. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { emptyFolder, file, live } from "../../process/Executable.ts"
import { neverRetries, run, simulate } from "../CommandLine.ts"

describe("search and --shrink", () => {
  it.live.each([
    "search --nemesis loss --jobs 2",
    "simulate --shrink --nemesis loss --loss-rate 0.9 --node-count 3 --runs 3"
  ])("%s writes a small script, prints a command that repeats it, and correct nodes pass it", (command) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const found = yield* run([...`${command} ${neverRetries}`.split(" "), "--out", folder])
        assert.strictEqual(found.exitCode, 1, found.stderr)
        assert.lengthOf(JSON.parse(yield* file(folder, "script.json")).requests, 1)
        assert.include(yield* file(folder, "index.html"), "<html")
        const [, ...again] = (found.lines.at(-1) ?? "").trim().split(" ")
        assert.strictEqual((yield* run(again)).exitCode, 1)
        assert.strictEqual((yield* simulate(`--script ${folder}/script.json --profile default`)).exitCode, 0)
      })
    )
  )

  it.live("search --availability total finds a failure, and shrinks it to one request and one fault", () =>
    live(
      Effect.gen(function* () {
        const command = "search -w echo --nemesis crash --availability total --jobs 1 --json"
        const { kind, script } = JSON.parse((yield* run([...command.split(" "), "--out", yield* emptyFolder])).stdout)
        assert.include(kind, "unavailable")
        assert.deepStrictEqual([script.requests.length, script.faults.length], [1, 1])
      })
    )
  )
})
