/**
 * The files that `--vary` writes with `--out`.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertRefused, dist, emptyFolder, file, live, run } from "../../process/Executable.ts"
import { brief, simulate } from "../CommandLine.ts"

it.live("the page's command repeats the comparison, and --force removes the runs of an earlier one", () =>
  live(
    Effect.gen(function* () {
      const fs = yield* FileSystem.FileSystem
      const folder = yield* emptyFolder
      const { stdout } = yield* simulate(`${brief} --runs 2 --vary latency=1,2,3 --out ${folder}`)
      const [, flags = ""] = /<pre>.* simulate (.*)<\/pre>/.exec(yield* file(folder, "index.html")) ?? []
      assert.strictEqual((yield* simulate(flags)).stdout, stdout)
      assert.strictEqual((yield* simulate(`${brief} --out ${folder}`)).exitCode, 3)
      yield* fs.writeFileString(`${folder}/variant-2/notes.txt`, "mine")
      yield* simulate(`${brief} --vary latency=1 --out ${folder} --force`)
      assert.sameMembers(yield* fs.readDirectory(folder), ["curve.csv", "index.html", "variant-1", "variant-2"])
      assert.deepStrictEqual(yield* fs.readDirectory(`${folder}/variant-2`), ["notes.txt"])
      // The variants replay one script, and differ in a flag of the node.
      const replay = `--script ${folder}/variant-1/script.json`
      assert.lengthOf((yield* simulate(`${replay} --json --vary fanout=1,2`)).lines, 4)
      assertRefused(yield* simulate(`${replay} --vary latency=0,5`), "--latency", "script")
    })
  )
)

it.live("test compares two networks, with a CSV line for each run and the infection curves on the page", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const node = `--bin ${yield* dist}/maelstrom-gossip.cjs --virtual-time`
      const flags = `test -w broadcast ${node} --latency 50 --rate 50 --time-limit 2 --vary network=ideal,maelstrom`
      const { lines } = yield* run("", { args: `${flags} --csv --out ${folder}`.split(" ") })
      const [header = [], ideal = [], maelstrom = []] = lines.map((line) => line.split(","))
      assert.deepStrictEqual([header[0], ideal[0], maelstrom[0]], ["network", "ideal", "maelstrom"])
      assert.notDeepEqual(ideal.slice(1), maelstrom.slice(1))
      assert.include(yield* file(folder, "index.html"), 'id="curves"')
    })
  )
)
