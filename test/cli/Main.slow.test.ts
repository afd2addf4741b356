/** The examples in the help of the commands run. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { live } from "../process/Executable.ts"
import { run } from "./CommandLine.ts"

describe("the help", () => {
  it.live.each([{ command: "simulate" }, { command: "plan" }])("$command --help has examples that run", ({ command }) =>
    live(
      Effect.gen(function* () {
        const { lines } = yield* run([command, "--help"])
        const examples = lines.filter((line) => new RegExp(`^ {2}\\S+ ${command} --`).test(line))
        assert.isNotEmpty(examples)
        const fs = yield* FileSystem.FileSystem
        for (const example of examples) {
          const folder = yield* fs.makeTempDirectoryScoped()
          const args = example.replace("--out run", `--out ${folder}`).trim().split(" ").slice(1)
          assert.strictEqual((yield* run([...args, "--time-limit", "4"])).exitCode, 0, example)
        }
      })
    )
  )
})
