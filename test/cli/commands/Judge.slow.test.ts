/**
 * `judge` with a history that does not fit into memory.
 */
import { gzipSync } from "node:zlib"
import { describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertRefused, live, run } from "../../process/Executable.ts"
import { ok } from "../../harness/readers/Fixtures.ts"

describe("the executable's judge", () => {
  it.live("says how to get more memory when a history outgrows the heap", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const file = yield* fs.makeTempFileScoped()
        const member = gzipSync(ok(0, "read", "nil", `[${"[] ".repeat(50_000)}]`))
        yield* fs.writeFile(file, Buffer.concat(Array.from({ length: 1000 }, () => member)))
        const env = { NODE_OPTIONS: "--max-old-space-size=160" }
        assertRefused(yield* run("", { args: ["judge", file], env }), "--max-old-space-size")
      })
    )
  )
})
