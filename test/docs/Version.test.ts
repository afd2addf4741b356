/**
 * The package, its executable and its manual name one version.
 */
import { readFileSync } from "node:fs"
import { execFileSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"
import manifest from "../../package.json" with { type: "json" }
import { root } from "../process/Executable.ts"

const firstIn = (text: string, pattern: RegExp) => pattern.exec(text)?.[1]

const page = (name: string) => readFileSync(`${root}/docs/${name}`, "utf8")

describe("the version", () => {
  it("--version, the changelog and the file that the library manual installs have the version of the package", () => {
    const printed = execFileSync(process.execPath, [`${root}/dist/maelstrom-gossip.cjs`, "--version"], {
      encoding: "utf8"
    })
    const versions = [
      firstIn(printed, /(\d+\.\d+\.\d+)/),
      firstIn(page("CHANGELOG.md"), /^## (.+)$/m),
      firstIn(page("LIBRARY.md"), /maelstrom-gossip-([\d.]+)\.tgz/)
    ]
    assert.deepStrictEqual(versions, [manifest.version, manifest.version, manifest.version])
  })
})
