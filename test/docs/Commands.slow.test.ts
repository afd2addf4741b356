/** The commands of docs/tester/GLOMERS.md are accepted, and the sweeps over K print what the manual shows. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { run } from "../cli/CommandLine.ts"
import { file, lib, live, root, run as runFile } from "../process/Executable.ts"

describe("the page on Gossip Glomers", () => {
  it.live("each command on the Gossip Glomers page parses, and tries to start the node", () =>
    live(
      Effect.gen(function* () {
        const page = yield* FileSystem.FileSystem.use((fs) => fs.readFileString(`${root}/docs/tester/GLOMERS.md`))
        // Each row of the table gives a command with the challenge's name, and one with its flags.
        const commands = [...page.matchAll(/^\| (\w+)[^|]*\| `(-w .*)`/gm)]
          .flatMap(([, name, flags]) => [`--challenge ${name}`, flags])
          .map((flags) => `test ${flags} --bin ./node.py`)
        assert.isNotEmpty(commands)
        // Each run waits a moment for the failures of further nodes.
        yield* Effect.forEach(
          commands,
          Effect.fnUntraced(function* (command) {
            const { exitCode, stdout } = yield* run(command.split(" "))
            assert.strictEqual(exitCode, 3, command)
            assert.include(stdout, "did not start: there is no such file")
          }),
          { concurrency: "unbounded" }
        )
      })
    )
  )
})

/** The commands of a page that are followed by a table, each as its arguments. */
const tablesOf = (page: string) =>
  Array.from(page.matchAll(/```sh\n(dist[^`]*)```\n\n```text\n([^`]*)```/g), ([, command = "", table = ""]) => ({
    args: command
      .trim()
      .split(/[\s\\]+/)
      .slice(1),
    table
  }))

it.live.each(["docs/gossip/README.md", "docs/gossip/SIMULATOR.md", "docs/gossip/SPREAD.md"])(
  "the commands of %s print the tables that it shows",
  (name) =>
    live(
      Effect.gen(function* () {
        const tables = tablesOf(yield* file(root, name))
        assert.isNotEmpty(tables)
        for (const { args, table } of tables) assert.include((yield* run(args)).stdout, table)
      })
    )
)

it.live("SPREAD.md shows what its program prints", () =>
  live(
    Effect.gen(function* () {
      const page = yield* file(root, "docs/gossip/SPREAD.md")
      yield* lib
      const { stdout } = yield* runFile("", { folder: `${root}/docs/examples`, file: "threshold.ts" })
      assert.include(page, stdout.split("\n\n")[1] ?? assert.fail("the program prints no table"))
    })
  )
)
