/**
 * `test` with small JavaScript and shell nodes, correct and buggy. Process timing is not deterministic, so these tests
 * assert only outcomes.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import { assertMentions } from "../Mentions.ts"
import { assertRefused, awaitExit, emptyFolder, file, live, root, run, start } from "./Executable.ts"

const nodes = `${root}/test/harness/drivers/process/nodes`

/** Runs `test` on a node from that folder, with these flags. */
const test = (program: string, flags: string) =>
  run("", { args: ["test", "--bin", `${nodes}/${program}`, ...flags.split(" ")] })

const decode = Schema.decodeEffect(
  Schema.fromJsonString(
    Schema.Struct({
      valid: Schema.Union([Schema.Boolean, Schema.Literal("unknown")]),
      problems: Schema.Array(Schema.String),
      logs: Schema.Record(Schema.String, Schema.Array(Schema.String)),
      ops: Schema.Int
    })
  )
)

describe("the test command", () => {
  it.live("a correct node passes, exit code 0", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* test("echo.cjs", "-w echo --node-count 2 --time-limit 1 --rate 20")
        assert.match(stdout, /^echo: 2 nodes.* 0 ms.*20 requests.*1 s.*seed 1\n/)
        assert.match(stdout, /\nverdict +valid, complete\n$/)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("a run during which the tester is held up warns of an overloaded machine", () =>
    live(
      Effect.gen(function* () {
        const bin = `${nodes}/echo.cjs`
        const flags = "-w echo --node-count 1 --time-limit 2 --log-net-send".split(" ")
        const command = yield* start({ args: ["test", "--bin", bin, ...flags] })
        yield* command.nextLog
        yield* Effect.all([command.signal("SIGSTOP"), Effect.sleep(500), command.signal("SIGCONT")])
        assertMentions((yield* command.rest).lines.join("\n"), "warning", "overloaded", "held up", "verdict")
      })
    )
  )

  it.live.each([
    {
      what: "prints an invalid message",
      program: "rubbish.cjs",
      code: 1,
      why: /^n0 .*line 2: "Hello!" is not JSON/,
      log: "now I say hello"
    },
    {
      what: "exits midway",
      program: "ends.cjs",
      code: 1,
      why: /^n0 .*code 7/,
      log: "out of answers"
    },
    {
      what: "exits at startup",
      program: "fails.sh",
      code: 3,
      why: /^n0 .*code 4/,
      log: "no such setting: --loud"
    }
  ])("a node that $what ends the run, exit code $code", ({ code, log, program, why }) =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines } = yield* test(
          program,
          "-w echo --node-count 1 --rate 20 --time-limit 600 --json -- --loud"
        )
        const { logs, problems, valid } = yield* decode(lines[0] ?? "")
        assert.isFalse(valid)
        assert.match(problems[0] ?? "", why)
        assert.deepStrictEqual(logs, { n0: [log] })
        assert.strictEqual(exitCode, code)
      })
    )
  )

  it.live.each([
    { what: "there is no such file", program: "nobody.cjs", why: "there is no such file" },
    { what: "the file is not executable", program: "serve.cjs", why: "chmod +x" }
  ])("nodes do not start if $what, exit code 3", ({ program, why }) =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines } = yield* test(program, "-w echo --nodes a --json")
        const { ops, problems } = yield* decode(lines[0] ?? "")
        assert.match(problems[0] ?? "", /^a did not start: /)
        assert.include(problems[0], why)
        assert.strictEqual(ops, 0)
        assert.strictEqual(exitCode, 3)
      })
    )
  )

  it.live("several runs end with the report of the first failed one, because real runs cannot be reproduced", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* test("nobody.cjs", "-w echo --nodes a --runs 2 --seed 7")
        assert.match(
          stdout,
          /^2 runs: valid 0 of 2, complete 0 of 2\n\necho: 1 node, .*, seed 7\n\nnode-failed: a did not start: /m
        )
        assert.strictEqual(exitCode, 3)
      })
    )
  )

  it.live.each(
    (["SIGINT", "SIGTERM", "SIGKILL"] as const).flatMap((name) => [
      { name, time: "real", flags: [] },
      { name, time: "virtual", flags: ["--virtual-time", "--time-limit", "86400"] }
    ])
  )("$name ends a run in $time time, the nodes and all their descendants", ({ flags, name }) =>
    live(
      Effect.gen(function* () {
        const args = ["test", "--bin", `${nodes}/forks.cjs`, "-w", "echo", "--nodes", "a", "--log-stderr", ...flags]
        const { exitCode, nextLog, signal } = yield* start({ args })
        const line = yield* nextLog
        assert.match(line, /^a: \d+,\d+,\d+$/)
        yield* signal(name)
        yield* Effect.exit(exitCode)
        yield* awaitExit(line.slice("a: ".length))
      })
    )
  )

  it.live("all descendants of the nodes are killed at the end of the run", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* test("forks.cjs", "-w echo --nodes a --time-limit 1 --rate 20 --log-stderr")
        assert.strictEqual(exitCode, 0)
        const [line = ""] = stderr.split("\n")
        yield* awaitExit(line.slice("a: ".length))
      })
    )
  )

  it.live("--out has the same files as a simulation, plus the node logs", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/run`
        const flags = `-w echo --nodes a,b --time-limit 1 --rate 20 --out ${folder}`
        const { exitCode, stderr } = yield* test("forks.cjs", flags)
        assert.strictEqual(exitCode, 0)
        assert.match(stderr, /node-logs\s+\d+\s+B/)
        const fs = yield* FileSystem.FileSystem
        const names = ["index.html", "messages.jsonl", "node-logs", "operations.jsonl", "results.json", "script.json"]
        assert.sameMembers(yield* fs.readDirectory(folder), names)
        assert.match(yield* file(folder, "node-logs/a.log"), /^\d+,\d+,\d+\n/)
        const again = yield* test("echo.cjs", `${flags} --force`)
        assert.strictEqual(again.exitCode, 0)
        assert.strictEqual(yield* file(folder, "node-logs/a.log"), "")
      })
    )
  )

  it.live("the command on the page of several runs has --runs before the arguments of the nodes", () =>
    live(
      Effect.gen(function* () {
        const folder = `${yield* emptyFolder}/runs`
        yield* test("fails.sh", `-w echo --nodes a --runs 2 --out ${folder} -- --loud`)
        assert.include(yield* file(folder, "index.html"), "--seed 1 --runs 2 -- --loud</pre>")
      })
    )
  )

  it.live("--test-count sets the number of runs, as in Maelstrom", () =>
    live(
      Effect.gen(function* () {
        const flags = "-w echo --nodes a --time-limit 1 --rate 20 --test-count 2 --json"
        const { exitCode, lines } = yield* test("echo.cjs", flags)
        assert.strictEqual(exitCode, 0)
        // The last line is the summary.
        assert.lengthOf(lines, 3)
      })
    )
  )

  it.live.each([
    { flag: "--log-net-send", shown: "send", hidden: "recv" },
    { flag: "--log-net-recv", shown: "recv", hidden: "send" }
  ])("$flag shows messages on standard error", ({ flag, hidden, shown }) =>
    live(
      Effect.gen(function* () {
        const { exitCode, lines, stderr } = yield* test("shell.sh", `-w lin-kv -n a --time-limit 0 --json ${flag}`)
        assert.match(stderr, new RegExp(`${shown} .*"init".*\n.*${shown} .*"init_ok"`))
        assert.notInclude(stderr, hidden)
        assert.lengthOf(lines, 1)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("--service-faults loses messages to services, and without it the verdict says that they were spared", () =>
    live(
      Effect.gen(function* () {
        const flags = "-w echo -n a --time-limit 1 --rate 20 --nemesis loss --loss-rate 1"
        const spared = yield* test("asks-kv.cjs", flags)
        assert.match(spared.stdout, /no effect.*seq-kv.*--service-faults/s)
        const { by_type, ineffective_faults } = JSON.parse(
          (yield* test("asks-kv.cjs", `${flags} --service-faults --json`)).stdout
        )
        assert.isUndefined(ineffective_faults)
        assert.isAbove(by_type.write, by_type.write_ok ?? 0)
      })
    )
  )

  it.live("--rate 0 runs the nodes without requests, as in Maelstrom", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* test("echo.cjs", "-w lin-kv --nodes a --time-limit 1 --rate 0")
        assert.match(stdout, /^requests +none$/m)
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("a command without --bin is rejected, and so are invalid node names and concurrency", () =>
    live(
      Effect.gen(function* () {
        assertRefused(yield* run("", { args: ["test", "-w", "echo"] }), "--bin")
        assertRefused(yield* test("echo.cjs", "--nodes n1,c2"), "--nodes", "c2 is the name of a client")
        assertRefused(yield* test("echo.cjs", "--concurrency 2m"), "--concurrency", "2n")
      })
    )
  )
})
