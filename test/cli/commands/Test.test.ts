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

describe("Maelstrom's command lines", () => {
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
