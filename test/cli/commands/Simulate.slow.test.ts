/** The `simulate` command, in tests that need several runs or a large run. */
import * as Zlib from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, file, live } from "../../process/Executable.ts"
import { brief, healthy, inOneLine, lossy, simulate } from "../CommandLine.ts"
import { decodeOutline } from "./Outline.ts"

describe("output", () => {
  it.live("the last of repeated flags counts, and --nemesis none means no faults", () =>
    live(
      Effect.gen(function* () {
        const alone = yield* simulate(`${healthy} --json --seed 7`)
        const repeated = yield* simulate(`${healthy} --json --nemesis none --seed 3 --json --seed 7 --nemesis none`)
        assert.strictEqual(repeated.stdout, alone.stdout)
      })
    )
  )

  it.live("node flags may follow --, as on Maelstrom's command line", () =>
    live(
      Effect.gen(function* () {
        const before = yield* simulate(`${healthy} --json --profile fast`)
        const behind = yield* simulate(`${healthy} --json -- --profile fast`)
        assert.strictEqual(behind.stdout, before.stdout)
        assert.notStrictEqual(behind.stdout, (yield* simulate(`${healthy} --json`)).stdout)
      })
    )
  )

  it.live("--nemesis takes spaces after the commas between faults", () =>
    live(
      Effect.gen(function* () {
        const close = yield* simulate(`${healthy} --nemesis pause,loss`)
        const apart = yield* simulate(healthy, "--nemesis", " pause, loss")
        assert.include(close.stdout, "faults:")
        assert.strictEqual(apart.stdout, close.stdout)
      })
    )
  )

  it.live("--runs prints one line per run with consecutive seeds, then mean, minimum and maximum", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines } = yield* simulate(`${healthy} --json --runs 3 --seed 5`)
        assert.lengthOf(lines, 4)
        const outlines = yield* Effect.forEach(lines.slice(0, 3), (line) => decodeOutline(line))
        assert.deepStrictEqual(
          outlines.map(({ seed }) => seed),
          [5, 6, 7]
        )
        const { summary } = yield* decodeSummary(lines[3] ?? "")
        const perOp = outlines.map(({ net }) => net.servers.msgs_per_op)
        assert.strictEqual(summary["net.servers.msgs_per_op"]?.min, Math.min(...perOp))
        assert.strictEqual(summary["net.servers.msgs_per_op"]?.max, Math.max(...perOp))
        const mean = perOp.reduce((sum, figure) => sum + figure, 0) / 3
        assert.approximately(summary["net.servers.msgs_per_op"]?.mean ?? 0, mean, 1e-9)
        assert.deepStrictEqual(summary["complete"], { mean: 1, min: 1, max: 1 })
        assert.notProperty(summary, "seed")
        assert.strictEqual(exitCode, 0)
        const alone = yield* simulate(`${healthy} --json --seed 6`)
        assert.strictEqual(alone.lines[0], lines[1])
      })
    )
  )
})

describe("--explain", () => {
  it.live("--explain shows when, how and from whom nodes learned a value, and why others did not", () =>
    live(
      Effect.gen(function* () {
        const flags =
          "--node-count 9 --rate 20 --time-limit 2 --latency 40 --fanout 1 --peers topology --topology line " +
          "--meeting-ms 0 --repair-interval-ms 0"
        const { exitCode, stdout } = yield* simulate(
          `${flags} --nemesis loss --nemesis-interval 0.001 --loss-rate 1 --explain 0`
        )
        const lines = stdout.split("\n")
        assert.isTrue(lines.some((line) => /^n\d learned it at [\d,]+ ms from c\d by broadcast, hop 0/.test(line)))
        /** Counts the nodes in lines with this verb, both those listed by name and those in "and N more". */
        const count = (verb: string) =>
          lines
            .map((line) => new RegExp(`^(n[\\dn,]*)(?: and (\\d+) more)? ${verb} it`).exec(line) ?? [])
            .filter(({ length }) => length > 0)
            .reduce((sum, [, names, more]) => sum + (names ?? "").split(",").length + Number(more ?? 0), 0)
        assert.isAbove(count("never learned"), 0)
        assert.strictEqual(count("learned") + count("never learned"), 9)
        assert.strictEqual(exitCode, 1)
      })
    )
  )

  it.live("--explain breaks its lines at 80 columns", () =>
    live(
      Effect.gen(function* () {
        const flags = "--node-count 25 --latency 50 --nemesis loss --loss-rate 0.8 --nemesis-interval 1 --meeting-ms 0"
        const { lines } = yield* simulate(`${flags} --seed 2 --explain 4`)
        assert.isTrue(lines.some((line) => /^n\d.* learned it at/.test(line)))
        assert.deepStrictEqual(
          lines.filter((line) => line.length > 80),
          []
        )
      })
    )
  )
})

describe("--workload", () => {
  const faulty = "--nemesis crash,partition --nemesis-interval 1 --latency 20"

  it.live.each([
    "echo",
    "unique-ids",
    "g-set",
    "g-counter",
    "pn-counter",
    "lin-kv",
    "kafka",
    "txn-list-append",
    "txn-rw-register"
  ])("--workload %s runs on nodes that serve it and pass its checker, exit code 0", (name) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* simulate(`-w ${name} ${faulty}`)
        assert.match(stdout, new RegExp(`^These nodes answer ${name}\\. .*\n(.*\n)?\n${name}: 5 nodes, `))
        assert.match(stdout, /\nverdict {7}valid, complete\n$/)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("--workload and --availability are in the command that reproduces a failed run", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate(`--workload g-set ${faulty} --availability total`)
        assert.include(stdout, " requests succeeded, ")
        assert.strictEqual(exitCode, 1)
        const command = /\n {2}\S+ simulate (.*)\n$/.exec(stderr)?.[1] ?? ""
        assert.match(command, /^--workload g-set .*--availability 1 /)
        assert.strictEqual((yield* simulate(command)).stdout, stdout)
      })
    )
  )
})

describe("--out", () => {
  it.live("--out compresses messages of more than 10 MB", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        const flags = `--node-count 120 --topology total --rate 5 --time-limit 1 --out ${folder}`
        yield* simulate(`${brief} --out ${folder}`)
        const { exitCode, stderr } = yield* simulate(`${flags} --force`)
        assert.strictEqual(exitCode, 0)
        assert.match(inOneLine(stderr), /, messages\.jsonl\.gz [\d.]+ [kM]B, /)
        assert.notInclude(yield* fs.readDirectory(folder), "messages.jsonl")
        const messages = Zlib.gunzipSync(yield* fs.readFile(`${folder}/messages.jsonl.gz`)).toString()
        assert.isAbove(messages.length, 10_000_000)
        const lines = messages.split("\n").slice(0, -1)
        const ids = lines.map((line) => Number(/^\{"id":(\d+),/.exec(line)?.[1]))
        assert.deepStrictEqual(
          ids,
          ids.map((_, index) => index)
        )
      })
    )
  )

  it.live.each([
    { first: "a run", next: "another run", before: "--seed 1", after: "--seed 2" },
    { first: "a run", next: "several runs", before: "--seed 1", after: "--runs 2 --seed 7" },
    { first: "several runs", next: "a single run", before: "--runs 2", after: "--seed 7" },
    { first: "several runs", next: "runs of other seeds", before: "--runs 2", after: "--runs 2 --seed 7" }
  ])("without --force, --out does not overwrite $first with $next, exit code 3", ({ after, before }) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulate(`${brief} --out ${folder} ${before}`)
        const page = yield* file(folder, "index.html")
        const { exitCode, stderr, stdout } = yield* simulate(`${brief} --out ${folder} ${after}`)
        assertMentions(stderr, "--out", folder, "--force")
        assert.strictEqual(stdout, "")
        assert.strictEqual(exitCode, 3)
        assert.strictEqual(yield* file(folder, "index.html"), page)
      })
    )
  )

  it.live("--out with --force removes all that earlier runs have written, and nothing else", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        yield* simulate(`${brief} --out ${folder} --runs 2`)
        yield* fs.writeFileString(`${folder}/notes`, "")
        yield* fs.writeFileString(`${folder}/seed-2/notes`, "")
        const { exitCode } = yield* simulate(`${brief} --out ${folder} --runs 2 --seed 7 --force`)
        assert.strictEqual(exitCode, 0)
        const names = yield* fs.readDirectory(folder)
        assert.sameMembers([...names], ["index.html", "notes", "seed-2", "seed-7", "seed-8"])
        assert.deepStrictEqual(yield* fs.readDirectory(`${folder}/seed-2`), ["notes"])
      })
    )
  )

  it.live("--out writes an overview of several runs that links to the page of each", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const { stderr } = yield* simulate(`${brief} --out ${folder} --runs 2`)
        assertMentions(stderr, folder, "2 folders", "10 files", "index.html")
        const overview = yield* file(folder, "index.html")
        for (const seed of [1, 2]) assert.include(overview, `<a href="seed-${seed}/index.html">${seed}</a>`)
        assert.match(overview, /<pre>\S+ simulate .* --runs 2<\/pre>/)
      })
    )
  )
})

const Figure = Schema.Struct({ mean: Schema.Finite, min: Schema.Finite, max: Schema.Finite })
const decodeSummary = Schema.decodeEffect(
  Schema.fromJsonString(Schema.Struct({ summary: Schema.Record(Schema.String, Figure) }))
)

describe("a failed run", () => {
  it.live("if some of several runs fail, the output ends with the command that reproduces the first", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines, stderr } = yield* simulate(`${lossy} --fanout 1 --json --runs 3`)
        const outlines = yield* Effect.forEach(lines.slice(0, 3), (line) => decodeOutline(line))
        const failed = outlines.filter(({ complete, valid }) => valid !== true || !complete)
        assert.match(stderr, new RegExp(`^${failed.length} of 3 runs are not valid and complete`))
        assert.match(stderr, new RegExp(` --seed ${failed[0]?.seed}\n$`))
        assert.strictEqual(exitCode, 1)
      })
    )
  )
})
