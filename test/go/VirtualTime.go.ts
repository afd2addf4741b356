/**
 * Nodes in Go, in virtual time.
 */
import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync } from "node:fs"
import { tmpdir } from "node:os"
import { afterAll, beforeAll, describe } from "@effect/vitest"
import { conformance, nodeFolder } from "../harness/drivers/lockstep/Conformance.ts"

describe("Go in lock-step", () => {
  let folder = ""
  beforeAll(() => {
    folder = mkdtempSync(`${tmpdir()}/probe-`)
    execFileSync("go", ["build", "-o", "probe.wasm", `${nodeFolder}/probe.go`], {
      cwd: folder,
      env: { ...process.env, GOOS: "js", GOARCH: "wasm" }
    })
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  conformance("WebAssembly", () => `${folder}/probe.wasm`)
})
