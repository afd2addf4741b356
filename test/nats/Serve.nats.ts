/**
 * A cluster on NATS as people use it: nodes that come and go, and the commands that ask them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import { constVoid } from "effect/Function"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { BroadcastOk } from "../../src/protocol/Broadcast.ts"
import { emptyFolder, live, start } from "../process/Executable.ts"
import { client, cluster, node, run, server } from "./Servers.ts"

/** Two nodes that know each other, and a client. */
const pair = Effect.gen(function* () {
  const { url } = yield* server()
  const [a, b] = yield* Effect.all([node(url, "a", "--log-level", "debug"), node(url, "b")])
  const asking = yield* client(url)
  yield* Effect.forEach(["a", "b"], (name) => asking.joined(name, "a", "b"))
  return { url, a, b, asking }
})

describe.concurrent("the commands for a cluster on NATS", () => {
  it.live("what one command broadcasts at a node, the others read at another, each value a line", () =>
    live(
      Effect.gen(function* () {
        const { asking, url } = yield* pair
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        const { exitCode, stdout } = yield* run(url, "broadcast", "--node", "a", '{"block": "203.0.113.9"}')
        assert.deepStrictEqual({ exitCode, stdout }, { exitCode: 0, stdout: "" })
        yield* asking.has("b", 1)
        assert.strictEqual((yield* run(url, "read", "--node", "b")).stdout, '{"block":"203.0.113.9"}\n')
        assert.strictEqual(yield* watching.next, '{"block":"203.0.113.9"}')
        yield* run(url, "broadcast", '"later"')
        assert.strictEqual(yield* watching.next, '"later"')
        const { stdout: status } = yield* run(url, "status")
        assert.match(status, /^node +values .*\na +2 .*\nb +2 .*\n$/)
      })
    )
  )

  it.live("watch misses no value of a node that starts again with other values in the first places", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const asking = yield* client(url)
        const data = yield* emptyFolder
        const first = yield* node(url, "a", "--data", data)
        yield* Effect.forEach([2, 3], (value) => asking.add(value, "a"))
        yield* first.kill
        const second = yield* node(url, "a")
        yield* asking.add(1, "a")
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        assert.strictEqual(yield* watching.next, "1")
        // Between two questions, so that none is lost with the node.
        yield* Effect.sleep("100 millis")
        yield* second.kill
        yield* Effect.sleep("1 second")
        yield* node(url, "a", "--data", data)
        assert.strictEqual(yield* watching.next, "2")
        assert.strictEqual(yield* watching.next, "3")
      })
    )
  )

  it.live("a value that is no JSON is refused, with the text that the shell needs", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* run("nats://127.0.0.1:1", "broadcast", "it's")
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, `a text is written as '"it'\\''s"'`)
      })
    )
  )

  it.live("where no server or no node answers, a command says so in one line, exit code 1", () =>
    live(
      Effect.gen(function* () {
        const nobody = yield* run("nats://127.0.0.1:1", "read")
        assert.deepStrictEqual(
          { exitCode: nobody.exitCode, stderr: nobody.stderr },
          {
            exitCode: 1,
            stderr:
              "maelstrom-gossip: cannot connect to NATS at nats://127.0.0.1:1 (connect ECONNREFUSED 127.0.0.1:1)\n"
          }
        )
        const { url } = yield* server()
        const empty = yield* run(url, "status")
        assert.deepStrictEqual(
          { exitCode: empty.exitCode, stderr: empty.stderr },
          { exitCode: 1, stderr: "maelstrom-gossip: no node of the cluster shop answers: nobody is there\n" }
        )
        const silent = yield* client(url)
        silent.connection.subscribe("gossip.shop.@all.*", constVoid)
        yield* silent.connection.flush
        const { exitCode, stderr } = yield* run(url, "status")
        assert.strictEqual(exitCode, 1)
        assert.match(stderr, /no node of the cluster shop answers: no answer came in time\n$/)
      })
    )
  )
})

describe.concurrent("a node on NATS", () => {
  it.live("whoever asks before a node is there gets its answer as soon as it is", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const [early, late] = yield* Effect.all([client(url), client(url)])
        const answer = yield* Effect.forkScoped(early.ask(undefined, { request: { type: "any" }, reply: BroadcastOk }))
        yield* Effect.sleep("500 millis")
        late.connection.subscribe("gossip.shop.@any.*", ({ reply = "" }) => {
          late.connection.publish(reply, '{"type":"broadcast_ok"}')
        })
        assert.deepStrictEqual(yield* Fiber.join(answer), { type: "broadcast_ok" })
      })
    )
  )

  it.live("whoever asks any node gets an answer though the first one that is asked has just died", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const [asking, answering] = yield* Effect.all([client(url), client(url)])
        let asked = 0
        answering.connection.subscribe("gossip.shop.@any.*", ({ reply = "" }) => {
          if (asked++ > 0) answering.connection.publish(reply, '{"type":"broadcast_ok"}')
        })
        const answer = yield* asking.ask(undefined, { request: { type: "any" }, reply: BroadcastOk })
        assert.deepStrictEqual(answer, { type: "broadcast_ok" })
      })
    )
  )

  it.live("a second node of one name is refused, and the first goes on", () =>
    live(
      Effect.gen(function* () {
        const { asking, url } = yield* pair
        const { exitCode, stderr } = yield* run(url, "serve", "--node", "a")
        assert.strictEqual(exitCode, 1)
        assert.match(stderr, /^maelstrom-gossip: the cluster shop has a node named a already: .* --node\n$/)
        yield* asking.add("x", "a")
      })
    )
  )

  it.live("a node that gets SIGTERM brings the others what only it knows, and they forget it at once", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        // Only meetings spread values here, and the next one is an hour away.
        const flags = ["--fanout", "0", "--meeting-ms", "3600000", "--repair-interval-ms", "0"]
        const [a] = yield* Effect.all([node(url, "a", ...flags), node(url, "b", ...flags)])
        const asking = yield* client(url)
        yield* Effect.forEach(["a", "b"], (name) => asking.joined(name, "a", "b"))
        yield* asking.add("last", "a")
        yield* a.signal("SIGTERM")
        assert.strictEqual(yield* a.exitCode, 130)
        yield* asking.joined("b", "b")
        assert.deepStrictEqual(yield* asking.known("b"), ["last"])
      })
    )
  )

  it.live("a node whose password a server refuses for a while comes back when it is accepted again", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const file = `${yield* emptyFolder}/nats.conf`
        const accept = (password: string) =>
          fs.writeFileString(file, `authorization { user: a, password: "${password}", timeout: 60 }`)
        yield* accept("right")
        const { kill, start: restart, url } = yield* server("-c", file)
        const known = url.replace("//", "//a:right@")
        const { log, while: during } = yield* node(known, "a")
        const asking = yield* client(known)
        yield* asking.joined("a", "a")
        yield* kill
        yield* accept("wrong")
        yield* restart
        yield* during(
          Stream.fromQueue(log).pipe(
            Stream.filter((line) => /Authorization Violation/.test(line)),
            Stream.runHead
          )
        )
        // Its client asks again and again.
        yield* Effect.sleep("1 second")
        yield* kill
        yield* accept("right")
        yield* restart
        yield* during(asking.joined("a", "a"))
      })
    )
  )

  it.live("no signal opens the debugger of a node", () =>
    live(
      Effect.gen(function* () {
        const { a, asking } = yield* pair
        yield* a.signal("SIGUSR1")
        yield* asking.add("x", "a")
        yield* a.signal("SIGTERM")
        yield* a.exitCode
        assert.notMatch((yield* Queue.clear(a.log)).join("\n"), /debugger/i)
      })
    )
  )

  it.live("a node that starts again with its --data has what it knew, without the others", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const folder = yield* emptyFolder
        const asking = yield* client(url)
        const first = yield* node(url, "a", "--data", folder)
        yield* asking.joined("a", "a")
        yield* asking.add("kept")
        yield* first.signal("SIGKILL")
        yield* first.exitCode.pipe(Effect.ignore)
        yield* node(url, "a", "--data", folder)
        yield* asking.joined("a", "a")
        assert.deepStrictEqual(yield* asking.known("a"), ["kept"])
      })
    )
  )

  it.live("whatever comes on its subjects, a node goes on, and nobody writes in the name of another", () =>
    live(
      Effect.gen(function* () {
        const { a, asking } = yield* pair
        const { publish } = asking.connection
        const hostile = [
          "",
          "{ broken",
          "42",
          "null",
          "[]",
          "{}",
          '{"type":7,"msg_id":1}',
          '{"type":"unheard of"}',
          "\0"
        ]
        for (const payload of hostile) {
          publish("gossip.shop.a.test", payload)
          publish("gossip.shop.a.test", payload, "_INBOX.nobody")
          publish("gossip.shop.a.test", payload, "_INBOX.*")
          publish("gossip.shop.@members.test", payload)
        }
        publish("gossip.shop.a.%", '{"type":"read","msg_id":1}')
        publish("gossip.shop.a.b%20_INBOX.forged", '{"type":"read","msg_id":1}')
        // A reply to this request would be a message of a to b.
        publish("gossip.shop.a.test", '{"type":"read"}', "gossip.shop.b.a")
        publish("gossip.shop.a.test", '{"type":"configure","fanout":7,"msg_id":1},"src":"b"')
        yield* asking.add("x", "a")
        yield* asking.has("b", 1)
        const lines = yield* Queue.takeAll(a.log)
        assert.deepStrictEqual(
          lines.flatMap((line) => /settings changed by.*fanout 7/.exec(line) ?? []),
          ["settings changed by test: fanout 7"]
        )
      })
    )
  )
})
