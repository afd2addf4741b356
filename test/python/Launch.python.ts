/**
 * How a Python program is started in virtual time, and what it may start itself.
 */
import { execFileSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { nodeFolder } from "../harness/drivers/lockstep/Conformance.ts"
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
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        yield* fs.writeFileString(`${folder}/compileall.py`, 'open(__file__ + ".imported", "w").close()')
        const { stdout } = yield* test("raise SystemExit(7)", folder)
        assert.include(stdout, "code 7")
        assert.isFalse(yield* fs.exists(`${folder}/compileall.py.imported`))
      })
    )
  )

  it.live("python3 -m runs a module", () =>
    live(
      Effect.gen(function* () {
        const python = execFileSync("python3", ["-c", "import sys; print(sys.executable, end='')"], {
          encoding: "utf8"
        })
        const flags = "test --virtual-time -w echo --node-count 1 --time-limit 1 --json".split(" ")
        const env = { PYTHONPATH: nodeFolder, PYTHONDONTWRITEBYTECODE: "1" }
        const { stdout } = yield* run("", { args: [...flags, "--bin", python, "--", "-m", "waits"], env })
        assert.isAbove(JSON.parse(stdout).by_type.echo_ok, 0)
      })
    )
  )

  it.live("a fork is refused, with the reason", () =>
    live(
      Effect.gen(function* () {
        const source = "import os\nos.fork()"
        const { exitCode, stderr, stdout } = yield* test(source, yield* emptyFolder)
        assert.include(stdout + stderr, "forks a child process")
        assert.notInclude(stdout + stderr, "launcher")
        assert.strictEqual(exitCode, 3)
      })
    )
  )
})
