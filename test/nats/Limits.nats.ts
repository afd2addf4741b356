/** A node on NATS at its limits: a full disk, missing file permissions, a message backlog, and malformed input. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import * as ChildProcess from "effect/process/ChildProcess"
import { dist, emptyFolder, linesOf, live } from "../process/Executable.ts"
import { client, cluster, configured, node, pollSchedule, server } from "./Servers.ts"

/** Starts a node through a shell command, which runs it as `"$@"`. */
const nodeViaShell = Effect.fnUntraced(function* (command: string, folder: string, url: string, data: string) {
  const program = [process.execPath, `${folder}/maelstrom-gossip.cjs`, "serve", "--node", "a", "--log-level", "warn"]
  const child = yield* ChildProcess.make(
    "sh",
    ["-c", command, "sh", ...program, "--nats", url, "--cluster", cluster, "--data", data],
    { forceKillAfter: "1 second" }
  )
  const nextLog = Queue.take(yield* linesOf(child.stderr))
  return { exitCode: Effect.map(child.exitCode, Number), nextLog }
})

const decodeReply = Schema.decodeUnknownEffect(Schema.fromJsonString(Schema.JsonObject))

/**
 * A varying part of a node's peak memory is freed buffers that glibc has kept. With this threshold, glibc returns large
 * buffers to the system when they are freed.
 */
const mallocVariables = { MALLOC_MMAP_THRESHOLD_: "65536" }

describe.concurrent("a node on NATS at its limits", () => {
  it.live("a node whose disk is full exits with an error, and loses nothing that it acknowledged", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const data = yield* emptyFolder
        // Limit files to 8 blocks of 512 bytes.
        const full = yield* nodeViaShell(`trap '' XFSZ; ulimit -f 8; exec "$@"`, yield* dist, url, data)
        yield* requests.joined("a", "a")
        yield* requests.add("small", "a")
        const large = yield* Effect.forkScoped(requests.add("large".padEnd(5000), "a"))
        assert.match(yield* full.nextLog, /^maelstrom-gossip: .*\/a\/journal cannot be written \(EFBIG: .*\)$/)
        assert.strictEqual(yield* full.exitCode, 3)
        assert.isUndefined(large.pollUnsafe())
        yield* node(url, "a", "--data", data)
        yield* requests.joined("a", "a")
        assert.include(yield* requests.known("a"), "small")
      })
    )
  )

  it.live("a data folder without write permission is refused in one line that names it", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const { url } = yield* server()
        // Root may write anywhere, so run the node as `nobody`, from a copy that this user can read.
        const folder = yield* emptyFolder
        yield* fs.copy(yield* dist, `${folder}/dist`)
        yield* fs.makeDirectory(`${folder}/data`)
        yield* fs.chmod(folder, 0o755)
        yield* fs.chmod(`${folder}/data`, 0o555)
        const asNobody = "setpriv --reuid=65534 --regid=65534 --clear-groups"
        const command = `if [ "$(id -u)" = 0 ]; then exec ${asNobody} "$@"; else exec "$@"; fi`
        const refused = yield* nodeViaShell(command, `${folder}/dist`, url, `${folder}/data`)
        assert.strictEqual(yield* refused.exitCode, 2)
        assert.match(yield* refused.nextLog, /^maelstrom-gossip: .*\/data\/a cannot be used \(EACCES: .*\)$/)
      })
    )
  )

  it.live("a node that is paused while 600 MB are sent to it resumes, and its memory stays bounded", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        // Otherwise the server would disconnect the node as a slow consumer.
        const url = yield* configured(`max_pending: 1GB\nwrite_deadline: "120s"\n`)
        const requests = yield* client(url)
        const paused = yield* node(url, "a", mallocVariables)
        yield* requests.joined("a", "a")
        yield* paused.signal("SIGSTOP")
        const message = JSON.stringify({ type: "nothing", text: "x".repeat(1_000_000) })
        for (let part = 0; part < 60; part++) {
          for (let count = 0; count < 10; count++) requests.connection.publish("gossip.shop.a.test", message)
          yield* requests.connection.flush
        }
        yield* paused.signal("SIGCONT")
        yield* requests.add("after", "a")
        const memory = yield* fs.readFileString(`/proc/${paused.pid}/status`)
        const peak = Number(/^VmHWM:\s*(?<kb>\d+) kB$/m.exec(memory)?.groups?.["kb"]) / 1000
        assert.isBelow(peak, 350)
      })
    )
  )

  it.live("a node answers unusual requests, and survives a flood of invalid messages", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        yield* node(url, "a")
        yield* requests.joined("a", "a")
        const { publish, request } = requests.connection
        const ask = Effect.fnUntraced(function* (body: string) {
          const reply = yield* Effect.retry(request("gossip.shop.a.test", body, "5 seconds"), pollSchedule)
          return new TextDecoder().decode(reply)
        })
        const deep = "[".repeat(100_000) + "]".repeat(100_000)
        const refusals = [
          [`{"type":"broadcast","message":${deep}}`, 12],
          ['{"type":"broadcast"}', 12],
          ['{"type":"what"}', 10]
        ] as const
        for (const [body, code] of refusals) {
          assert.deepInclude(yield* decodeReply(yield* ask(body)), { type: "error", code }, body.slice(0, 100))
        }
        const value = '{"__proto__": {"a": 1}, "constructor": 2, "text": "é😀\u2028"}'
        yield* ask(` \r\n{"type":"broadcast","message":${value}}\r\n`)
        assert.include(yield* ask('{"type":"read"}'), `"messages":[${value}]`)
        for (let count = 0; count < 100_000; count++) publish("gossip.shop.a.test", "no JSON")
        yield* requests.connection.flush
        yield* requests.add("after", "a")
      })
    )
  )
})
