/** `--challenge` sets the flags of a challenge, and refuses those that contradict it. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../../Mentions.ts"
import { assertRefused, emptyFolder, file, live } from "../../process/Executable.ts"
import { run, simulate } from "../CommandLine.ts"

const test = "test --bin ./missing.py"

it.live.each([
  { command: "simulate --challenge 3f", parts: ["--challenge", "3e"] },
  {
    command: "simulate --challenge 3d --node-count 5",
    parts: ["--node-count:", "simulate -w broadcast --node-count 25"]
  },
  { command: "simulate --challenge 3 --rate 10", parts: ["--rate:", "3d", "--rate 100"] },
  { command: "simulate --challenge 3b --vary latency=0,10", parts: ["--latency:"] },
  { command: "simulate --challenge 3b --latency-dist uniform", parts: ["--latency-dist:"] },
  { command: "simulate --challenge 3c --nemesis none", parts: ["--nemesis:", "--nemesis partition"] },
  { command: "simulate --challenge 3d --nemesis loss", parts: ["--nemesis:", "partition"] },
  { command: "simulate --challenge 3b --publish", parts: ["--publish:"] },
  { command: "simulate --challenge 3b --network ideal", parts: ["--network:"] },
  { command: "simulate --challenge 3b --zones 2 --zone-latency 5", parts: ["--zones:"] },
  { command: "simulate --challenge 3 --shrink", parts: ["--shrink", "3a"] },
  { command: "simulate --vary challenge=1,2", parts: ["--challenge"] },
  { command: `${test} --challenge 1 -w lin-kv`, parts: ["--workload:", "test -w echo", "--bin ./missing.py"] },
  { command: `${test} --challenge 1 --script run.json`, parts: ["--script:"] },
  { command: `${test} --challenge 3b --nodes a,b`, parts: ["--nodes:"] },
  { command: `${test} --challenge 5b --concurrency 1n`, parts: ["--concurrency:", "--concurrency 2n"] },
  { command: `${test} --challenge 6c --consistency-models read-uncommitted`, parts: ["read-committed"] },
  { command: `${test} --challenge 2 --availability 0`, parts: ["--availability total"] }
])("$command is refused", ({ command, parts }) =>
  live(Effect.map(run(command.split(" ")), (result) => assertRefused(result, ...parts)))
)

it.live("a challenge is the same run as its plain command, and accepts that command's flags", () =>
  live(
    Effect.gen(function* () {
      const plain = "-w broadcast --node-count 5 --time-limit 20 --rate 10 --nemesis partition"
      const others = "--seed 3 --topology line --peers topology --json"
      const [expected] = (yield* simulate(`${plain} ${others}`)).lines
      for (const flags of ["--challenge 3c", `--challenge 3c ${plain}`]) {
        const { exitCode, lines } = yield* simulate(`${flags} ${others}`)
        const challenge = { name: "3c", limits: [], passed: true }
        assert.deepStrictEqual(
          [exitCode, JSON.parse(lines[0] ?? "")],
          [0, { ...JSON.parse(expected ?? ""), challenge }]
        )
      }
    })
  )
)

it.live("test gives a challenge its clients and models, and the command that repeats it names the challenge", () =>
  live(
    Effect.gen(function* () {
      const out = yield* emptyFolder
      const { stderr } = yield* run(`${test} --challenge 6b --concurrency 4 --nodes a,b --out ${out}`.split(" "))
      assert.match(stderr, /--bin \.\/missing\.py --challenge 6b --nodes a,b --seed 1$/m)
      const { challenge, consistency_models, scenario } = JSON.parse(yield* file(out, "results.json"))
      assert.deepInclude(scenario, { node_count: 2, rate: 1000, availability: 1, nemesis: ["partition"] })
      assert.deepStrictEqual([challenge.passed, consistency_models], [false, ["read-uncommitted"]])
    })
  )
)

it.live("each row of a table, of an overview and of the CSV says whether its run passed the challenge", () =>
  live(
    Effect.gen(function* () {
      const out = yield* emptyFolder
      const silent = "--challenge 3b --meeting-ms 0 --repair-interval-ms 0"
      const { stdout } = yield* simulate(`${silent} --fanout 0 --runs 2 --out ${out}`)
      assertMentions(stdout, "1 NOT PASSED", "2 NOT PASSED", "passed 0 of 2")
      assertMentions(yield* file(out, "index.html"), "0 of 2 passed", "not passed", "not passed")
      const { lines } = yield* simulate(`${silent} --vary fanout=0,4 --csv --show coverage`)
      const column = lines[0]?.split(",").indexOf("passed") ?? -1
      assert.deepStrictEqual(
        lines.map((line) => line.split(",")[column]),
        ["passed", "false", "true"]
      )
    })
  )
)

it.live("with a flag that may change the test, the run is made, but its challenge is not judged", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* simulate("--challenge 3b --scatter 0")
      assertMentions(stdout, "valid, complete", "--scatter", "3b not judged")
      const { lines } = yield* simulate("--challenge 3b --vary timer-lateness=0,1 --fanout 3 --json")
      const challenge = { name: "3b", limits: [], passed: null, changed_by: ["--timer-lateness"] }
      assert.deepStrictEqual([exitCode, JSON.parse(lines[0] ?? "").challenge], [0, challenge])
    })
  )
)

it.live("a list runs each of its challenges once, whatever their workloads", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stdout } = yield* simulate("--challenge 1,3a,3b,3a")
      const names = [...stdout.matchAll(/^(\w+) +1\/1 +1\/1 +1\/1/gm)].map(([, name]) => name)
      assert.deepStrictEqual([exitCode, names], [0, ["1", "3a", "3b"]])
    })
  )
)

it.live("challenges of a list that have equal figures get no warning that --challenge is without effect", () =>
  live(
    Effect.gen(function* () {
      const { exitCode, stderr, stdout } = yield* simulate("--challenge 3a,3b --show coverage")
      assertMentions(stdout, "3a", "100.0 %", "3b", "100.0 %")
      assert.notMatch(stdout + stderr, /warning|--challenge/)
      assert.strictEqual(exitCode, 0)
    })
  )
)

it.live("the name of the challenge replaces {challenge} in the program and in its arguments", () =>
  live(
    Effect.map(run("test --challenge 3a --bin ./{challenge}.py -- --part={challenge}".split(" ")), ({ stderr }) =>
      assertMentions(stderr, "./3a.py", "--part=3a")
    )
  )
)

it.live("under a challenge, no advice names a flag that would be refused", () =>
  live(
    Effect.gen(function* () {
      const plain = "--node-count 3 --rate 1000 --time-limit 1 --nemesis partition --nemesis-interval 0.2"
      assertMentions((yield* simulate(`-w unique-ids ${plain}`)).stdout, "no effect", "--nemesis pause")
      const { stdout } = yield* simulate("--challenge 2")
      assertMentions(stdout, "no effect")
      assert.notMatch(stdout + (yield* simulate("--challenge 3b")).stdout, /--nemesis|--latency/)
    })
  )
)
