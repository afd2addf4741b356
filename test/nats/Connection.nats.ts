/** The connection to NATS against real servers that stop, restart and are reconfigured. */
import { connect, createServer, type Socket } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Connection from "../../src/service/nats/Connection.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { configurationFile, freePort, server, servers } from "./Servers.ts"

/** Waits for a change after which a condition holds. */
const until = (connection: Connection.Connection, holds: () => boolean) =>
  Stream.runHead(Stream.filter(connection.changes, holds))

const inbox = Effect.fnUntraced(function* (connection: Connection.Connection, subject: string) {
  const messages = yield* Queue.unbounded<Connection.Message>()
  const unsubscribe = connection.subscribe(subject, (message) => Queue.offerUnsafe(messages, message))
  return { messages, unsubscribe }
})

const write = (file: string, text: string) => FileSystem.FileSystem.use((fs) => fs.writeFileString(file, text))

/** A server with a configuration that a test may change before a restart or a reload. */
const reconfigurableServer = Effect.fnUntraced(function* (configuration: string) {
  const file = yield* configurationFile(configuration)
  return { ...(yield* server("-c", file)), configure: (text: string) => write(file, text) }
})

/** A server with a self-signed certificate for one name. */
const withCertificate = Effect.fnUntraced(function* (name: string) {
  const folder = yield* emptyFolder
  const args = `req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=nats -keyout key -out cert`
  const made = yield* ChildProcess.make("openssl", [...args.split(" "), "-addext", `subjectAltName=${name}`], {
    cwd: folder
  })
  yield* made.exitCode
  const { url } = yield* reconfigurableServer(
    `tls { cert_file: "${folder}/cert", key_file: "${folder}/key", timeout: 60 }`
  )
  return { servers: url.replace("nats:", "tls:"), tls: { ca: `${folder}/cert` } }
})

/** A proxy that limits each direction to `bytesPerSecond`. Returns its URL. */
const throttled = Effect.fnUntraced(function* (url: string, bytesPerSecond: number) {
  const port = yield* freePort
  const sockets: Array<Socket> = []
  const pump = async (from: Socket, to: Socket) => {
    for await (const chunk of from) {
      to.write(chunk)
      await new Promise((resolve) => setTimeout(resolve, (1000 * chunk.length) / bytesPerSecond))
    }
  }
  const proxy = createServer((near) => {
    const far = connect(Number(new URL(url).port), "127.0.0.1")
    sockets.push(near, far)
    void Promise.allSettled([pump(near, far), pump(far, near)])
  }).listen(port, "127.0.0.1")
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      proxy.close()
      for (const socket of sockets) socket.destroy()
    })
  )
  return `nats://127.0.0.1:${port}`
})

describe.concurrent("a connection to NATS", () => {
  it.live("a connection opened without a server subscribes when one starts, and adopts its max_payload", () =>
    live(
      Effect.gen(function* () {
        const { configure, kill, start, url } = yield* reconfigurableServer("")
        yield* kill
        const connection = yield* Connection.open({ servers: url }, { waitForServer: false })
        const [kept, cancelled] = yield* Effect.all([inbox(connection, "a"), inbox(connection, "a")])
        cancelled.unsubscribe()
        assert.isFalse(connection.publish("a", "lost"))
        assert.deepStrictEqual([connection.connects(), connection.maxBytes()], [0, 1024 * 1024])
        yield* configure("max_payload: 4096")
        yield* start
        yield* until(connection, connection.isConnected)
        assert.deepStrictEqual([connection.connects(), connection.maxBytes()], [1, 4096])
        ;(yield* Connection.open({ servers: url })).publish("a", "hello")
        assert.strictEqual((yield* Queue.take(kept.messages)).payload.length, 5)
        assert.isEmpty(yield* Queue.clear(cancelled.messages))
      })
    )
  )

  it.live('a publish with a reply subject gets "no responders" if nobody subscribes', () =>
    live(
      Effect.gen(function* () {
        const { url } = yield* server()
        const connection = yield* Connection.open({ servers: url })
        const { messages } = yield* inbox(connection, "all.*")
        connection.publish("all.me", "anybody?", "all.reply")
        assert.isTrue((yield* Queue.take(messages)).isNoResponders)
        ;(yield* Connection.open({ servers: url })).publish("all.other", "")
        assert.isFalse((yield* Queue.take(messages)).isNoResponders)
      })
    )
  )

  it.live(
    "the heartbeat detects a frozen server, flush returns, and the connection is back when the server resumes",
    () =>
      live(
        Effect.gen(function* () {
          const { signal, url } = yield* server()
          const connection = yield* Connection.open({ servers: url })
          yield* signal("SIGSTOP")
          yield* Effect.sleep("200 millis")
          yield* connection.flush
          yield* until(connection, () => !connection.isConnected())
          yield* signal("SIGCONT")
          yield* until(connection, () => connection.connects() === 2)
        })
      )
  )

  it.live("a connection fails over to a server that the NATS cluster has advertised", () =>
    live(
      Effect.gen(function* () {
        const [first, second] = yield* servers(2)
        const connection = yield* Connection.open({ servers: first?.url ?? "" })
        const other = yield* Connection.open({ servers: second?.url ?? "" })
        other.subscribe("echo", ({ reply = "" }) => other.publish(reply, ""))
        const echo = Effect.eventually(Effect.delay(connection.request("echo", "", "1 second"), "50 millis"))
        yield* echo
        yield* first?.kill ?? Effect.void
        yield* echo
        assert.strictEqual(connection.connects(), 2)
      })
    )
  )

  it.live("each URL has its own password, and a wrong one fails at once without being shown", () =>
    live(
      Effect.gen(function* () {
        const login = (url: string, password: string) => url.replace("//", `//ann:${password}@`)
        const [one, two] = yield* Effect.all([
          reconfigurableServer("authorization { user: ann, password: one, timeout: 60 }"),
          reconfigurableServer("authorization { user: ann, password: two, timeout: 60 }")
        ])
        yield* two.kill
        const connection = yield* Connection.open({ servers: [login(one.url, "one"), login(two.url, "two")] })
        const wrong = Connection.open({ servers: login(one.url, "secret") }, { waitForServer: false })
        // On a busy machine, the refusal may take longer than `open` waits.
        const { message } = yield* Effect.eventually(Effect.flip(Effect.scoped(wrong)))
        assert.match(message, /Authorization Violation/)
        assert.notInclude(message, "secret")
        yield* Effect.all([one.kill, two.start])
        yield* until(connection, () => connection.connects() === 2)
      })
    )
  )

  it.live("a certificate is checked against the address of the URL", () =>
    live(
      Effect.gen(function* () {
        assert.isTrue((yield* Connection.open(yield* withCertificate("IP:127.0.0.1"))).isConnected())
        const other = yield* withCertificate("IP:127.0.0.2")
        const wrong = Effect.scoped(Connection.open(other, { waitForServer: false }))
        assert.match((yield* Effect.eventually(Effect.flip(wrong))).message, /127\.0\.0\.1 is not in the cert/)
      })
    )
  )

  it.live.each(["down", "up"])("the heartbeat keeps a link alive on which one message takes seven seconds %s", (way) =>
    live(
      Effect.gen(function* () {
        const options = yield* withCertificate("IP:127.0.0.1")
        const slow = yield* Connection.open({ ...options, servers: yield* throttled(options.servers, 140_000) })
        const fast = yield* Connection.open(options)
        const [sender, receiver] = way === "up" ? [slow, fast] : [fast, slow]
        const { messages } = yield* inbox(receiver, "large")
        yield* receiver.flush
        sender.publish("large", "x".repeat(1_000_000))
        yield* Effect.raceFirst(
          Queue.take(messages),
          until(slow, () => !slow.isConnected())
        )
        assert.deepStrictEqual([slow.isConnected(), slow.connects()], [true, 1])
      })
    )
  )
})
