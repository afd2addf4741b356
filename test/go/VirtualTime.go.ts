/**
 * Nodes in Go, in virtual time.
 */
import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { afterAll, beforeAll, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { conformance, nodeFolder, runEcho } from "../harness/drivers/lockstep/Conformance.ts"
import { assertMentions } from "../Mentions.ts"

describe("Go in lock-step", () => {
  let folder = ""
  beforeAll(() => {
    folder = mkdtempSync(`${tmpdir()}/probe-`)
    for (const name of ["probe", "child"]) {
      execFileSync("go", ["build", "-o", `${name}.wasm`, `${nodeFolder}/${name}.go`], {
        cwd: folder,
        env: { ...process.env, GOOS: "js", GOARCH: "wasm" }
      })
    }
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  conformance("WebAssembly", () => `${folder}/probe.wasm`)

  it.live("a program that starts a child process is refused before it fails to", () =>
    Effect.map(Effect.flip(runEcho(`${folder}/child.wasm`)), ({ message }) =>
      assertMentions(message, "os.StartProcess")
    )
  )
})
