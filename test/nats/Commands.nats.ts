/**
 * `broadcast -`, `read` and `watch` against a real server, with real nodes and with stubs.
 */
import { writeFileSync } from "node:fs"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import { BroadcastOk } from "../../src/node/protocol/Broadcast.ts"
import * as Message from "../../src/node/protocol/Message.ts"
import * as Node from "../../src/node/runtime/loop/Node.ts"
import * as Handler from "../../src/node/runtime/parts/Handler.ts"
import * as Connection from "../../src/service/nats/Connection.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { live, run as runExecutable, start } from "../process/Executable.ts"
import { client, cluster, configurationFile, node, pollSchedule, run, server } from "./Servers.ts"

const broadcastLines = (url: string, input: string) =>
  runExecutable(input, { args: ["broadcast", "--nats", url, "--cluster", cluster, "-"] })

/** A server with the node `a`. */
const single = Effect.gen(function* () {
  const { url } = yield* server()
  const [a, requests] = yield* Effect.all([node(url, "a"), client(url)])
  yield* requests.joined("a", "a")
  return { a, requests, url }
})

/** A stub of the node `a`, which hands each `read` to the test. */
const stub = Effect.gen(function* () {
  const { url } = yield* server()
  const connection = yield* Connection.open({ servers: url })
  const reads = yield* Queue.unbounded<{ after: number; wait_ms?: number; answer: (body: object) => void }>()
  connection.subscribe(`gossip.${cluster}.*.cli`, ({ payload, reply = "" }) => {
    const request = JSON.parse(new TextDecoder().decode(payload))
    const answer = (body: object) => connection.publish(reply, JSON.stringify({ type: `${request.type}_ok`, ...body }))
    if (request.type === "read") Queue.offerUnsafe(reads, { ...request, answer })
    else answer({ node: "a", nodes: ["a"], current: true, ready: true })
  })
  yield* connection.flush
  return { nextRead: Queue.take(reads), reads, url }
})

describe.concurrent("broadcast, read and watch", () => {
  it.live("the output of read, piped to broadcast, restores the values in another cluster, in the same order", () =>
    live(
      Effect.gen(function* () {
        const [from, to] = yield* Effect.all([single, single], { concurrency: 2 })
        const lines = [
          '{"ns":-1798000000000000000,"__proto__":["\\ud800\u2028\\u0000%s"]}',
          "[".repeat(1000) + "]".repeat(1000),
          `"${"é".repeat(450_000)}"`,
          ...Array.from({ length: 2000 }, (_, index) => `${-1 - index}`)
        ]
        assert.strictEqual((yield* broadcastLines(from.url, lines.join("\n"))).exitCode, 0)
        const backup = yield* run(from.url, "read")
        assert.strictEqual((yield* broadcastLines(to.url, backup.stdout)).exitCode, 0)
        assert.strictEqual((yield* run(to.url, "broadcast", "-100000000000000000000")).exitCode, 0)
        assert.deepStrictEqual((yield* run(to.url, "read")).lines, [...lines, "-100000000000000000000"])
      })
    )
  )

  it.live("broadcast names each line that is invalid or refused, adds the others, and exits with 1", () =>
    live(
      Effect.gen(function* () {
        const { requests, url } = yield* single
        const tooDeep = "[".repeat(1001) + "]".repeat(1001)
        const input = ["1", "", "oops", tooDeep, `"${"x".repeat(2_000_000)}"`, "2"].join("\n")
        const { exitCode, stderr } = yield* broadcastLines(url, input)
        assert.deepStrictEqual([exitCode, stderr.match(/^line \d+/gm)], [1, ["line 3", "line 4", "line 5"]])
        assert.deepStrictEqual(yield* requests.known("a"), [1, 2])
      })
    )
  )

  it.live("broadcast adds each line as it arrives, and fails over to another node when its own has died", () =>
    live(
      Effect.gen(function* () {
        const { a, requests, url } = yield* single
        const adding = yield* start({ args: ["broadcast", "--nats", url, "--cluster", cluster, "-"] })
        yield* adding.send("1")
        yield* requests.has("a", 1)
        yield* a.kill
        yield* node(url, "b")
        yield* requests.joined("b", "b")
        yield* Effect.andThen(adding.send("2"), adding.end)
        assert.strictEqual(yield* adding.exitCode, 0)
        assert.deepStrictEqual(yield* requests.known("b"), [2])
      })
    )
  )

  it.live("the broadcast command sends its value only once to a custom node that does not answer gossip_status", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const handled: Array<number> = []
        const handler = Handler.layer({
          request: Message.body("broadcast", { message: Schema.Int }),
          sends: [BroadcastOk],
          handle: ({ message }, { reply }) => {
            handled.push(message)
            return Effect.as(Effect.sleep("1 second"), [reply({ type: "broadcast_ok" })])
          }
        })
        const transport = NatsTransport.layer({ servers: url, cluster, node: "app" })
        yield* Effect.forkScoped(Effect.provide(Node.run(handler), transport))
        const { connection } = yield* client(url)
        yield* Effect.retry(connection.request(`gossip.${cluster}.@any.test`, '{"type":"x"}', "1 second"), pollSchedule)
        assert.strictEqual((yield* run(url, "broadcast", "7")).exitCode, 0)
        assert.deepStrictEqual(handled, [7])
      })
    )
  )

  it.live("read exits with 1 if its node fails between two pages", () =>
    live(
      Effect.gen(function* () {
        const { nextRead, url } = yield* stub
        const reading = yield* start({ args: ["read", "--nats", url, "--cluster", cluster] })
        ;(yield* nextRead).answer({ messages: [1], next: 1 })
        ;(yield* nextRead).answer({ type: "error", code: 13 })
        assert.strictEqual(yield* reading.exitCode, 1)
      })
    )
  )

  it.live("after max_payload was lowered, watch reports a larger value once, and prints all others", () =>
    live(
      Effect.gen(function* () {
        const file = yield* configurationFile("")
        const { kill, start: restart, url } = yield* server("-c", file)
        const [, requests] = yield* Effect.all([node(url, "a"), client(url)])
        for (const value of ["before", "x".repeat(200_000), "after"]) yield* requests.add(value, "a")
        writeFileSync(file, "max_payload: 65536")
        yield* Effect.all([kill, restart, requests.has("a", 3)])
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        assert.deepStrictEqual([yield* watching.next, yield* watching.next], ['"before"', '"after"'])
        yield* requests.add("new", "a")
        assert.strictEqual(yield* watching.next, '"new"')
        yield* watching.signal("SIGTERM")
        assert.lengthOf(
          (yield* watching.rest).log.filter((line) => line.includes("max_payload")),
          1
        )
      })
    )
  )

  it.live("watch keeps one long poll open, and pauses between polls if the node answers at once", () =>
    live(
      Effect.gen(function* () {
        const { nextRead, reads, url } = yield* stub
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        const held = yield* nextRead
        assert.deepInclude(held, { after: 0, wait_ms: 3000 })
        yield* Effect.sleep("500 millis")
        assert.isEmpty(yield* Queue.clear(reads))
        held.answer({ messages: [1e18], next: 1 })
        assert.strictEqual(yield* watching.next, "1000000000000000000")
        const second = yield* nextRead
        const before = performance.now()
        second.answer({ messages: [], next: 1 })
        assert.strictEqual((yield* nextRead).after, 1)
        assert.isAbove(performance.now() - before, 190)
      })
    )
  )
})
