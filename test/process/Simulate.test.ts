/**
 * `simulate` as a process: Ctrl-C. Its output and files are tested in-process, in `test/cli`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { awaitPath, emptyFolder, live, start } from "./Executable.ts"

describe("output", () => {
  it.live("Ctrl-C ends a single run, prints nothing, and leaves its folder as it was, exit code 130", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/out`
        const args = ["simulate", "--time-limit", "86400", "--out", folder]
        const { exitCode, rest, signal } = yield* start({ args })
        yield* awaitPath(folder)
        const fs = yield* FileSystem.FileSystem
        yield* fs.writeFileString(`${folder}/operations.jsonl`, "of somebody else")
        yield* signal("SIGINT")
        assert.deepStrictEqual(yield* rest, { lines: [], log: [] })
        assert.strictEqual(yield* exitCode, 130)
        assert.deepStrictEqual(yield* fs.readDirectory(folder), ["operations.jsonl"])
      })
    )
  )
})
