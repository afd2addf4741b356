/** The commands of docs/GLOMERS.md are accepted, and the sweep over K prints what the manual shows. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { run } from "../cli/CommandLine.ts"
import { file, live, root } from "../process/Executable.ts"

describe("the page on Gossip Glomers", () => {
  it.live("each command on the Gossip Glomers page parses, and tries to start the node", () =>
    live(
      Effect.gen(function* () {
        const page = yield* FileSystem.FileSystem.use((fs) => fs.readFileString(`${root}/docs/GLOMERS.md`))
        const commands = [...page.matchAll(/^maelstrom-gossip (?<args>test .*--bin \.\/node\.py.*)$/gm)]
        assert.isNotEmpty(commands)
        // Each run waits a moment for the failures of further nodes.
        yield* Effect.forEach(
          commands,
          Effect.fnUntraced(function* ({ groups }) {
            const { exitCode, stdout } = yield* run((groups?.["args"] ?? "").split(" "))
            assert.strictEqual(exitCode, 3, groups?.["args"])
            assert.include(stdout, "did not start: there is no such file")
          }),
          { concurrency: "unbounded" }
        )
      })
    )
  )
})

it.live("the sweep over K prints the table in SIMULATOR.md, and the coverage that the README states", () =>
  live(
    Effect.gen(function* () {
      const [readme, manual] = [yield* file(root, "README.md"), yield* file(root, "docs/SIMULATOR.md")]
      const [, command = "", table] = /```sh\n([^`]*--vary fanout[^`]*)```\n\n```text\n([^`]*)```/.exec(manual) ?? []
      assert.include(readme, command)
      const { stdout } = yield* run(
        command
          .trim()
          .split(/[\s\\]+/)
          .slice(1)
      )
      assert.include(stdout, table ?? assert.fail("the manual shows no table"))
      assert.include(readme, `${/^2 .*? ([\d.]+ %)/m.exec(stdout)?.[1]} of the nodes with K = 2`)
    })
  )
)
