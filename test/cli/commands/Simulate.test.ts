/**
 * The `simulate` command: output, exit codes and files.
 */
import * as Zlib from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { healthy, lossy, run, simulate, simulation } from "../CommandLine.ts"

/** Collapses whitespace, so that line wrapping does not matter. */
const inOneLine = (text: string) => text.replaceAll(/\s+/g, " ")

const Traffic = Schema.Struct({ msg_count: Schema.Int, bytes: Schema.Int, msgs_per_op: Schema.Finite })
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** The JSON output for a run. The schema is strict where scripts rely on it. */
const Outline = Schema.Struct({
  seed: Schema.Int,
  valid: Schema.Union([Schema.Boolean, Schema.Literal("unknown")]),
  complete: Schema.Boolean,
  ops: Count,
  availability: Schema.Finite.check(Schema.isBetween({ minimum: 0, maximum: 1 })),
  net: Schema.Struct({ all: Traffic, clients: Traffic, servers: Traffic }),
  set: Schema.Struct({
    attempt_count: Count,
    stable_count: Count,
    lost_count: Count,
    lost: Schema.Array(Schema.Json),
    never_read_count: Count,
    stale_count: Count,
    duplicated_count: Count,
    incomplete_count: Count,
    forgotten_count: Count,
    forgotten: Schema.Array(
      Schema.Struct({
        value: Schema.Json,
        by: Schema.Array(Schema.Struct({ node: Schema.String, learned: Schema.Finite, forgot: Schema.Finite }))
      })
    ),
    stable_latencies: Schema.NullOr(
      Schema.Struct({ "0": Count, "0.5": Count, "0.95": Count, "0.99": Count, "1": Count })
    )
  }),
  quiet: Schema.Struct({ server_messages: Count }),
  by_type: Schema.Record(Schema.String, Count),
  healing: Schema.Array(
    Schema.Struct({
      fault: Schema.Literals(["partition", "one-way"]),
      at: Schema.Finite,
      after: Schema.NullOr(Schema.Finite),
      undisturbed: Schema.Boolean
    })
  )
})
const decodeOutline = Schema.decodeEffect(Schema.fromJsonString(Outline))

const Figure = Schema.Struct({ mean: Schema.Finite, min: Schema.Finite, max: Schema.Finite })
const decodeSummary = Schema.decodeEffect(
  Schema.fromJsonString(Schema.Struct({ summary: Schema.Record(Schema.String, Figure) }))
)

const decodeJudged = Schema.decodeEffect(
  Schema.fromJsonString(
    Schema.Struct({ workload: Schema.String, figures: Schema.Record(Schema.String, Schema.Finite) })
  )
)

describe("output", () => {
  it.live("a run with --time-limit 0 has no propagation table", () =>
    live(
      Effect.gen(function* () {
        const { stdout } = yield* simulate("--time-limit 0")
        assert.notInclude(stdout, "who had it when")
      })
    )
  )

  it.live("the last of repeated flags counts, and --nemesis none means no faults", () =>
    live(
      Effect.gen(function* () {
        const alone = yield* simulate(`${healthy} --json --seed 7`)
        const repeated = yield* simulate(`${healthy} --json --nemesis loss --seed 3 --json --seed 7 --nemesis none`)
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

  it.live("--json prints one object with the fields that scripts rely on, and nothing else", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines, stderr, stdout } = yield* simulate(`${healthy} --json --seed 7`)
        assert.strictEqual(stdout, `${lines[0]}\n`)
        const { availability, by_type, complete, net, ops, seed, set, valid } = yield* decodeOutline(lines[0] ?? "")
        assert.strictEqual(seed, 7)
        assert.isTrue(valid)
        assert.isTrue(complete)
        assert.strictEqual(availability, 1)
        assert.strictEqual(net.all.msg_count, net.clients.msg_count + net.servers.msg_count)
        assert.strictEqual(net.servers.msgs_per_op, net.servers.msg_count / ops)
        assert.strictEqual(by_type["broadcast"], set.attempt_count)
        assert.strictEqual(by_type["read"], ops - set.attempt_count)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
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

  it.live("--runs without --json prints the scenario, a row for each run, and mean, minimum and maximum", () =>
    live(
      Effect.gen(function* () {
        const { stdout } = yield* simulate(`${healthy} --runs 2`)
        assert.match(stdout, /^broadcast: 5 nodes · [^]* 30 requests\/s for 3 s · no faults\n\n/)
        assert.match(
          stdout,
          /\n.*\nseed .*\n +1 {2}valid, complete .*\n +2 {2}valid, complete .*\n\nmean .*\n min .*\n max .*\n/
        )
        assert.match(stdout, /\n2 runs: valid 2 of 2, complete 2 of 2\n$/)
      })
    )
  )
})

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

describe("the command that reproduces a run", () => {
  const fails =
    "--time-limit 1 --nemesis loss --nemesis-interval 100 --loss-rate 1 --repair-interval-ms 0 --meeting-ms 0"

  it.live.each([
    { what: "omits defaults", flags: "--profile default --peers all", variables: {}, expected: "" },
    {
      what: "includes settings from environment variables",
      flags: "",
      variables: { MAELSTROM_GOSSIP_PROFILE: "fast", MAELSTROM_GOSSIP_PEERS: "topology" },
      expected: "--profile fast --peers topology"
    },
    {
      what: "includes a default that an environment variable would override",
      flags: "--profile default",
      variables: { MAELSTROM_GOSSIP_PROFILE: "fast" },
      expected: "--profile default"
    }
  ])("the command that reproduces a run $what", ({ flags, expected, variables }) =>
    live(
      Effect.gen(function* () {
        const { stderr } = yield* run(simulation(`${fails} ${flags}`), variables)
        const command = /\n {2}\S+ simulate (.*)\n$/.exec(stderr)?.[1] ?? ""
        assert.strictEqual((command.match(/--(profile|peers) \w+/g) ?? []).join(" "), expected)
        assert.match(command, / --seed 1$/)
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

  it.live("--explain goes to stderr when combined with --json", () =>
    live(
      Effect.gen(function* () {
        const { lines, stderr } = yield* simulate(`${healthy} --json --explain 0`)
        assert.lengthOf(lines, 1)
        assert.match(stderr, /n\d learned it at [\d,]+ ms (to [\d,]+ ms )?from n\d by gossip, hop 1/)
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

  it.live("--explain says so if the value was never broadcast", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* simulate(healthy, "--explain", '"x"')
        assert.match(stdout, /\n"x" was never broadcast in this run\n$/)
        assert.strictEqual(exitCode, 0)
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

  it.live("the checker's result for a --workload is printed with --json and written with --out", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const { lines } = yield* simulate(`-w pn-counter --json --out ${folder}`)
        const { figures, workload } = yield* decodeJudged(lines[0] ?? "")
        assert.strictEqual(workload, "pn-counter")
        assert.hasAllKeys(figures, ["additions", "acknowledged", "in_doubt", "sum"])
        const results = yield* decodeJudged(yield* file(folder, "results.json"))
        assert.deepStrictEqual(results, { figures, workload })
        assert.include(yield* file(folder, "index.html"), "<h1>A run of pn-counter")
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

  it.live("--explain is rejected for any workload but broadcast, exit code 2", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate("-w echo --explain 3")
        assertMentions(stderr, "--explain", "broadcast", "echo")
        assert.strictEqual(stdout, "")
        assert.strictEqual(exitCode, 2)
      })
    )
  )
})

describe("an invalid flag", () => {
  const seconds = "must be a number from 0 to 86,400"

  it.live.each([
    { flags: "--node-count 0", expected: "--node-count: must be an integer from 1 to 10,000" },
    { flags: "--node-count 2.5", expected: "--node-count: must be an integer from 1 to 10,000" },
    { flags: "--rate 0", expected: "--rate: must be a number from 0.001 to 100,000" },
    { flags: "--time-limit 86401", expected: `--time-limit: ${seconds}` },
    { flags: "--time-limit soon", expected: `--time-limit: ${seconds}` },
    { flags: "--latency 1e99", expected: "--latency: must be a number from 0 to 86,400,000" },
    { flags: "--latency-dist normal", expected: '"constant" | "uniform" | "exponential"' },
    { flags: "--topology ring", expected: "--topology" },
    {
      flags: "--nemesis fire",
      expected: `--nemesis: must be none, or some of ${Scenario.faults.slice(0, 3).join(", ")}`
    },
    { flags: "-w map --nemesis crash,join", expected: "add --publish" },
    { flags: "--nemesis-interval 0", expected: "--nemesis-interval: must be a number from 0.001 to 86,400" },
    { flags: "--loss-rate 1.1", expected: "--loss-rate: must be a number from 0 to 1" },
    { flags: "--duplicate-rate -1", expected: "--duplicate-rate" },
    { flags: "--network real", expected: '"maelstrom" | "ideal"' },
    { flags: "--seed 9000000000000001", expected: "--seed: must be an integer from 0 to 9,000,000,000,000,000" },
    { flags: "--workload raft", expected: '"broadcast" | "echo" | "unique-ids"' },
    { flags: "--availability most", expected: "--availability: must be total or a number from 0 to 1" },
    { flags: "--runs 0", expected: "--runs: must be an integer from 1 to 1,000,000" },
    { flags: "--explain x", expected: "--explain: x is not JSON" },
    { flags: "--fanout=-1", expected: "--fanout: must be an integer from 0 to 1,000,000" },
    { flags: "--nodes 5", expected: "--nodes" }
  ])("the invalid flag in $flags is reported with its accepted values, exit code 2", ({ expected, flags }) =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* simulate(flags), expected)
      })
    )
  )
})

describe("--out", () => {
  const brief = "--rate 50 --time-limit 0.5"

  it.live("--out writes the files of a run and prints their sizes", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = `${yield* emptyFolder}/a/b`
        const { exitCode, stderr } = yield* simulate(`${brief} --out ${folder}`)
        assert.deepStrictEqual((yield* fs.readDirectory(folder)).toSorted(), [
          "index.html",
          "messages.jsonl",
          "operations.jsonl",
          "results.json",
          "script.json"
        ])
        const { length } = yield* file(folder, "operations.jsonl")
        const printed = inOneLine(stderr)
        assert.include(printed, `written to ${folder}: index.html `)
        assert.include(
          printed,
          `, operations.jsonl ${length < 1000 ? `${length} B` : `${(length / 1000).toFixed(1)} kB`},`
        )
        for (const line of stderr.split("\n")) assert.isAtMost(line.length, 80)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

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
    { out: "/dev/null/x", why: "ENOTDIR: not a directory, mkdir '/dev/null/x'" },
    { out: "/dev/null", why: "ENOTDIR: not a directory, scandir '/dev/null'" },
    { out: "/proc/x", why: "ENOENT: no such file or directory, mkdir '/proc/x'" }
  ])("--out is refused before the run if $out cannot be written, in one line, exit code 3", ({ out, why }) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate(`--time-limit 86400 --out ${out}`)
        assert.strictEqual(stderr, `maelstrom-gossip: --out ${out}: cannot be written (${why})\n`)
        assert.strictEqual(stdout, "")
        assert.strictEqual(exitCode, 3)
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
})
