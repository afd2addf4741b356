/**
 * What the executable says about why nodes fail.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, file, live, root, run } from "./Executable.ts"

const panics = ["--virtual-time", "-w", "g-set", "--bin", `${root}test/harness/drivers/process/nodes/panics.cjs`]

describe("the cause of a failure", () => {
  it.live.each([
    ["test", "--time-limit", "2"],
    ["search", "--runs", "1"]
  ])("%j shows the panic of a thread, on the terminal and in its files", ([command = "", ...flags]) =>
    live(
      Effect.gen(function* () {
        const out = yield* emptyFolder
        const { exitCode, stdout } = yield* run("", {
          args: [command, ...panics, ...flags, "--node-count", "2", "--out", out]
        })
        assert.strictEqual(exitCode, 1)
        for (const text of [stdout, yield* file(out, "index.html"), yield* file(out, "results.json")]) {
          assertMentions(text.replaceAll(/\s+/g, " "), "src/gossip.rs:41:18: no topology")
        }
      })
    )
  )

  it.live("a panic is not shown if the run passes", () =>
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* live(
        run("", { args: ["test", ...panics, "--time-limit", "2", "--node-count", "1"] })
      )
      assert.strictEqual(exitCode, 0)
      assert.notInclude(stdout, "panicked")
    })
  )

  it.live.each([
    [
      "cargo run --release",
      "cargo build --release, and use --bin target/release/NAME -- -v, where NAME is one of echo, kafka"
    ],
    ["cargo run --bin kafka -- x", "--bin target/release/kafka -- x -v"],
    ["go run .", "go build"]
  ])("%j as --bin gets the advice to build first", ([bin = "", advice = ""]) =>
    live(
      Effect.gen(function* () {
        const cwd = yield* emptyFolder
        const targets = Object.entries({ echo: "bin", kafka: "bin", shared: "lib" }).map(([name, kind]) => ({
          name,
          kind: [kind]
        }))
        const metadata = JSON.stringify({ target_directory: `${cwd}/target`, packages: [{ targets }] })
        yield* FileSystem.FileSystem.use((fs) =>
          fs.writeFileString(`${cwd}/cargo`, `#!/bin/sh\necho '${metadata}'\n`, { mode: 0o755 })
        )
        const env = { PATH: `${cwd}:${process.env["PATH"]}` }
        const { exitCode, stderr } = yield* run("", { args: ["test", "--bin", bin, "--", "-v"], cwd, env })
        assert.include(stderr, advice)
        assert.strictEqual(exitCode, 3)
      })
    )
  )
})
