/**
 * Durability with `--data`: the built executable, killed at arbitrary moments.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import {
  assertRefused,
  decode,
  dist,
  emptyFolder,
  file,
  init,
  linesOf,
  live,
  request,
  run,
  sample,
  start,
  text,
  writes
} from "./Executable.ts"

const broadcast = (id: number, message: Schema.Json) => request("c1", "n1", { type: "broadcast", msg_id: id, message })
const read = (id: number) => request("c1", "n1", { type: "read", msg_id: id })

/** Starts a node on this folder, sends it a read, and returns its output. */
const ask = (folder: string, ...args: ReadonlyArray<string>) =>
  run(`${init("n1")}\n${read(2)}\n`, { args: ["--data", folder, ...args] })

const Messages = Schema.Struct({ messages: Schema.Array(Schema.Json) })

/** The values of a node that starts on this folder. */
const known = Effect.fnUntraced(function* (folder: string) {
  const { lines } = yield* ask(folder)
  const { body } = yield* decode(lines[1] ?? "")
  return (yield* Schema.decodeUnknownEffect(Messages)(body)).messages
})

/** Writes the journal of a node. */
const write = Effect.fnUntraced(function* (folder: string, journal: string) {
  const fs = yield* FileSystem.FileSystem
  yield* fs.makeDirectory(`${folder}/n1`, { recursive: true })
  yield* fs.writeFileString(`${folder}/n1/journal`, journal)
})

const header = '28cfafea {"journal":"maelstrom-gossip","version":1}\n'
const first = '23226e9a {"set":"gossip","kind":"add","at":1797720000000,"values":["first"]}\n'
const second = 'a1241a1e {"set":"gossip","kind":"add","at":1797720000001,"values":["second"]}\n'

describe.concurrent("a node with --data", () => {
  it.live.each(["disk", "process"])(
    "a node that is killed under load keeps every acknowledged value, and reuses no message id: --durability %s",
    (durability) =>
      live(
        Effect.gen(function* () {
          const folder = yield* emptyFolder
          const acknowledged: Array<number> = []
          const ids = new Set<Schema.Json>()
          for (let round = 0; round < 3; round++) {
            const node = yield* start({ args: ["--data", folder, "--durability", durability] })
            yield* node.send(init("n1"))
            yield* node.next
            const numbers = Array.from({ length: 2000 }, (_, index) => 2000 * round + index + 1)
            // Use many separate writes, so that the kill can land between any two.
            yield* Effect.forkChild(Effect.forEach(numbers, (number) => node.send(broadcast(number, number))))
            for (let count = 0; count < 300 * round + 1; count++) {
              const { body } = yield* decode(yield* node.next)
              acknowledged.push(Number(body["in_reply_to"]))
              ids.add(body["msg_id"] ?? null)
            }
            yield* node.signal("SIGKILL")
            const { lines } = yield* node.rest
            // The kill can interrupt a write to stdout. Every line that has its line feed must be a whole message.
            for (const line of (yield* node.endsMidLine) ? lines.slice(0, -1) : lines) {
              const { body } = yield* decode(line)
              acknowledged.push(Number(body["in_reply_to"]))
              ids.add(body["msg_id"] ?? null)
            }
          }
          assert.strictEqual(ids.size, acknowledged.length)
          assert.includeMembers([...(yield* known(folder))], acknowledged)
        })
      )
  )

  it.live("a journal of the first version can be read", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* write(folder, yield* sample("journal-1.txt"))
        const values = [1, 2.5, -3e300, "grüß 東京 🦊", null, { a: 1, b: [true, { a: "\0\ud800" }] }, []]
        assert.deepStrictEqual(yield* known(folder), values)
        // Records of other components are preserved.
        assert.include(yield* file(`${folder}/n1`, "journal"), '"set":"flags"')
      })
    )
  )

  it.live("a torn write at the end of a journal is truncated, saved to a copy, and logged", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* write(folder, `${header}\n${first}\n${second.slice(0, -9)}`)
        const { exitCode, lines, stderr } = yield* ask(folder)
        assert.strictEqual(exitCode, 0)
        assert.include(lines[1], '"messages": ["first"]')
        assert.match(stderr, /level=WARN .*journal: .*last write.* \d+ bytes/)
        assert.strictEqual(yield* file(`${folder}/n1`, "journal"), `${header}\n${first}\n`)
        assert.strictEqual(yield* file(`${folder}/n1`, "journal.torn.1"), second.slice(0, -9))
      })
    )
  )

  it.live.each([
    ["is damaged in its middle", `${header}\n${first.replace("first", "fist")}\n${second}`, "is damaged at byte 53"],
    ["has a newer version", '03e2fc29 {"journal":"maelstrom-gossip","version":2}\n', "has version 2, and this program"],
    ["is another file", "my diary\n", "is no journal"],
    [
      "has records of a newer program",
      `${header}\n${'31a1fec8 {"set":"gossip","kind":"remove","at":1797720000000,"values":["first"]}\n'}`,
      'a record of kind "remove" in the set "gossip"'
    ]
  ])("a journal that %s is rejected and left unchanged", ([, content = "", reason = ""]) =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* write(folder, content)
        const refused = yield* ask(folder, "--log-level", "none")
        assertRefused(refused, `${folder}/n1/journal`, reason)
        assert.strictEqual(yield* file(`${folder}/n1`, "journal"), content)
      })
    )
  )

  it.live("a second process on a node's folder is refused, and the first keeps running", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const node = yield* start({ args: ["--data", folder] })
        yield* node.send(init("n1"))
        yield* node.next
        assertRefused(yield* ask(folder, "--log-level", "none"), `${folder}/n1 is in use by process`)
        yield* node.send(broadcast(2, "x"))
        assert.include(yield* node.next, "broadcast_ok")
        yield* node.end
        assert.strictEqual(yield* node.exitCode, 0)
        assert.deepStrictEqual(yield* known(folder), ["x"])
      })
    )
  )

  it.live("replay does not keep past records on the heap", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        // 38 MB of records, and one value. The records exceed the heap, of which an empty node needs about half.
        yield* write(folder, header + first.repeat(500_000))
        // The default young generation would have room for the records.
        const env = { NODE_OPTIONS: "--max-old-space-size=32 --max-semi-space-size=4" }
        const { lines } = yield* run(`${init("n1")}\n${read(2)}\n`, { args: ["--data", folder], env })
        assert.include(lines[1], '"messages": ["first"]')
      })
    )
  )

  it.live.runIf(process.platform === "linux")("under ulimit -v, a node stores values without a thread, and warns", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        // The limit at which V8 aborts on a new thread depends on the version of Node, so the preload exits instead.
        const preload = 'data:text/javascript,process.on("worker", () => process.exit(9))'
        const limited = 'ulimit -v 1000000000; exec "$0" --import "$1" "$2" --data "$3"'
        const node = yield* ChildProcess.make(
          "sh",
          ["-c", limited, process.execPath, preload, `${yield* dist}/maelstrom-gossip.cjs`, folder],
          { stdin: writes(`${init("n1")}\n${broadcast(2, "stored")}\n`) }
        )
        const log = yield* text(node.stderr)
        assert.strictEqual(Number(yield* node.exitCode), 0, log)
        assert.include(log, "ulimit -v")
        assert.deepStrictEqual(yield* known(folder), ["stored"])
      })
    )
  )

  it.live("a node whose disk is full exits with an error, and loses no acknowledged value", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        const input = yield* Queue.unbounded<string>()
        // Limit files to 8 blocks of 512 bytes.
        const limited = `trap '' XFSZ; ulimit -f 8; exec "$0" "$1" --data "$2"`
        const node = yield* ChildProcess.make(
          "sh",
          ["-c", limited, process.execPath, `${yield* dist}/maelstrom-gossip.cjs`, folder],
          { stdin: Stream.encodeText(Stream.fromQueue(input)), forceKillAfter: "1 second" }
        )
        const lines = yield* linesOf(node.stdout)
        const log = yield* Effect.forkChild(text(node.stderr))
        yield* Queue.offerAll(input, [`${init("n1")}\n`, `${broadcast(2, "small")}\n`])
        assert.include(yield* Queue.take(lines), "init_ok")
        assert.include(yield* Queue.take(lines), "broadcast_ok")
        yield* Queue.offer(input, `${broadcast(3, "large".padEnd(5000))}\n`)
        assert.match(yield* Fiber.join(log), /^maelstrom-gossip: .*\/n1\/journal cannot be written \(EFBIG: .*\)$/m)
        assert.strictEqual(Number(yield* node.exitCode), 3)
        assert.deepStrictEqual(yield* Stream.runCollect(Stream.fromQueue(lines)), [])
        assert.deepStrictEqual(yield* known(folder), ["small"])
      })
    )
  )

  it.live("the error names a folder that cannot be created", () =>
    live(
      Effect.gen(function* () {
        const folder = yield* emptyFolder
        yield* Effect.flatMap(FileSystem.FileSystem, (fs) => fs.writeFileString(`${folder}/file`, ""))
        assertRefused(yield* ask(`${folder}/file`, "--log-level", "none"), `${folder}/file/n1 cannot be used (ENOTDIR`)
      })
    )
  )
})
