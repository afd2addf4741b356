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

const fields = "value,live,reached,messages,mean_ms,last_ms,hops,last_round,to_50_ms,to_99_ms,to_99_9_ms"

it.live("the table, the CSV and the JSON of spread have the same figures, and a value that dies out exits with 0", () =>
  live(
    Effect.gen(function* () {
      const flags = `${small} --loss 0.2 --vary fanout=0,2.5`
      const text = yield* spread(flags)
      const csv = yield* spread(`${flags} --csv`)
      const json = yield* spread(`${flags} --json`)
      assert.deepStrictEqual([text.exitCode, text.stderr, csv.stderr], [0, "", ""])
      const objects = json.lines.map((line) => JSON.parse(line))
      const values = objects.slice(0, 8)
      assert.deepStrictEqual(csv.lines, [
        `fanout,${fields}`,
        ...values.map((outcome) => [outcome.variant.fanout, ...fields.split(",").map((key) => outcome[key])].join())
      ])
      const shares = values.slice(4).map(({ reached }) => reached / 200)
      const mean = shares.reduce((sum, share) => sum + share) / 4
      const error = Math.sqrt(shares.reduce((sum, share) => sum + (share - mean) ** 2, 0) / 3 / 4)
      const [, second = 0] = shares.toSorted((a, b) => a - b)
      const [shown, twoErrors, median] = [mean, 2 * error, second].map((x) => (100 * x).toFixed(1))
      assertMentions(text.stdout, "20 % loss", "2.5", "0/4", `${shown} % ± ${twoErrors}`, `${median} %`)
      assert.deepStrictEqual(objects[9].variant, { fanout: 2.5 })
      const { coverage, coverage_median } = objects[9].summary
      assert.closeTo(coverage.mean, mean, 1e-12)
      assert.closeTo(coverage.standard_error, error, 1e-12)
      assert.closeTo(coverage_median, second, 1e-12)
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

it.live("a flag of rounds applies to the variants that have rounds, whose figures replace those of arrival", () =>
  live(
    Effect.gen(function* () {
      const flags = `${small} --fanout 1 --rounds 30 --stop-after 9 --vary mode=forward,push,pull`
      const { exitCode, stdout } = yield* spread(flags)
      assert.strictEqual(exitCode, 0)
      assert.match(stdout, /round +99 %\nforward .* — +—\n/)
      assert.notInclude(stdout, "arrival,")
      const { lines } = yield* spread(`${flags} --csv --show last_round,coverage`)
      assert.strictEqual(lines[0], "mode,value,last_round,coverage")
      assert.match(lines[9] ?? "", /^pull,0,\d+,1$/)
    })
  )
)

it.live.each([
  { flags: "--stop-after 1 --vary mode=push,pull", facts: ["--stop-after", "push"], ignoring: "pull" },
  { flags: "--rounds 3 --vary mode=forward,push,pull", facts: ["--rounds", "push", "pull"], ignoring: "forward" },
  { flags: "--vary degree=2,4 --vary topology=line,random", facts: ["--degree", "random"], ignoring: "line" }
])("with $flags, the table and the CSV say to which variants the flag applies", ({ facts, flags, ignoring }) =>
  live(
    Effect.gen(function* () {
      const { stderr } = yield* spread(`${small} ${flags} --csv`)
      assertMentions(stderr, ...facts)
      assert.notInclude(stderr, ignoring)
      assert.include((yield* spread(`${small} ${flags}`)).stdout, stderr.trim())
    })
  )
)

it.live("--out writes each infection curve at its own resolution, whatever stands beside it", () =>
  live(
    Effect.gen(function* () {
      const curveOf = Effect.fnUntraced(function* (latencies: string) {
        const folder = yield* emptyFolder
        yield* spread(`--node-count 4 --values 1 --fanout 3 --vary latency=${latencies} --out ${folder}`)
        return (yield* file(folder, "curve.csv")).split("\n").slice(0, 4)
      })
      const expected = ["latency,ms,coverage", "2,0,0.25", "2,1,0.25", "2,2,1"]
      assert.deepStrictEqual([yield* curveOf("2,3"), yield* curveOf("2,60000")], [expected, expected])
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
  ["--rounds 3", "--rounds"],
  ["--vary round-ms=50,100", "--round-ms"],
  ["--stop-after 2 --vary mode=pull,push-pull", "--stop-after"],
  ["--mode push --round-ms 0", "--round-ms"],
  ["--show residue", "to_99_ms"],
  ["--show hops --json", "--show"],
  ["--mode push --runs 20", "--values"],
  ["--nodes 20", "--node-count"],
  ["--zones 3", "--zone-latency"],
  ["--vary seed=1,2", "--seed"],
  ["--csv --json", "--csv"]
])("spread %s is refused, and the error names the flag", ([flags = "", fact = ""]) =>
  live(Effect.map(spread(flags), (result) => assertRefused(result, fact)))
)
