/**
 * The examples as processes: bundled and driven over standard input and output, or run directly over TCP.
 */
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as NodeSocket from "@effect/platform-node/NodeSocket"
import { assert, layer } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Schedule from "effect/Schedule"
import type * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import * as Socket from "effect/socket/Socket"
import { freePort } from "../nats/Servers.ts"
import { decode, init, lib, request, root, run, sample, start } from "../process/Executable.ts"
import { Bundles } from "./Bundles.ts"

/** The replies of one node to these sequential requests. */
const answers = Effect.fnUntraced(function* (example: string, ...requests: ReadonlyArray<Schema.JsonObject>) {
  const node = yield* start({ folder: yield* Bundles, file: "serve.cjs", args: [example] })
  const next = Effect.flatMap(node.next, decode)
  yield* node.send(init("n1"))
  yield* next
  const bodies = yield* Effect.forEach(
    requests,
    Effect.fnUntraced(function* (body, index) {
      yield* node.send(request("c1", "n1", { ...body, msg_id: index + 2 }))
      return (yield* next).body
    })
  )
  yield* node.end
  assert.strictEqual(yield* node.exitCode, 0)
  return bodies
})

/** Sends a request over a new connection, and retries while the node is not listening yet. */
const ask = (port: number, node: string, body: Schema.JsonObject) =>
  Effect.gen(function* () {
    const socket = yield* NodeSocket.makeNet({ host: "127.0.0.1", port })
    const lines = yield* Stream.toQueue(Stream.splitLines(Stream.decodeText(Socket.toStream(socket))), { capacity: 10 })
    const { write } = yield* socket.writer
    // Fork the write, because it waits for a connection that may never open.
    yield* Effect.forkScoped(write(`${request("c1", node, { ...body, msg_id: 1 })}\n`))
    return (yield* Effect.flatMap(Queue.take(lines), decode)).body
  }).pipe(Effect.scoped, Effect.retry(Schedule.spaced("50 millis")))

/** Polls until the node has `count` values. */
const awaitValues = (port: number, node: string, count: number) =>
  ask(port, node, { type: "read" }).pipe(
    Effect.repeat({
      until: ({ messages }) => Array.isArray(messages) && messages.length === count,
      schedule: Schedule.spaced("50 millis")
    })
  )

layer(Layer.provideMerge(Bundles.layer, NodeServices.layer), { concurrent: true, excludeTestServices: true })(
  "a bundled example",
  (it) => {
    it.effect("the bundled example echo answers", () =>
      Effect.gen(function* () {
        const [echoed] = yield* answers("echo", { type: "echo", echo: { a: [1] } })
        assert.deepInclude(echoed, { type: "echo_ok", echo: { a: [1] } })
      })
    )

    it.effect("the bundled example unique-ids answers", () =>
      Effect.gen(function* () {
        const [one, other] = yield* answers("unique-ids", { type: "generate" }, { type: "generate" })
        assert.strictEqual(one?.["type"], "generate_ok")
        assert.notStrictEqual(one?.["id"], other?.["id"])
      })
    )

    it.effect.each(["broadcast", "peers"])("the bundled example %s answers", (example) =>
      Effect.gen(function* () {
        const [, read] = yield* answers(example, { type: "broadcast", message: 7 }, { type: "read" })
        assert.deepInclude(read, { type: "read_ok", messages: [7] })
      })
    )

    it.effect("the bundled example fanout answers both samples of the exercise as the executable does", () =>
      Effect.gen(function* () {
        const fanout = { folder: yield* Bundles, file: "serve.cjs", args: ["fanout"] }
        assert.strictEqual((yield* run(yield* sample("2-read.in"), fanout)).stdout, yield* sample("2-read.out"))

        const input = yield* sample("1-broadcast.in")
        // On a busy machine, a meeting or a repair could add lines before the executable sees the end of its input.
        const plain = { args: ["--meeting-ms", "0", "--repair-interval-ms", "0"] }
        const { stdout } = yield* run(input, fanout)
        const executable = yield* run(input, plain)
        // The two peers come in random order.
        const peers = /"n[23]"/g
        assert.sameMembers([...(stdout.match(peers) ?? [])], ['"n2"', '"n3"'])
        assert.strictEqual(stdout.replaceAll(peers, "peer"), executable.stdout.replaceAll(peers, "peer"))
      })
    )

    it.effect("the bundled example g-set answers", () =>
      Effect.gen(function* () {
        const [, read] = yield* answers("g-set", { type: "add", element: "x" }, { type: "read" })
        assert.deepInclude(read, { type: "read_ok", value: ["x"] })
      })
    )

    it.effect("the bundled example g-counter answers", () =>
      Effect.gen(function* () {
        const [, refused, read] = yield* answers(
          "g-counter",
          { type: "add", delta: 3 },
          { type: "add", delta: -1 },
          { type: "read" }
        )
        assert.deepInclude(refused, { type: "error", code: 12 })
        assert.deepInclude(read, { type: "read_ok", value: 3 })
      })
    )

    it.effect("the bundled example lin-kv forwards requests to lin-kv, and passes errors back", () =>
      Effect.gen(function* () {
        const node = yield* start({ folder: yield* Bundles, file: "serve.cjs", args: ["lin-kv"] })
        const next = Effect.flatMap(node.next, decode)
        yield* node.send(init("n1"))
        yield* next
        yield* node.send(request("c1", "n1", { type: "cas", key: 0, from: 1, to: 2, msg_id: 2 }))
        const { body, dest } = yield* next
        assert.strictEqual(dest, "lin-kv")
        assert.deepInclude(body, { type: "cas", key: 0, from: 1, to: 2 })
        const refusal = { type: "error", code: 22, text: "it is 3", in_reply_to: body["msg_id"] ?? null }
        yield* node.send(request("lin-kv", "n1", refusal))
        assert.deepInclude((yield* next).body, { type: "error", code: 22, in_reply_to: 2 })
        yield* node.end
        assert.strictEqual(yield* node.exitCode, 0)
      })
    )

    it.effect("the bundled example flags answers", () =>
      Effect.gen(function* () {
        const [, flags] = yield* answers("flags", { type: "set_flag", flag: "dark", value: true }, { type: "flags" })
        assert.deepInclude(flags, { type: "flags_ok", flags: { dark: true } })
      })
    )

    it.effect("the bundled example membership answers", () =>
      Effect.gen(function* () {
        const [members] = yield* answers("membership", { type: "members" })
        assert.deepInclude(members, { type: "members_ok", up: ["n1"] })
      })
    )

    it.effect("the bundled example kv-counter calls seq-kv", () =>
      Effect.gen(function* () {
        const node = yield* start({ folder: yield* Bundles, file: "serve.cjs", args: ["kv-counter"] })
        const next = Effect.flatMap(node.next, decode)
        yield* node.send(init("n1"))
        yield* next
        yield* node.send(request("c1", "n1", { type: "add", delta: 3, msg_id: 2 }))
        const read = yield* next
        assert.deepInclude(read.body, { type: "read", key: "sum" })
        yield* node.end
        assert.strictEqual(yield* node.exitCode, 0)
      })
    )

    it.effect("an unknown example is refused, and the error names all examples", () =>
      Effect.gen(function* () {
        const node = yield* start({ folder: yield* Bundles, file: "serve.cjs", args: ["ecko"] })
        const { lines, log } = yield* node.rest
        assert.isEmpty(lines)
        assert.include(log.join("\n"), "unique-ids")
        assert.notStrictEqual(yield* node.exitCode, 0)
      })
    )

    it.effect("the example tcp delivers a value to all nodes, including one that was killed and restarted", () =>
      Effect.gen(function* () {
        yield* lib
        const folder = `${root}/docs/examples`
        const [one = 0, two = 0] = yield* Effect.replicateEffect(freePort, 2)
        const addresses = [`n1=127.0.0.1:${one}`, `n2=127.0.0.1:${two}`]
        const startNode = (name: string) => start({ folder, file: "tcp.ts", args: [name, ...addresses] })
        yield* startNode("n1")
        const killed = yield* startNode("n2")
        assert.deepInclude(yield* ask(one, "n1", { type: "broadcast", message: 1 }), { type: "broadcast_ok" })
        yield* awaitValues(two, "n2", 1)

        yield* killed.signal("SIGKILL")
        yield* Effect.exit(killed.exitCode)
        yield* ask(one, "n1", { type: "broadcast", message: 2 })
        yield* startNode("n2")
        yield* awaitValues(two, "n2", 2)
      })
    )
  }
)
