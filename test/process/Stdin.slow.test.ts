/** The executable with a file or a here-document as its stdin, and with no stdin. The clock is real. */
import { writeFileSync } from "node:fs"
import { assert, it } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as ChildProcess from "effect/process/ChildProcess"
import { dist, emptyFolder, init, live, root, sample, text } from "./Executable.ts"
import { broadcast, read } from "./Pipes.ts"

/** Runs the node with these arguments and redirections, and returns the bodies that it prints. */
const runInShell = Effect.fnUntraced(function* (rest: string, cwd = root, env = {}) {
  const args = ["-c", `exec "$0" "$1" ${rest}`, process.execPath, `${yield* dist}/maelstrom-gossip.cjs`]
  const { exitCode, stdout } = yield* ChildProcess.make("sh", args, { cwd, env, extendEnv: true, stderr: "ignore" })
  const lines = (yield* text(stdout)).split("\n").slice(0, -1)
  assert.strictEqual(Number(yield* exitCode), 0)
  return lines.map((line) => JSON.parse(line).body)
})

/** Delays each read of a file for longer than the time between two meetings. */
const slowDisk = {
  NODE_OPTIONS:
    "--import=data:text/javascript,const{default:fs}=await(import('node:fs'));" +
    "const{read}=fs;fs.read=(...args)=>setTimeout(read,500,...args)"
}

it.live.each(["", "--fanout 2"])(
  "sample 1 from a file on a slow disk causes no extra gossip, with flags '%s'",
  (flags) =>
    live(
      Effect.gen(function* () {
        const bodies = yield* runInShell(`${flags} < test/samples/1-broadcast.in`, root, slowDisk)
        assert.deepStrictEqual(
          bodies.map(({ type }) => type),
          ["init_ok", "gossip", "gossip", "broadcast_ok"]
        )
      })
    )
)

it.live.each(["", "--log-level warn"])(
  "sample 1 from a here-document causes no extra gossip, even with a meeting every ms, with flags '%s'",
  (flags) =>
    live(
      Effect.gen(function* () {
        const bodies = yield* runInShell(`--meeting-ms 1 ${flags} <<EOF\n${yield* sample("1-broadcast.in")}\nEOF`)
        assert.deepStrictEqual(
          bodies.map(({ type }) => type),
          ["init_ok", "gossip", "gossip", "broadcast_ok"]
        )
      })
    )
)

it.live("a file of many chunks on stdin is read whole and in order, even without a final line feed", () =>
  live(
    Effect.gen(function* () {
      const folder = yield* emptyFolder
      const values = Arr.range(2, 5000)
      const broadcasts = values.map((value) => broadcast(value, value))
      writeFileSync(`${folder}/input`, [init("n1"), ...broadcasts, read(1)].join("\n"))
      assert.deepStrictEqual((yield* runInShell("< input", folder)).at(-1).messages, values)
    })
  )
)

it.live.each(["<&-", "< /dev/null", "< empty"])(
  "a node that is run with %s prints nothing, and exits with 0",
  (stdin) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        writeFileSync(`${folder}/empty`, "")
        assert.isEmpty(yield* runInShell(stdin, folder))
      })
    )
)
