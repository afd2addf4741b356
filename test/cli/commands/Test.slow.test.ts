/** `test` with each of Maelstrom's flags, and with a script in real time. Each case starts processes. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

/** The flags as `test` has understood them. The node does not exist, so the run fails and prints its command. */
const understood = Effect.fnUntraced(function* (flags: string) {
  const { exitCode, stderr } = yield* run(["test", "--bin", "./missing", ...flags.split(" ")])
  assert.strictEqual(exitCode, 3, stderr)
  return /--bin \.\/missing (?<flags>.*)/.exec(stderr)?.groups?.["flags"]?.replace(/ ?--seed 1/, "")
})

// Each run waits a moment for the failures of further nodes.
describe.concurrent("Maelstrom's command lines", () => {
  it.live.each([
    ["-n a --node b -nc --node=d", "--nodes a,b,c,d"],
    ["-n c --nodes a,b", "--nodes a,b,c"],
    ["-n a --nodes b --node-count 2", "--node-count 2"],
    ["-wecho", "--workload echo"],
    ["-nemesis partition", "--nemesis partition"],
    ["--availability 1/2", "--availability 0.5"],
    ["--availability :total", "--availability 1"],
    ["--nemesis-interval 1/4", "--nemesis-interval 0.25"],
    ["--max-writes-per-key 1000000000000", "--max-writes-per-key 1000000000000"],
    ["--max-writes-per-key 9223372036854775807", "--max-writes-per-key 9223372036854776000"],
    ["--rate 1e6", "--rate 1000000"],
    ["--time-limit 999999", "--time-limit 999999"],
    ["--consistency-models PL-2,strong-serializable", "--consistency-models read-committed,strict-serializable"],
    ["--no-ssh --strict-host-key-checking --leave-db-running --logging-json", ""],
    ["--username me --password secret --ssh-private-key id", ""],
    ["--log-net-send --log-net-recv --log-stderr", ""],
    ["first second", " -- first second"],
    ["-- -nx -wy", " -- -nx -wy"]
  ] as const)("test understands Maelstrom's arguments %s", ([flags, expected]) =>
    live(Effect.map(understood(flags), (found) => assert.strictEqual(found, expected)))
  )

  it.live("the nodes of --nodes-file come before the nodes of -n", () =>
    live(
      Effect.gen(function* () {
        const path = `${yield* emptyFolder}/nodes`
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, "a\r\n\n  b\n"))
        assert.strictEqual(yield* understood(`-n c --nodes-file ${path}`), "--nodes a,b,c")
      })
    )
  )
})

describe("--script in real time", () => {
  const replay = Effect.fnUntraced(function* (fault: object) {
    const path = `${yield* emptyFolder}/script.json`
    const script = {
      workload: "echo",
      nodes: ["a"],
      time_limit: 700,
      quiet: 0,
      requests: [{ at: 100, node: "a", client: 0, request: { type: "echo", echo: "hello" } }],
      faults: [{ from: 0, to: 600, fault }]
    }
    yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, JSON.stringify(script)))
    return yield* run(["test", "--bin", "test/harness/drivers/process/nodes/shell.sh", "--script", path, "--json"])
  })

  it.live("test --script sends the script's requests and injects its faults, in real time", () =>
    live(
      Effect.gen(function* () {
        const { latencies, ops, valid } = JSON.parse((yield* replay({ _tag: "Pause", nodes: ["a"] })).stdout)
        assert.deepStrictEqual([valid, ops], [true, 1])
        assert.isAbove(latencies.all["1"], 100)
      })
    )
  )

  it.live("test in real time refuses a script with a clock fault, and suggests --virtual-time", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* replay({ _tag: "Clock", errors: [["a", { _tag: "Offset", offset: 5 }]] })
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, "--virtual-time")
      })
    )
  )
})
