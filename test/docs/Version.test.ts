/**
 * The package, its executable and its manual name one version.
 */
import { readFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import manifest from "../../package.json" with { type: "json" }
import { live, root, run } from "../process/Executable.ts"

const firstIn = (text: string, pattern: RegExp) => pattern.exec(text)?.[1]

const page = (name: string) => readFileSync(`${root}/docs/${name}`, "utf8")

describe("the version", () => {
  it.live(
    "--version, the changelog and the file that the library manual installs have the version of the package",
    () =>
      live(
        Effect.gen(function* () {
          const { exitCode, stdout } = yield* run("", { args: ["--version"] })
          assert.strictEqual(exitCode, 0)
          const versions = [
            firstIn(stdout, /(\d+\.\d+\.\d+)/),
            firstIn(page("CHANGELOG.md"), /^## (\d.+)$/m),
            firstIn(page("library/README.md"), /maelstrom-gossip-([\d.]+)\.tgz/)
          ]
          assert.deepStrictEqual(versions, [manifest.version, manifest.version, manifest.version])
        })
      )
  )
})
