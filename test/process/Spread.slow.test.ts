/**
 * `spread` as a process, with its worker threads.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import { run as runHere } from "../cli/CommandLine.ts"
import { assertMentions } from "../Mentions.ts"
import { assertRefused, dist, emptyFolder, file, live, run, spawn, start, text } from "./Executable.ts"

const spread = (flags: string) => ["spread", ...flags.split(" ")]

it.live("spread prints the same rows in the same order with --jobs, although a later variant ends first", () =>
  live(
    Effect.gen(function* () {
      const flags = "--values 5 --csv --vary node-count=100000,10,2000"
      const parallel = yield* run("", { args: spread(`${flags} --jobs 3`) })
      assert.deepStrictEqual(parallel, yield* runHere(spread(flags)))
    })
  )
)

it.live("Ctrl-C ends spread with a summary of the finished values, exit code 130", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, next, rest, signal } = yield* start({ args: spread("--json --vary values=2,1000000") })
      yield* next
      yield* signal("SIGINT")
      const { lines, log } = yield* rest
      const objects = lines.map((line) => JSON.parse(line))
      const counted = objects.reduce((sum, { summary }) => sum + (summary?.values ?? 0), 0)
      assert.strictEqual(counted, 1 + objects.filter(({ summary }) => summary === undefined).length)
      assertMentions(log.join(" "), "interrupted", "1,000,002")
      assert.strictEqual(yield* exitCode, 130)
    })
  )
)

/** Reads about 400 kB a second, and sends SIGINT after the first 200 kB. */
const interruptSlowly = Effect.fnUntraced(function* (args: ReadonlyArray<string>) {
  const { exitCode, pid, stderr, stdout } = yield* spawn(Stream.empty, { args })
  let rows = ""
  const read = Effect.fnUntraced(function* (chunk: string) {
    if (rows.length < 200_000 && rows.length + chunk.length >= 200_000) process.kill(pid, "SIGINT")
    rows += chunk
    yield* Effect.sleep(chunk.length / 400)
  })
  const [log] = yield* Effect.all([text(stderr), Stream.runForEach(Stream.decodeText(stdout), read)], {
    concurrency: 2
  })
  assert.strictEqual(Number(yield* exitCode), 130)
  return { log, rows }
})

it.live("spread waits for a slow reader, which after Ctrl-C gets every finished value in whole rows", () =>
  live(
    Effect.gen(function* () {
      const { log, rows } = yield* interruptSlowly(spread("--node-count 3 --values 1000000 --json"))
      const lines = rows.split("\n")
      assert.strictEqual(lines.pop(), "")
      const { values } = JSON.parse(lines.pop() ?? "").summary
      assert.lengthOf(lines, values)
      assert.isBelow(values, 20_000)
      assertMentions(log, "interrupted")
    })
  )
)

it.live("after a signal, spread gives up on a reader that has stalled, and says that its output is incomplete", () =>
  live(
    Effect.gen(function* () {
      const command = `node ${yield* dist}/maelstrom-gossip.cjs spread --node-count 3 --values 1000000 --json`
      const script = `mkfifo pipe; ${command} > pipe & exec 3< pipe; read -r row <&3; kill $!; wait $!`
      const shell = yield* ChildProcess.make("sh", ["-c", script], { cwd: yield* emptyFolder })
      assertMentions(yield* text(shell.stderr), "interrupted", "incomplete")
      assert.strictEqual(Number(yield* shell.exitCode), 130)
    })
  )
)

it.live("a reader that closes early ends spread silently, but does not cut the files of --out", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const command = `node ${yield* dist}/maelstrom-gossip.cjs spread --node-count 3 --values 20000 --csv`
      const shell = yield* ChildProcess.make("sh", [
        "-c",
        `${command} | head -n 1; ${command} --out ${folder} | head -n 1`
      ])
      assert.notInclude(yield* text(shell.all), "interrupted")
      assert.lengthOf((yield* file(folder, "spread.csv")).trimEnd().split("\n"), 20_001)
    })
  )
)

it.live("after Ctrl-C, a slow reader of simulate gets every finished run, and the summary", () =>
  live(
    Effect.gen(function* () {
      const { rows } = yield* interruptSlowly("simulate --time-limit 0.2 --runs 5000 --json".split(" "))
      assert.isTrue(rows.endsWith("\n"))
      assert.property(JSON.parse(rows.trimEnd().split("\n").at(-1) ?? ""), "summary")
    })
  )
)

it.live("on a terminal, spread shows how much of long work is done", () =>
  live(
    Effect.gen(function* () {
      const execArgv = ["--import", "data:text/javascript,process.stderr.isTTY = true"]
      const { stderr } = yield* spawn(Stream.empty, { execArgv, args: spread("--values 1000000 --node-count 100") })
      const advanced = Stream.filter(Stream.decodeText(stderr), (line) => /[1-9] %/.test(line))
      assert.isTrue(Option.isSome(yield* Stream.runHead(advanced)))
    })
  )
)

it.live.each([
  ...["total", "line", "grid", "random"].map((topology) => `--topology ${topology} --values 1 --node-count 10000000`),
  "--values 1 --fanout 14 --latency-dist exponential --latency 100000 --node-count 10000000",
  "--values 1 --fanout 300 --latency-dist exponential --latency 86400000 --node-count 10000000",
  "--values 1 --mode pull --latency-dist uniform --latency 100000 --node-count 10000000",
  "--values 1 --mode push-pull --node-count 10000000",
  "--node-count 3 --vary fanout=1,2,3 --csv --values 1000000",
  "--node-count 10 --mode push --latency-dist uniform --latency 33.3 --vary fanout=1,2,3,4 --jobs 4 --values 1000000"
])("spread %s is refused with a small heap, and the largest such run that it accepts fits that heap", (flags) =>
  live(
    Effect.gen(function* () {
      const execArgv = ["--max-old-space-size=64"]
      const refused = yield* run("", { execArgv, args: spread(flags) })
      assertRefused(refused, "max-old-space-size", flags.split(" ").at(-2) ?? "")
      const neededMb = Number(/max-old-space-size=(\d+)/.exec(refused.stderr)?.[1]) / 1.5
      const fewer = flags.replace(/\d+$/, (count) => `${Math.floor((Number(count) * (64 - 17)) / (neededMb - 16))}`)
      const { exitCode, stderr } = yield* run("", { execArgv, args: spread(fewer) })
      assert.deepStrictEqual([exitCode, stderr], [0, ""])
    })
  )
)

it.live("spread counts the two billion messages of a million rounds in which all nodes have the value", () =>
  live(
    Effect.gen(function* () {
      const { lines } = yield* run("", { args: spread("--mode push --rounds 1000000 --csv --show messages_per_node") })
      assert.deepStrictEqual(
        lines.slice(1),
        Array.from({ length: 100 }, (_, value) => `${value},2000000`)
      )
    })
  )
)
