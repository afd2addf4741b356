/**
 * `simulate` as a process: one seed gives one trace, byte for byte, regardless of the environment, the load and the
 * number of jobs. Signals and a full disk end it cleanly.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Schema from "effect/Schema"
import * as ChildProcess from "effect/process/ChildProcess"
import { healthy, lossy, simulate as simulateHere, simulation } from "../cli/CommandLine.ts"
import { awaitPath, dist, emptyFolder, file, live, type Options, root, run, start, text } from "./Executable.ts"

const simulate = (flags: string, options: Options = {}) => run("", { ...options, args: simulation(flags) })

const faulty =
  "--node-count 7 --rate 60 --time-limit 4 --latency 30 --latency-dist exponential --nemesis-interval 0.7 " +
  "--nemesis partition,one-way,loss,duplicate,reorder,pause,crash,amnesia,clock --seed 3"

describe("the environment of a run", () => {
  it.live("time zones and a busy machine change nothing in a run", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* simulateHere(`${faulty} --out ${folder}`)
        const expected = yield* file(folder, "messages.jsonl")
        assert.isAbove(expected.split("\n").length, 1000)
        // The concurrent runs keep the machine busy for each other.
        const others = yield* Effect.forEach(
          [{ TZ: "Pacific/Kiritimati", LANG: "ar_EG.UTF-8" }, { TZ: "America/St_Johns" }, { TZ: "Asia/Kathmandu" }],
          Effect.fnUntraced(function* (env) {
            const other = yield* emptyFolder
            yield* simulate(`${faulty} --out ${other}`, { env })
            return yield* file(other, "messages.jsonl")
          }),
          { concurrency: "unbounded" }
        )
        for (const other of others) assert.strictEqual(other, expected)
      })
    )
  )

  it.live("SIGSTOP and SIGCONT in the middle of a run do not change its results", () =>
    live(
      Effect.gen(function* () {
        const flags = `${faulty} --json --runs 3`
        const stopped = yield* start({ args: simulation(flags) })
        // Each line is printed once the next run has begun.
        const begun = yield* Effect.forEach([1, 2], () =>
          Effect.gen(function* () {
            const line = yield* stopped.next
            yield* stopped.signal("SIGSTOP")
            yield* Effect.sleep(300)
            yield* stopped.signal("SIGCONT")
            return line
          })
        )
        const { lines } = yield* stopped.rest
        assert.deepStrictEqual([...begun, ...lines], (yield* simulateHere(flags)).lines)
      })
    )
  )
})

const decodeOps = Schema.decodeEffect(Schema.fromJsonString(Schema.Struct({ ops: Schema.Int })))

const decodeSummary = Schema.decodeEffect(
  Schema.fromJsonString(Schema.Struct({ summary: Schema.Struct({ ops: Schema.Struct({ max: Schema.Int }) }) }))
)

describe("output", () => {
  it.live.each([
    { what: "Ctrl-C", name: "SIGINT" as const },
    { what: "SIGHUP", name: "SIGHUP" as const }
  ])("$what ends several runs with a summary of the finished ones, exit code 130", ({ name }) =>
    live(
      Effect.gen(function* () {
        const { exitCode, next, rest, signal } = yield* start({
          args: simulation(`${healthy} --json --runs 1000000 --jobs 2`)
        })
        const first = yield* next
        yield* signal(name)
        const { lines, log } = yield* rest
        const { summary } = yield* decodeSummary(lines.at(-1) ?? "")
        const outlines = yield* Effect.forEach([first, ...lines.slice(0, -1)], (line) => decodeOps(line))
        assert.strictEqual(summary.ops.max, Math.max(...outlines.map(({ ops }) => ops)))
        assert.deepStrictEqual(log, [])
        assert.strictEqual(yield* exitCode, 130)
      })
    )
  )
})

describe("a failed run", () => {
  it.live("a failed run prints a command on stderr that reproduces it exactly, exit code 1", () =>
    live(
      Effect.gen(function* () {
        const first = yield* emptyFolder
        const second = yield* emptyFolder
        const folder = `${yield* emptyFolder}/it's here`
        yield* (yield* FileSystem.FileSystem).symlink(yield* dist, folder)
        const { exitCode, stderr, stdout } = yield* simulate(`${lossy} --seed 3 --out ${first}`, {
          env: { MAELSTROM_GOSSIP_FANOUT: "3" },
          folder
        })
        assert.strictEqual(exitCode, 1)
        assert.include(stdout, "NOT COMPLETE")
        const command = /\n {2}(.*)\n$/.exec(stderr)?.[1] ?? ""
        assert.include(command, "--fanout 3")
        const again = yield* ChildProcess.make("sh", ["-c", `${command} --out ${second}`], { cwd: root })
        const printed = yield* Effect.all([text(again.stdout), text(again.stderr)], { concurrency: "unbounded" })
        assert.deepStrictEqual(printed, [stdout, stderr.replace(first, second)])
        for (const name of ["messages.jsonl", "operations.jsonl", "results.json"]) {
          assert.strictEqual(yield* file(second, name), yield* file(first, name), name)
        }
      })
    )
  )
})

describe("--out", () => {
  it.live("--out leaves nothing of a run that is interrupted while its files are written", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const folder = yield* emptyFolder
        const flags = `--node-count 120 --topology total --rate 5 --time-limit 1 --runs 2 --out ${folder}`
        const { exitCode, signal } = yield* start({ args: simulation(flags) })
        yield* awaitPath(`${folder}/seed-1/operations.jsonl`)
        yield* signal("SIGINT")
        assert.strictEqual(yield* exitCode, 130)
        assert.deepStrictEqual(yield* fs.readDirectory(folder), [])
      })
    )
  )
})

describe("output", () => {
  it.live("a valid and complete run prints a text report, exit code 0", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* simulate(healthy)
        assert.match(stdout, /^5 nodes.*20 ms.*30 requests.*3 s.*seed 1\n/)
        assert.include(stdout, "who had it when")
        assert.match(stdout, /\nverdict +valid, complete\n$/)
        assert.strictEqual(stderr, "")
        assert.strictEqual(exitCode, 0)
      })
    )
  )

  it.live("--jobs simulates in parallel, and prints the same output in the same order", () =>
    live(
      Effect.gen(function* () {
        const alone = yield* simulateHere(`${healthy} --json --runs 3`)
        const together = yield* simulate(`${healthy} --json --runs 3 --jobs 2`)
        assert.lengthOf(together.lines, 4)
        assert.strictEqual(together.stdout, alone.stdout)
      })
    )
  )
})

describe("--out on a full disk", () => {
  it.live.each(["operations.jsonl", "messages.jsonl", "results.json"])(
    "a full disk is reported on stderr, exit code 3, and no file of the run is left: %s",
    (name) =>
      live(
        Effect.gen(function* () {
          const fs = yield* FileSystem.FileSystem
          const folder = yield* emptyFolder
          yield* fs.symlink("/dev/full", `${folder}/${name}`)
          const { exitCode, stderr } = yield* simulateHere(`${healthy} --out ${folder}`)
          assert.match(stderr, /^maelstrom-gossip: --out .*: cannot be written \(ENOSPC: .*\)\n$/)
          assert.strictEqual(exitCode, 3)
          assert.deepStrictEqual(yield* fs.readDirectory(folder), [])
        })
      )
  )
})
