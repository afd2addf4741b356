/**
 * `search --bin`, with the built executable.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { emptyFolder, file, live, run } from "./Executable.ts"
import { bin } from "./Breaks.ts"

const search = Effect.fnUntraced(function* (mode: string) {
  const folder = yield* emptyFolder
  const flags = "-w echo --rate 5 --time-limit 1 --runs 20 --jobs 1 --json".split(" ")
  const { exitCode, stdout } = yield* run("", {
    args: ["search", "--bin", bin, ...flags, "--out", folder, "--", mode],
    // Unlike the flag, the variable is allowed.
    env: { MAELSTROM_GOSSIP_FANOUT: "3" }
  })
  return { exitCode, found: JSON.parse(stdout), script: JSON.parse(yield* file(folder, "script.json")) }
})

describe("search --bin", () => {
  it.live("a crash shrinks to one with the same exception, which is shown", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, found, script } = yield* search("crashes")
        assert.deepStrictEqual([exitCode, script.nodes.length, script.requests.length], [1, 2, 1])
        assert.include(found.evidence.join("\n"), "Error: planted")
      })
    )
  )
})
