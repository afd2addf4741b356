/**
 * Nodes in Go, in virtual time.
 */
import { execFileSync } from "node:child_process"
import { mkdtempSync, rmSync, writeFileSync } from "node:fs"
import { tmpdir } from "node:os"
import { afterAll, assert, beforeAll, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { conformance, nodeFolder, runEcho } from "../harness/drivers/lockstep/Conformance.ts"
import { assertMentions } from "../Mentions.ts"

describe("Go in lock-step", () => {
  let folder = ""
  const build = (name: string, source: string) => {
    execFileSync("go", ["build", "-o", `${name}.wasm`, source], {
      cwd: folder,
      env: { ...process.env, GOOS: "js", GOARCH: "wasm" }
    })
    return `${folder}/${name}.wasm`
  }
  /** Builds a program that imports a package, and runs one statement. */
  const buildStatement = (imported: string, statement: string) => {
    writeFileSync(`${folder}/main.go`, `package main\nimport "${imported}"\nfunc main() { ${statement} }\n`)
    return build("main", "main.go")
  }
  beforeAll(() => {
    folder = mkdtempSync(`${tmpdir()}/probe-`)
    build("probe", `${nodeFolder}/probe.go`)
  })
  afterAll(() => rmSync(folder, { recursive: true }))

  conformance("WebAssembly", () => `${folder}/probe.wasm`)

  it.live.each([
    ["os.StartProcess", "os", `os.StartProcess("/bin/true", nil, &os.ProcAttr{})`],
    ["os/exec", "os/exec", `exec.Command("true").Run()`],
    ["os.Pipe", "os", "for _, pipe := range []func() (*os.File, *os.File, error){os.Pipe} { pipe() }"],
    ["net.Dial", "net", `net.Dial("tcp", "127.0.0.1:0")`],
    ["net.DialTimeout", "net", `net.DialTimeout("tcp", "127.0.0.1:0", 1)`]
  ] as const)(
    "a call of %s is reported as unsupported in virtual time, even if the program ignores its error",
    ([name, imported, statement]) =>
      Effect.map(runEcho(buildStatement(imported, statement)), ({ unsupported }) =>
        assertMentions(unsupported?.reason, name)
      )
  )

  it.live("the error for a Go program that never waits advises a native build, not dropping --virtual-time", () =>
    Effect.gen(function* () {
      const program = buildStatement("os", "for os.Args != nil {}")
      const { failures = [], unsupported } = yield* runEcho(program, { stepTimeoutMs: 2000 })
      for (const text of [unsupported?.message, failures[0]?.text]) {
        assertMentions(text, "never waits", "native build")
        assert.notInclude(text, "--virtual-time")
      }
    })
  )

  it.live("an HTTP request is reported as unsupported in virtual time, even if the program ignores its error", () =>
    Effect.map(runEcho(buildStatement("net/http", `http.Get("http://127.0.0.1:0")`)), ({ unsupported }) =>
      assertMentions(unsupported?.reason, "HTTP")
    )
  )
})
