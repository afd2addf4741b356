/**
 * `simulate` at the command line: what it prints, how it ends, and which files it writes.
 */
import * as Zlib from "node:zlib"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { healthy, lossy, run, simulate, simulation } from "../CommandLine.ts"

/** Lines as one text, wherever they are broken. */
const inOneLine = (printed: string) => printed.replaceAll(/\s+/g, " ")

const Traffic = Schema.Struct({ msg_count: Schema.Int, bytes: Schema.Int, msgs_per_op: Schema.Finite })
const Count = Schema.Int.check(Schema.isGreaterThanOrEqualTo(0))

/** What is printed of a run. The schema is strict where scripts rely on it. */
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

describe("what is printed", () => {
  it.live("a run without time for clients has no table of values", () =>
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

  it.live("flags of the nodes may follow --, as they do on Maelstrom's command line", () =>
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

  it.live("--runs prints a line a run with seeds counted up, then mean, minimum and maximum", () =>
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
  it.live("several runs of which some fail end with the command for the first of those", () =>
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

describe("the command that repeats a run", () => {
  const fails =
    "--time-limit 1 --nemesis loss --nemesis-interval 100 --loss-rate 1 --repair-interval-ms 0 --meeting-ms 0"

  it.live.each([
    { what: "leaves out defaults", flags: "--profile default --peers all", variables: {}, says: "" },
    {
      what: "names what variables say",
      flags: "",
      variables: { MAELSTROM_GOSSIP_PROFILE: "fast", MAELSTROM_GOSSIP_PEERS: "topology" },
      says: "--profile fast --peers topology"
    },
    {
      what: "names a default in whose place a variable says something else",
      flags: "--profile default",
      variables: { MAELSTROM_GOSSIP_PROFILE: "fast" },
      says: "--profile default"
    }
  ])("the command that repeats a run $what", ({ flags, says, variables }) =>
    live(
      Effect.gen(function* () {
        const { stderr } = yield* run(simulation(`${fails} ${flags}`), variables)
        const command = /\n {2}\S+ simulate (.*)\n$/.exec(stderr)?.[1] ?? ""
        assert.strictEqual((command.match(/--(profile|peers) \w+/g) ?? []).join(" "), says)
        assert.match(command, / --seed 1$/)
      })
    )
  )
})

describe("--explain", () => {
  it.live("--explain tells from whom, when and how nodes learned a value, and why others did not", () =>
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
        /** How many nodes the lines tell that begin like this: some by name, of some only how many they are. */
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

  it.live("--explain goes to standard error beside --json", () =>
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
  ])("--workload %s runs on nodes that answer it and keep its rules, exit code 0", (name) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* simulate(`-w ${name} ${faulty}`)
        assert.match(stdout, new RegExp(`^These nodes answer ${name}\\. .*\n(.*\n)?\n${name}: 5 nodes, `))
        assert.match(stdout, /\nverdict {7}valid, complete\n$/)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("what the checker of a --workload says is printed with --json and written with --out", () =>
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

  it.live("--workload is in the command that repeats a failed run, as is --availability", () =>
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

  it.live("--workload does not go with --explain unless it is broadcast, exit code 2", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate("-w echo --explain 3")
        assert.strictEqual(
          stderr,
          "maelstrom-gossip: --explain: works only with the workload broadcast, not with echo\n"
        )
        assert.strictEqual(stdout, "")
        assert.strictEqual(exitCode, 2)
      })
    )
  )
})

describe("a wrong flag", () => {
  const seconds = "must be a number from 0 to 86,400"

  it.live.each([
    { flags: "--node-count 0", says: "--node-count: must be an integer from 1 to 10,000" },
    { flags: "--node-count 2.5", says: "--node-count: must be an integer from 1 to 10,000" },
    { flags: "--rate 0", says: "--rate: must be a number from 0.001 to 100,000" },
    { flags: "--time-limit 86401", says: `--time-limit: ${seconds}` },
    { flags: "--time-limit soon", says: `--time-limit: ${seconds}` },
    { flags: "--latency 1e99", says: "--latency: must be a number from 0 to 86,400,000" },
    { flags: "--latency-dist normal", says: '"constant" | "uniform" | "exponential"' },
    { flags: "--topology ring", says: "--topology" },
    {
      flags: "--nemesis fire",
      says: `--nemesis: must be none, or some of ${Scenario.faults.slice(0, 3).join(", ")}`
    },
    { flags: "--nemesis-interval 0", says: "--nemesis-interval: must be a number from 0.001 to 86,400" },
    { flags: "--loss-rate 1.1", says: "--loss-rate: must be a number from 0 to 1" },
    { flags: "--duplicate-rate -1", says: "--duplicate-rate" },
    { flags: "--network real", says: '"maelstrom" | "ideal"' },
    { flags: "--seed 9000000000000001", says: "--seed: must be an integer from 0 to 9,000,000,000,000,000" },
    { flags: "--workload raft", says: '"broadcast" | "echo" | "unique-ids"' },
    { flags: "--availability most", says: "--availability: must be total or a number from 0 to 1" },
    { flags: "--runs 0", says: "--runs: must be an integer from 1 to 1,000,000" },
    { flags: "--explain x", says: "--explain: x is not JSON" },
    { flags: "--fanout=-1", says: "--fanout: must be an integer from 0 to 1,000,000" },
    { flags: "--nodes 5", says: "--nodes" }
  ])("the wrong flag in $flags is told with what it takes, exit code 2", ({ flags, says }) =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* simulate(flags), says)
      })
    )
  )
})

describe("--out", () => {
  const brief = "--rate 50 --time-limit 0.5"

  it.live("--out writes the files of a run and says how long they are", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = `${yield* emptyFolder}/a/b`
        const { exitCode, stderr } = yield* simulate(`${brief} --out ${folder}`)
        assert.deepStrictEqual((yield* fs.readDirectory(folder)).toSorted(), [
          "index.html",
          "messages.jsonl",
          "operations.jsonl",
          "results.json"
        ])
        const { length } = yield* file(folder, "operations.jsonl")
        const told = inOneLine(stderr)
        assert.include(told, `written to ${folder}: index.html `)
        assert.include(
          told,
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
          ids.map((_, place) => place)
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

  it.live("--out writes a page over several runs that links to the page of each", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const { stderr } = yield* simulate(`${brief} --out ${folder} --runs 2`)
        assert.match(inOneLine(stderr), /^written to .*: 2 folders with 8 files, [\d.]+ kB, and index.html over all $/)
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
  ])("--out keeps $first when $next would take its place without --force, exit code 3", ({ after, before }) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulate(`${brief} --out ${folder} ${before}`)
        const page = yield* file(folder, "index.html")
        const { exitCode, stderr, stdout } = yield* simulate(`${brief} --out ${folder} ${after}`)
        assert.strictEqual(stderr, `maelstrom-gossip: --out ${folder}: holds a run already; --force replaces it\n`)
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
