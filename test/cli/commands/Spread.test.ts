/**
 * The command `spread`.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

const spread = (flags: string) => run(["spread", ...flags.split(" ")])

const small = "--node-count 200 --values 4"

it.live("the table, the CSV and the JSON of spread have the same figures, and a value that dies out exits with 0", () =>
  live(
    Effect.gen(function* () {
      const flags = `${small} --loss 0.2 --vary fanout=0,2.5`
      const [text, csv, json] = [
        yield* spread(flags),
        yield* spread(`${flags} --csv`),
        yield* spread(`${flags} --json`)
      ]
      assert.deepStrictEqual([text.exitCode, text.stderr, csv.stderr], [0, "", ""])
      const objects = json.lines.map((line) => JSON.parse(line))
      const values = objects.slice(0, 8)
      assert.deepStrictEqual(csv.lines, [
        "fanout,value,live,reached,messages,mean_ms,last_ms,hops",
        ...values.map(({ variant, ...outcome }) => [variant.fanout, ...Object.values(outcome)].join())
      ])
      const shares = values.slice(4).map(({ reached }) => reached / 200)
      const mean = shares.reduce((sum, share) => sum + share) / 4
      const error = Math.sqrt(shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / 3 / 4)
      const [, second = 0, third = 0] = shares.toSorted((a, b) => a - b)
      const [shown, twoErrors, median] = [mean, 2 * error, (second + third) / 2].map((x) => (100 * x).toFixed(1))
      assertMentions(text.stdout, "20 % loss", "2.5", "0/4", `${shown} % ± ${twoErrors}`, `${median} %`)
      assert.deepStrictEqual(objects[9].variant, { fanout: 2.5 })
      const { coverage, coverage_median } = objects[9].summary
      assert.closeTo(coverage.mean, mean, 1e-12)
      assert.closeTo(coverage.standard_error, error, 1e-12)
      assert.closeTo(coverage_median, (second + third) / 2, 1e-12)
    })
  )
)

it.live("--degree applies to the variants whose graph is random", () =>
  live(
    Effect.gen(function* () {
      const { lines } = yield* spread(`${small} --csv --degree 2 --vary topology=line,random`)
      const alone = yield* spread(`${small} --csv --degree 2 --topology random`)
      assert.deepStrictEqual(
        lines.slice(5),
        alone.lines.slice(1).map((line) => `random,${line}`)
      )
    })
  )
)

it.live("a comparison of topologies warns if their defaults of K differ", () =>
  live(
    Effect.gen(function* () {
      assertMentions((yield* spread(`${small} --vary topology=total,grid`)).stdout, "warning", "--fanout")
      assert.notInclude((yield* spread(`${small} --vary topology=total,grid --fanout 2`)).stdout, "warning")
    })
  )
)

it.live(
  "the heading has the share of the nodes that are really dead, and keeps the topology if its degree varies",
  () =>
    live(
      Effect.map(spread("--node-count 25 --dead 0.1 --topology random --vary degree=2,4"), ({ stdout }) =>
        assertMentions(stdout, "random topology", "8 % dead")
      )
    )
)

it.live("--out of spread writes the page and the CSV, and replaces them only with --force", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const flags = `${small} --vary dead=0,0.5 --out ${folder}`
      yield* spread(flags)
      assertMentions(yield* file(folder, "index.html"), "spread --node-count=200", "Infection curve")
      yield* FileSystem.FileSystem.use((fs) => fs.remove(`${folder}/index.html`))
      assert.strictEqual((yield* spread(flags)).exitCode, 3)
      const { stdout } = yield* spread(`${flags} --force --csv --seed 2`)
      assert.strictEqual(yield* file(folder, "spread.csv"), stdout)
    })
  )
)

it.live.each([
  ["--loss 30", "--loss"],
  ["--dead 1", "--dead"],
  ["--vary dead=0,1", "dead=1"],
  ["--fanout -1", "--fanout"],
  ["--node-count 10000001", "--node-count"],
  ["--node-count 10000000 --topology random --degree 1000", "--node-count"],
  ["--degree 8", "--degree"],
  ["--degree 4 --vary topology=line,grid", "--degree"],
  ["--degree 3 --topology random", "--degree"],
  ["--zones 3", "--zone-latency"],
  ["--vary seed=1,2", "--seed"],
  ["--csv --json", "--csv"]
])("spread %s is refused, and the error names the flag", ([flags = "", fact = ""]) =>
  live(Effect.map(spread(flags), (result) => assertRefused(result, fact)))
)
