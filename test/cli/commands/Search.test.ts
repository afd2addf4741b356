import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, file, live } from "../../process/Executable.ts"
import { run, simulate } from "../CommandLine.ts"

const neverRetries = "--fanout 10 --meeting-ms 0 --repair-interval-ms 0"

describe("search and --shrink", () => {
  it.live.each([
    "search --nemesis loss --jobs 2",
    "simulate --shrink --nemesis loss --loss-rate 0.9 --node-count 3 --runs 3"
  ])("%s writes a small script, prints a command that repeats it, and correct nodes pass it", (command) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const found = yield* run([...`${command} ${neverRetries}`.split(" "), "--out", folder])
        assert.strictEqual(found.exitCode, 1, found.stderr)
        assert.lengthOf(JSON.parse(yield* file(folder, "script.json")).requests, 1)
        assert.include(yield* file(folder, "index.html"), "<html")
        const [, ...again] = (found.lines.at(-1) ?? "").trim().split(" ")
        assert.strictEqual((yield* run(again)).exitCode, 1)
        assert.strictEqual((yield* simulate(`--script ${folder}/script.json`)).exitCode, 0)
      })
    )
  )

  it.live("total availability is searched for, and its script needs one request and its fault", () =>
    live(
      Effect.gen(function* () {
        const command = "search -w echo --nemesis crash --availability total --jobs 1 --json"
        const { kind, script } = JSON.parse((yield* run([...command.split(" "), "--out", yield* emptyFolder])).stdout)
        assert.include(kind, "unavailable")
        assert.deepStrictEqual([script.requests.length, script.faults.length], [1, 1])
      })
    )
  )

  it.live("a fate whose message is sent after the time limit gets a warning that names the limit", () =>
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

  it.live("a search that completes no run claims nothing, and exits with 3", () =>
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
        const [first, second] = [yield* emptyFolder, yield* emptyFolder]
        yield* simulate(`-w kafka --latency 20 --time-limit 2 --nemesis partition --out ${first}`)
        yield* simulate(`--script ${first}/script.json --out ${second}`)
        assert.strictEqual(yield* file(second, "messages.jsonl"), yield* file(first, "messages.jsonl"))
        const refused = yield* simulate(`--script ${first}/script.json --latency 5`)
        assert.strictEqual(refused.exitCode, 2)
        assert.include(refused.stderr, "--latency")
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
