/**
 * The command line of `test`. The executable does not exist, so each run ends at once, with the command that repeats it.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

/** The flags as `test` has understood them. */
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
  ] as const)("%s is taken", ([flags, expected]) =>
    live(Effect.map(understood(flags), (found) => assert.strictEqual(found, expected)))
  )

  it.live("--nodes-file names nodes, before those of other flags", () =>
    live(
      Effect.gen(function* () {
        const path = `${yield* emptyFolder}/nodes`
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, "a\r\n\n  b\n"))
        assert.strictEqual(yield* understood(`-n c --nodes-file ${path}`), "--nodes a,b,c")
      })
    )
  )
})

describe("a --bin that is a command", () => {
  const script = "test/harness/drivers/process/nodes/shell.sh"
  const absolute = `${process.cwd()}/${script}`

  it.live.each([
    { args: ["--bin", `sh ${script}`], says: ["chmod +x"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", "sh", script], says: ["PATH"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", "/bin/sh", script], says: ["empty folder"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", `${script} --loud`], says: ["one executable"], flags: `--bin ${script} -- --loud` }
  ])("$args gets flags that work instead, exit code 3", ({ args, flags, says }) =>
    live(
      Effect.gen(function* () {
        const common = "test -w lin-kv -n a --time-limit 0".split(" ")
        const { exitCode, stderr } = yield* run([...common, ...args], { PATH: "/no/such/folder:/bin" })
        assert.strictEqual(exitCode, 3)
        assertMentions(stderr, ...says)
        assert.include(stderr, flags)
        assert.strictEqual((yield* run([...common, ...flags.split(" ")])).exitCode, 0)
      })
    )
  )
})

describe("a program of the wrong kind", () => {
  it.live.each([
    { command: "test", name: "node.wasm", content: "\0asm", use: "--virtual-time" },
    { command: "search --real-time", name: "node.wasm", content: "\0asm", use: "--virtual-time" },
    { command: "test --virtual-time", name: "node.wasm", content: "\0asm", use: "native build" },
    { command: "search", name: "node.wasm", content: "\0asm", use: "native build" },
    { command: "search", name: "main.go", content: "package main", use: "go build" },
    { command: "test", name: "node.jar", content: "PK", use: "java -- -jar" },
    { command: "test --lockstep -n a", name: "node.sh", content: "#!/bin/sh\nexit 1", use: "leave it out" },
    {
      command: "test -n a",
      name: "node.sh",
      content: "#!/bin/sh -u\necho $MAELSTROM_LOCKSTEP_SEED",
      use: "use --lockstep"
    }
  ])("$command --bin $name is told to use $use", ({ command, content, name, use }) =>
    live(
      Effect.gen(function* () {
        const path = `${yield* emptyFolder}/${name}`
        yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(path, content, { mode: 0o755 }))
        const { exitCode, stderr } = yield* run([...command.split(" "), "--bin", path])
        assert.isAbove(exitCode, 1)
        assert.include(stderr, use)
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

  it.live("makes the script's requests under the script's faults", () =>
    live(
      Effect.gen(function* () {
        const { latencies, ops, valid } = JSON.parse((yield* replay({ _tag: "Pause", nodes: ["a"] })).stdout)
        assert.deepStrictEqual([valid, ops], [true, 1])
        assert.isAbove(latencies.all["1"], 100)
      })
    )
  )

  it.live("refuses a script with a wrong clock, and names --virtual-time", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* replay({ _tag: "Clock", errors: [["a", { _tag: "Offset", offset: 5 }]] })
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, "--virtual-time")
      })
    )
  )
})
