/**
 * The file of `simulate --script`, in the encodings that editors use.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertRefused, emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const script = '500 cut-off n4\n1000 broadcast n4 {"größe": 17}\n'

/** Simulates the script in a file with these bytes. */
const runScript = Effect.fnUntraced(function* (bytes: Uint8Array) {
  const file = `${yield* emptyFolder}/script.txt`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFile(file, bytes))
  return { file, ...(yield* run(["simulate", "--time-limit", "2", "--json", "--script", file])) }
})

describe("--script", () => {
  it.live("--script ignores a byte order mark and CRLF", () =>
    live(
      Effect.gen(function* () {
        const plain = yield* runScript(Buffer.from(script))
        const windows = yield* runScript(Buffer.from(`\uFEFF${script.replaceAll("\n", "\r\n")}`))
        assert.strictEqual(plain.exitCode, 0)
        assert.strictEqual(windows.stdout, plain.stdout)
      })
    )
  )

  it.live("--script rejects a UTF-16 file and names the encoding", () =>
    live(
      Effect.gen(function* () {
        const { file, ...result } = yield* runScript(Buffer.from(`\uFEFF${script}`, "utf16le"))
        const why = "cannot be read: line 1: UTF-16, but text must be UTF-8; further UTF-16 lines are not reported"
        assertRefused(result, `--script: ${file} ${why}`)
      })
    )
  )
})
