import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, file, live } from "../../process/Executable.ts"
import { neverRetries, run, simulate } from "../CommandLine.ts"

describe("search and --shrink", () => {
  it.live("a scripted fault of a message that is sent after the time limit gets a warning that names time_limit", () =>
    live(
      Effect.gen(function* () {
        const path = `${yield* emptyFolder}/script.json`
        const script = {
          workload: "broadcast",
          nodes: ["n0", "n1"],
          time_limit: 10,
          requests: [{ id: 1, at: 500, node: "n0", client: 0, request: { type: "broadcast", message: 0 } }],
          fates: [{ fate: "lost", cause: 1, src: "n0", dest: "n1", type: "gossip" }]
        }
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, JSON.stringify(script)))
        assert.include((yield* simulate(`${neverRetries} --script ${path}`)).stdout, "time_limit")
      })
    )
  )

  it.live("search exits with 0 if no run fails, and says what it tried", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr, stdout } = yield* run(
          "search -w echo --nemesis pause,loss --runs 4 --json".split(" ")
        )
        assert.strictEqual(exitCode, 0)
        assert.include(JSON.parse(stdout), { found: false, runs: 4 })
        const [{ fault }, ...others] = JSON.parse(stdout).ineffective_faults
        assert.deepStrictEqual([fault, others], ["loss", []])
        assert.include(stderr, "loss")
      })
    )
  )

  it.live("a search that completes no run exits with 3, and does not say that it found no failure", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stdout } = yield* run("search -w echo --budget 0".split(" "))
        assert.strictEqual(exitCode, 3)
        assert.notInclude(stdout, "No failure")
      })
    )
  )

  it.live("the script that --out writes repeats the run, and flags cannot contradict it", () =>
    live(
      Effect.gen(function* () {
        const first = yield* emptyFolder
        const second = yield* emptyFolder
        yield* simulate(`-w kafka --latency 20 --time-limit 2 --nemesis partition --out ${first}`)
        yield* simulate(`--script ${first}/script.json --out ${second}`)
        assert.strictEqual(yield* file(second, "messages.jsonl"), yield* file(first, "messages.jsonl"))
        const refused = yield* simulate(`--script ${first}/script.json --latency 5`)
        assert.strictEqual(refused.exitCode, 2)
        assert.include(refused.stderr, "--latency")
      })
    )
  )

  it.live("a script has the settings of simulate's nodes, and flags override them", () =>
    live(
      Effect.gen(function* () {
        const out = yield* emptyFolder
        const first = yield* simulate(`--profile plain --fanout 0 --time-limit 2 --out ${out}`)
        const replay = (flags: string) =>
          Effect.map(simulate(`--script ${out}/script.json${flags}`), (one) => one.exitCode)
        const replays = yield* Effect.forEach(["", " --fanout 4", " --profile default"], replay)
        assert.deepStrictEqual([first.exitCode, replays], [1, [1, 0, 0]])
      })
    )
  )

  it.live("the command that repeats a script keeps a --profile default that overrides the script's settings", () =>
    live(
      Effect.gen(function* () {
        const out = yield* emptyFolder
        yield* simulate(`--profile fast --time-limit 1 --out ${out}`)
        const silent = "--fanout 0 --meeting-ms 0 --repair-interval-ms 0"
        const { exitCode, stderr } = yield* simulate(`--script ${out}/script.json --profile default ${silent}`)
        assert.strictEqual(exitCode, 1)
        assert.match(stderr, / simulate .*--profile default /)
      })
    )
  )

  it.live.each(["--fanout 3", "--peers topology"])("search --bin refuses %s", (flag) =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* run(`search --bin node.js ${flag}`.split(" "))
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, `${flag.split(" ")[0]}: works only without --bin`)
      })
    )
  )
})
