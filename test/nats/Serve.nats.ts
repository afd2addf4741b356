/** A cluster on NATS end to end: nodes that join and leave, and the client commands. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import { constVoid } from "effect/Function"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import { BroadcastOk } from "../../src/node/protocol/Broadcast.ts"
import { emptyFolder, live, start } from "../process/Executable.ts"
import { client, cluster, configurationFile, node, run, server } from "./Servers.ts"

/** Two nodes that know each other, and a client. */
const pair = Effect.gen(function* () {
  const { url } = yield* server()
  const [a, b] = yield* Effect.all([node(url, "a", "--log-level", "debug"), node(url, "b")])
  const caller = yield* client(url)
  yield* Effect.forEach(["a", "b"], (name) => caller.joined(name, "a", "b"))
  return { url, a, b, caller }
})

describe.concurrent("the commands for a cluster on NATS", () => {
  it.live("a value broadcast at one node shows in read, watch and status, one value per line", () =>
    live(
      Effect.gen(function* () {
        const { caller, url } = yield* pair
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        const { exitCode, stdout } = yield* run(url, "broadcast", "--node", "a", '{"block": "203.0.113.9"}')
        assert.deepStrictEqual({ exitCode, stdout }, { exitCode: 0, stdout: "" })
        yield* caller.has("b", 1)
        assert.strictEqual((yield* run(url, "read", "--node", "b")).stdout, '{"block":"203.0.113.9"}\n')
        assert.strictEqual(yield* watching.next, '{"block":"203.0.113.9"}')
        yield* run(url, "broadcast", '"later"')
        assert.strictEqual(yield* watching.next, '"later"')
        const { stdout: status } = yield* run(url, "status")
        assert.match(status, /^node +values .*\na +2 .*\nb +2 .*\n$/)
      })
    )
  )

  it.live("watch misses no value when its node restarts with different values at the same indices", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const caller = yield* client(url)
        const data = yield* emptyFolder
        const first = yield* node(url, "a", "--data", data)
        yield* Effect.forEach([2, 3], (value) => caller.add(value, "a"))
        yield* first.kill
        const second = yield* node(url, "a")
        yield* caller.add(1, "a")
        const watching = yield* start({ args: ["watch", "--nats", url, "--cluster", cluster] })
        assert.strictEqual(yield* watching.next, "1")
        // Kill it between two polls, so that no request is lost with the node.
        yield* Effect.sleep("100 millis")
        yield* second.kill
        yield* Effect.sleep("1 second")
        yield* node(url, "a", "--data", data)
        assert.strictEqual(yield* watching.next, "2")
        assert.strictEqual(yield* watching.next, "3")
      })
    )
  )

  it.live("a value that is not JSON is refused, with a hint on how to quote it for the shell", () =>
    live(
      Effect.gen(function* () {
        const { exitCode, stderr } = yield* run("nats://127.0.0.1:1", "broadcast", "it's")
        assert.strictEqual(exitCode, 2)
        assert.include(stderr, `a text is written as '"it'\\''s"'`)
      })
    )
  )

  it.live("if no server or no node answers, a command says so in one line, exit code 1", () =>
    live(
      Effect.gen(function* () {
        const nobody = yield* run("nats://127.0.0.1:1", "read")
        assert.strictEqual(nobody.exitCode, 1)
        assert.match(nobody.stderr, /^maelstrom-gossip: .*nats:\/\/127\.0\.0\.1:1.*ECONNREFUSED.*\n$/)
        const { url } = yield* server()
        const empty = yield* run(url, "status")
        assert.strictEqual(empty.exitCode, 1)
        assert.match(empty.stderr, /^maelstrom-gossip: no node .*shop.*no responders.*\n$/)
        const silent = yield* client(url)
        silent.connection.subscribe("gossip.shop.@all.*", constVoid)
        yield* silent.connection.flush
        const { exitCode, stderr } = yield* run(url, "status")
        assert.strictEqual(exitCode, 1)
        assert.match(stderr, /no node .*shop.*timed out.*\n$/)
      })
    )
  )
})

describe.concurrent("a node on NATS", () => {
  it.live("a request sent before any node subscribes is retried until one does", () =>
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

  it.live("a request to any node is retried if the first node that gets it does not answer", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const [caller, answering] = yield* Effect.all([client(url), client(url)])
        let asked = 0
        answering.connection.subscribe("gossip.shop.@any.*", ({ reply = "" }) => {
          if (asked++ > 0) answering.connection.publish(reply, '{"type":"broadcast_ok"}')
        })
        const answer = yield* caller.ask(undefined, { request: { type: "any" }, reply: BroadcastOk })
        assert.deepStrictEqual(answer, { type: "broadcast_ok" })
      })
    )
  )

  it.live("a second node with the same name is refused, and the first keeps running", () =>
    live(
      Effect.gen(function* () {
        const { caller, url } = yield* pair
        const { exitCode, stderr } = yield* run(url, "serve", "--node", "a")
        assert.strictEqual(exitCode, 1)
        assert.match(stderr, /^maelstrom-gossip: the cluster shop has a node named a already: .* --node\n$/)
        yield* caller.add("x", "a")
      })
    )
  )

  it.live(
    "on SIGTERM a node hands off the values that only it has, and its peers remove it from their membership",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          // Only meetings spread values here, and the next one is an hour away.
          const flags = ["--fanout", "0", "--meeting-ms", "3600000", "--repair-interval-ms", "0"]
          const [a] = yield* Effect.all([node(url, "a", ...flags), node(url, "b", ...flags)])
          const caller = yield* client(url)
          yield* Effect.forEach(["a", "b"], (name) => caller.joined(name, "a", "b"))
          yield* caller.add("last", "a")
          yield* a.signal("SIGTERM")
          assert.strictEqual(yield* a.exitCode, 130)
          yield* caller.joined("b", "b")
          assert.deepStrictEqual(yield* caller.known("b"), ["last"])
        })
      )
  )

  it.live("a node whose password is refused for a while reconnects once it is accepted again", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const authorization = (password: string) => `authorization { user: a, password: "${password}", timeout: 60 }`
        const file = yield* configurationFile(authorization("right"))
        const accept = (password: string) => fs.writeFileString(file, authorization(password))
        const { kill, start: restart, url } = yield* server("-c", file)
        const known = url.replace("//", "//a:right@")
        const { log, while: during } = yield* node(known, "a")
        const caller = yield* client(known)
        yield* caller.joined("a", "a")
        yield* kill
        yield* accept("wrong")
        yield* restart
        yield* during(
          Stream.fromQueue(log).pipe(
            Stream.filter((line) => /Authorization Violation/.test(line)),
            Stream.runHead
          )
        )
        // Let it retry several times.
        yield* Effect.sleep("1 second")
        yield* kill
        yield* accept("right")
        yield* restart
        yield* during(caller.joined("a", "a"))
      })
    )
  )

  it.live("SIGUSR1 does not open a node's debugger", () =>
    live(
      Effect.gen(function* () {
        const { a, caller } = yield* pair
        yield* a.signal("SIGUSR1")
        yield* caller.add("x", "a")
        yield* a.signal("SIGTERM")
        yield* a.exitCode
        assert.notMatch((yield* Queue.clear(a.log)).join("\n"), /debugger/i)
      })
    )
  )

  it.live("a node restarted with its --data has its values, without any peer", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const folder = yield* emptyFolder
        const caller = yield* client(url)
        const first = yield* node(url, "a", "--data", folder)
        yield* caller.joined("a", "a")
        yield* caller.add("kept")
        yield* first.signal("SIGKILL")
        yield* first.exitCode.pipe(Effect.ignore)
        yield* node(url, "a", "--data", folder)
        yield* caller.joined("a", "a")
        assert.deepStrictEqual(yield* caller.known("a"), ["kept"])
      })
    )
  )

  it.live("a node survives malformed payloads and subjects, and a payload cannot spoof its sender", () =>
    live(
      Effect.gen(function* () {
        const { a, caller } = yield* pair
        const { publish } = caller.connection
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
        // A reply to this request would be a message from a to b.
        publish("gossip.shop.a.test", '{"type":"read"}', "gossip.shop.b.a")
        publish("gossip.shop.a.test", '{"type":"configure","fanout":7,"msg_id":1},"src":"b"')
        yield* caller.add("x", "a")
        yield* caller.has("b", 1)
        const lines = yield* Queue.takeAll(a.log)
        assert.deepStrictEqual(
          lines.flatMap((line) => /settings changed by.*fanout 7/.exec(line) ?? []),
          ["settings changed by test: fanout 7"]
        )
      })
    )
  )
})
