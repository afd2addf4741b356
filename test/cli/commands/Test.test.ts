/**
 * The command line of `test`.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { assertMentions } from "../../Mentions.ts"
import { emptyFolder, live } from "../../process/Executable.ts"
import { run } from "../CommandLine.ts"

describe("a --bin that is a command", () => {
  const script = "test/harness/drivers/process/nodes/shell.sh"
  const absolute = `${process.cwd()}/${script}`

  it.live.each([
    { args: ["--bin", `sh ${script}`], says: ["chmod +x"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", "sh", script], says: ["PATH"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", "/bin/sh", script], says: ["empty folder"], flags: `--bin /bin/sh -- ${absolute}` },
    { args: ["--bin", `${script} --loud`], says: ["one executable"], flags: `--bin ${script} -- --loud` }
  ])("test cannot start $args as a node, suggests flags that work, and exits with 3", ({ args, flags, says }) =>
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
  ])("$command refuses --bin $name, and its advice says $use", ({ command, content, name, use }) =>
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
