/** What an operator sees and can do when processes hang, return or are replaced. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Layer from "effect/Layer"
import * as Queue from "effect/Queue"
import * as Schema from "effect/Schema"
import manifest from "../../package.json" with { type: "json" }
import * as Message from "../../src/node/protocol/Message.ts"
import * as Handler from "../../src/node/runtime/parts/Handler.ts"
import * as Node from "../../src/node/runtime/loop/Node.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { assertMentions } from "../Mentions.ts"
import { live } from "../process/Executable.ts"
import { client, cluster, node, pollSchedule, proxy, run, server } from "./Servers.ts"

type Process = Effect.Success<ReturnType<typeof node>>

const lineWith = ({ log }: Process, ...words: ReadonlyArray<string>) =>
  Effect.repeat(Queue.take(log), { until: (line) => words.every((word) => line.includes(word)) })

describe.concurrent("recovery", () => {
  it.live("the log names the node first, and then a peer that joins, is lost, returns and leaves", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        const watcher = yield* node(url, "watcher")
        assertMentions(yield* Queue.take(watcher.log), cluster, "watcher", manifest.version)
        const peer = yield* node(url, "stalling")
        yield* lineWith(watcher, "stalling", "joined")
        yield* peer.signal("SIGSTOP")
        yield* lineWith(watcher, "stalling", "lost", "WARN")
        assert.isAtLeast((yield* requests.status("watcher")).counters["gossip_lost_peers"] ?? 0, 1)
        yield* peer.signal("SIGCONT")
        yield* lineWith(watcher, "stalling", "returned")
        yield* peer.signal("SIGTERM")
        yield* lineWith(watcher, "stalling", "left")
      })
    )
  )

  it.live("peers honour a node's --failure-timeout, and commands do not wait for nodes that were declared dead", () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const requests = yield* client(url)
        yield* node(url, "live")
        const patient = yield* node(url, "patient", "--failure-timeout", "10m")
        const others = yield* Effect.forEach([..."abcdef"], (name) => node(url, name))
        yield* requests.joined("live", "live", "patient", ..."abcdef")
        for (const { signal } of [patient, ...others]) yield* signal("SIGSTOP")
        yield* requests.joined("live", "live", "patient")
        assert.strictEqual((yield* run(url, "broadcast", "7")).exitCode, 0)
        // The node has lost contact with all its peers, so it is not current.
        assert.include(yield* run(url, "read"), { exitCode: 3, stdout: "7\n" })
        assert.deepStrictEqual((yield* requests.status("live")).nodes, ["live", "patient"])
      })
    )
  )

  it.live(
    "a paused process exits when it wakes to find its name taken, and so does a third process with that name",
    () =>
      live(
        Effect.gen(function* () {
          const { url } = yield* server()
          const requests = yield* client(url)
          yield* node(url, "a")
          const old = yield* node(url, "b")
          yield* requests.joined("a", "a", "b")
          yield* old.signal("SIGSTOP")
          yield* requests.joined("a", "a")
          const replacement = yield* node(url, "b", "--failure-timeout", "60")
          yield* requests.joined("a", "a", "b")
          yield* old.signal("SIGCONT")
          assert.strictEqual(yield* replacement.while(old.exitCode), 1)
          assert.strictEqual(yield* replacement.while(Effect.flatMap(node(url, "b"), ({ exitCode }) => exitCode)), 1)
        })
      )
  )

  it.live("a node still starts if it is paused for longer than the timeout of the NATS handshake", () =>
    live(
      Effect.gen(function* () {
        const nats = yield* server()
        const link = yield* proxy(Number(new URL(nats.url).port))
        yield* nats.signal("SIGSTOP")
        const paused = yield* node(`nats://127.0.0.1:${link.port}`, "paused")
        yield* Effect.repeat(link.connectionCount, { until: (count) => count > 0, schedule: pollSchedule })
        yield* paused.signal("SIGSTOP")
        yield* Effect.sleep("6 seconds")
        yield* paused.signal("SIGCONT")
        yield* Effect.sleep("500 millis")
        yield* nats.signal("SIGCONT")
        yield* paused.while(Effect.flatMap(client(nats.url), ({ joined }) => joined("paused", "paused")))
      })
    )
  )

  it.live("an application's message of the same type as a heartbeat reaches its handler", () =>
    live(
      Effect.gen(function* () {
        const type = "here"
        const { url } = yield* server()
        const handled = yield* Queue.unbounded<string | undefined>()
        const handler = Handler.layer({
          request: Message.body(type, { process: Schema.optionalKey(Schema.String) }),
          sends: [Message.body("unused", {})],
          handle: ({ process }) => Effect.as(Queue.offer(handled, process), [])
        })
        const transport = NatsTransport.layer({ servers: url, cluster, node: "app" })
        const app = yield* Effect.forkScoped(Effect.provide(Node.run(Layer.fresh(handler)), transport))
        const { answered, connection } = yield* client(url)
        yield* answered("app")
        for (const body of [{ type }, { type, process: "p", msg_id: 1 }])
          connection.publish(`gossip.${cluster}.app.test`, JSON.stringify(body))
        assert.sameMembers([yield* Queue.take(handled), yield* Queue.take(handled)], [undefined, "p"])
        yield* Fiber.interrupt(app)
      })
    )
  )
})
