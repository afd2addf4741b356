/**
 * `search --bin` and `test --shrink`, with the built executable.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../Mentions.ts"
import * as Bugs from "../tools/search/Bugs.ts"
import { emptyFolder, file, live, root, run } from "./Executable.ts"
import * as Breaks from "./Breaks.ts"

const exitCodeOf = (...args: ReadonlyArray<string>) => Effect.map(run("", { args }), ({ exitCode }) => exitCode)

it.live.each([
  "search -w broadcast --nemesis loss --node-count 2 --time-limit 2 --rate 10",
  "test --virtual-time --shrink -w broadcast --nemesis loss --node-count 2 --time-limit 10"
])("%s shrinks a failure to a script that the buggy program fails and the corrected program passes", (command) =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const wrong = Bugs.wrongNode("no-retry", "cjs")
      const right = Bugs.writeTwin("no-retry", "cjs", folder)
      assert.strictEqual(yield* exitCodeOf(...command.split(" "), "--bin", wrong, "--out", folder), 1)
      assert.lengthOf(JSON.parse(yield* file(folder, "script.json")).requests, 1)
      const replay = (bin: string) =>
        exitCodeOf("test", "--virtual-time", "--bin", bin, "--script", `${folder}/script.json`)
      assert.deepStrictEqual([yield* replay(wrong), yield* replay(right)], [1, 0])
    })
  )
)

it.live("requests that only delay others in a node's inbox are shrunk away", () =>
  live(
    Effect.gen(function* () {
      const given = `${yield* emptyFolder}/script.json`
      const out = yield* emptyFolder
      // Without the first and the third request, the copy of the write arrives too early to do harm.
      const script = {
        workload: "lin-kv",
        nodes: ["n0", "n1"],
        time_limit: 306,
        latency: 50,
        latency_dist: "exponential",
        seed: 24,
        quiet: 0,
        allow_inconclusive: true,
        scatter: 0,
        timer_lateness: 0,
        requests: [
          { id: 327, at: 10, node: "n1", client: 0, request: { type: "read", key: 1 } },
          { id: 330, at: 74, node: "n1", client: 1, request: { type: "write", key: 1, value: 3 } },
          { id: 332, at: 123, node: "n1", client: 2, request: { type: "read", key: 0 } },
          { id: 337, at: 204, node: "n0", client: 0, request: { type: "write", key: 1, value: 2 } },
          { id: 346, at: 304, node: "n0", client: 1, request: { type: "read", key: 1 } }
        ],
        fates: [{ fate: "twice", cause: 330, src: "n1", dest: "n0", type: "pass" }]
      }
      yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(given, JSON.stringify(script)))
      const node = `${root}/test/tools/search/nodes/replayed-write.wrong.cjs`
      yield* exitCodeOf("test", "--virtual-time", "--shrink", "--bin", node, "--script", given, "--out", out)
      assert.lengthOf(JSON.parse(yield* file(out, "script.json")).requests, 3)
      assert.strictEqual(
        yield* exitCodeOf("test", "--virtual-time", "--bin", node, "--script", `${out}/script.json`),
        1
      )
    })
  )
)

it.live("a shell script is searched and shrunk in real time, and the printed command repeats its failure", () =>
  live(
    Effect.gen(function* () {
      const bin = `${root}/test/harness/drivers/process/nodes/counts.sh`
      const out = yield* emptyFolder
      const flags = "-w unique-ids --nemesis clock --node-count 2 --rate 30 --time-limit 0.4 --runs 1 --json".split(" ")
      const { exitCode, stderr, stdout } = yield* run("", { args: ["search", "--bin", bin, ...flags, "--out", out] })
      const { command, repeats, script } = JSON.parse(stdout)
      assert.deepStrictEqual([exitCode, script.requests.length, repeats.of], [1, 2, 10])
      assertMentions(stderr, "real time", "clock")
      assert.isFalse(JSON.parse(yield* file(out, "results.json")).valid)
      const again = command.split(" ").slice(1)
      assert.deepStrictEqual([yield* exitCodeOf(...again), yield* exitCodeOf(...again, "--", "right")], [1, 0])
    })
  )
)

it.live("a run that is far from its end when the budget is spent is judged as far as it got", () =>
  live(
    Effect.gen(function* () {
      const bin = `${root}/test/harness/drivers/process/nodes/counts.sh`
      const out = yield* emptyFolder
      const flags = "-w unique-ids --node-count 2 --rate 30 --time-limit 600 --runs 1 --budget 5 --json".split(" ")
      const { exitCode, stdout } = yield* run("", { args: ["search", "--bin", bin, ...flags, "--out", out] })
      assert.deepStrictEqual([exitCode, JSON.parse(stdout).kind], [1, "duplicate-id"])
    })
  )
)

it.live("every run of a search has a node n0, including the run with the settings of `test`", () =>
  live(
    Effect.gen(function* () {
      const bin = `${root}/test/harness/drivers/lockstep/nodes/breaks.cjs`
      const out = yield* emptyFolder
      const flags = "-w echo --concurrency 1 --rate 5 --time-limit 1 --runs 4 --jobs 1 --json".split(" ")
      const { stdout } = yield* run("", { args: ["search", "--bin", bin, ...flags, "--out", out, "--", "needs-n0"] })
      assert.include(JSON.parse(stdout), { found: false, runs: 4 })
    })
  )
)

it.live.each([
  { limit: "1000", isCited: true },
  { limit: "20", isCited: false }
])(
  "whether a search cites the Gossip Glomers challenge for a node that echoes only $limit times: $isCited",
  ({ isCited, limit }) =>
    live(
      Effect.gen(function* () {
        const bin = `${root}/test/harness/drivers/process/nodes/echoes-alone.cjs`
        const out = yield* emptyFolder
        const flags = "-w echo --rate 5 --time-limit 1 --concurrency 1n --runs 1 --jobs 1".split(" ")
        const { exitCode, stdout } = yield* run("", {
          args: ["search", "--bin", bin, ...flags, "--out", out, "--", limit]
        })
        assert.strictEqual(exitCode, 1)
        assertMentions(stdout, "wrong-echo", "3 nodes", "--node-count 1", "--time-limit 10")
        assert.strictEqual(stdout.includes("challenge"), isCited)
      })
    )
)

it.live.each([
  { rate: "150", exitCode: 1, says: "no cas succeeded" },
  { rate: "50", exitCode: 3, says: "no run could be judged" }
])(
  "a program in which no cas succeeds does not pass a search of short runs at rate $rate",
  ({ exitCode, rate, says }) =>
    live(
      Effect.gen(function* () {
        const bin = `${root}/test/harness/drivers/process/nodes/never-swaps.cjs`
        const out = yield* emptyFolder
        const flags = "-w lin-kv --node-count 1 --concurrency 2 --time-limit 1 --runs 4 --jobs 1".split(" ")
        const result = yield* run("", { args: ["search", "--bin", bin, ...flags, "--rate", rate, "--out", out] })
        assert.strictEqual(result.exitCode, exitCode, result.stderr)
        assertMentions(result.stdout + result.stderr, says)
      })
    )
)

const search = Effect.fnUntraced(function* (mode: string) {
  const folder = yield* emptyFolder
  const flags = "-w echo --rate 5 --time-limit 1 --runs 20 --jobs 1 --json".split(" ")
  const { exitCode, stdout } = yield* run("", {
    args: ["search", "--bin", Breaks.bin, ...flags, "--out", folder, "--", mode],
    // Unlike the flag, the variable is allowed.
    env: { MAELSTROM_GOSSIP_FANOUT: "3" }
  })
  return { exitCode, found: JSON.parse(stdout), script: JSON.parse(yield* file(folder, "script.json")) }
})

describe("search --bin", () => {
  it.live("a search shrinks a node's crash to a run with the same exception, and shows that exception", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, found, script } = yield* search("crashes")
        assert.deepStrictEqual([exitCode, script.nodes.length, script.requests.length], [1, 2, 1])
        assert.include(found.evidence.join("\n"), "Error: planted")
      })
    )
  )
})
