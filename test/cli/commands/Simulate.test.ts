/**
 * The `simulate` command: output, exit codes and files.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { healthy, run, simulate, simulation, brief, inOneLine } from "../CommandLine.ts"
import { decodeOutline } from "./Outline.ts"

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
  it.live("--explain goes to stderr when combined with --json", () =>
    live(
      Effect.gen(function* () {
        const { lines, stderr } = yield* simulate(`${healthy} --json --explain 0`)
        assert.lengthOf(lines, 1)
        assert.match(stderr, /n\d learned it at [\d,]+ ms (to [\d,]+ ms )?from n\d by gossip, hop 1/)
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
})
