/**
 * How a Python program is started in virtual time, and what it may start itself.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, live, run } from "../process/Executable.ts"

/** Tests a program of this source, with this folder as the temporary one. */
const test = Effect.fnUntraced(function* (source: string, temporary: string) {
  const fs = yield* FileSystem.FileSystem
  const bin = `${yield* emptyFolder}/node.py`
  yield* fs.writeFileString(bin, `#!/usr/bin/env python3\n${source}\n`, { mode: 0o755 })
  const args = ["test", "--virtual-time", "--bin", bin, "-w", "echo", "--node-count", "1"]
  return yield* run("", { args, env: { TMPDIR: temporary } })
})

describe("starting Python in virtual time", () => {
  it.live("nothing is imported from the temporary folder", () =>
    live(
      Effect.gen(function* () {
        const [fs, folder] = [yield* FileSystem.FileSystem, yield* emptyFolder]
        yield* fs.writeFileString(`${folder}/compileall.py`, 'open(__file__ + ".imported", "w").close()')
        const { stdout } = yield* test("raise SystemExit(7)", folder)
        assert.include(stdout, "code 7")
        assert.isFalse(yield* fs.exists(`${folder}/compileall.py.imported`))
      })
    )
  )

  it.live("a subprocess is refused, with the reason", () =>
    live(
      Effect.gen(function* () {
        const source = 'import subprocess\nsubprocess.run(["sleep", "0.1"], capture_output=True)'
        const { exitCode, stderr, stdout } = yield* test(source, yield* emptyFolder)
        assert.include(stdout + stderr, "cannot start a subprocess")
        assert.strictEqual(exitCode, 3)
      })
    )
  )
})
