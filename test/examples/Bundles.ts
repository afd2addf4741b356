/**
 * The examples as an executable, built with the exact commands from their README.
 */
import { assert } from "@effect/vitest"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Layer from "effect/Layer"
import * as ChildProcess from "effect/process/ChildProcess"
import { root } from "../process/Executable.ts"

const readme = Effect.flatMap(FileSystem.FileSystem, (fs) => fs.readFileString(`${root}/docs/examples/README.md`))

/** A shell function that replaces `npx` with the local binary, which takes a fifth of the time. */
export const npx = `npx() { "${root}/node_modules/.bin/$@"; }\n`

/** A temporary folder with the bundle, removed when the scope closes. */
export class Bundles extends Context.Service<Bundles, string>()("maelstrom-gossip/test/Bundles") {
  static readonly layer = Layer.effect(
    Bundles,
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* fs.makeTempDirectoryScoped()
      const commands = /^npx esbuild .*?(?=^```)/ms.exec(yield* readme)?.[0] ?? ""
      assert.include(commands, "build/examples")
      const shell = yield* ChildProcess.make("sh", ["-ec", npx + commands.replaceAll("build/examples", folder)], {
        cwd: root,
        stdout: "ignore",
        stderr: "ignore"
      })
      assert.strictEqual(Number(yield* shell.exitCode), 0)
      return folder
    })
  )
}
