/**
 * An attempt to connect reports the error of the server that it asked. The servers are mocks, because a real one leaves
 * the order of events to chance.
 */
import { createServer, type Socket } from "node:net"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Logger from "effect/Logger"
import * as Connection from "../../../src/service/nats/Connection.ts"
import { assertMentions } from "../../Mentions.ts"
import { freePort, pollSchedule } from "../../nats/Servers.ts"

/** What a mock does with a connection. */
type Behaviour = (socket: Socket) => void

const full = "maximum connections exceeded"
const denied = "Authorization Violation"

const info = (fields: object = {}): string =>
  `INFO ${JSON.stringify({ version: "2.9.10", proto: 1, max_payload: 1 << 20, ...fields })}\r\n`

const err = (reason: string): string => `-ERR '${reason}'\r\n`

/** Sends a text, and hangs up without reading. */
const sends =
  (text: string): Behaviour =>
  (socket) =>
    socket.end(text, () => socket.destroy())

/** Greets, and hangs up with a text when the client has begun its handshake. */
const answers =
  (greeting: string, text: string): Behaviour =>
  (socket) =>
    socket.once("data", () => socket.end(text)).write(greeting)

const admits =
  (greeting: string = info()): Behaviour =>
  (socket) =>
    socket.on("data", (data) => data.includes("PING") && socket.write("PONG\r\n")).write(greeting)

/** A server that treats its connections in these ways, in turn. The last way stays. */
const mock = Effect.fnUntraced(function* (...initial: ReadonlyArray<Behaviour>) {
  const port = yield* freePort
  const sockets: Array<Socket> = []
  let behaviours = initial
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => socket.destroy()))
    behaviours[0]?.(socket)
    if (behaviours.length > 1) behaviours = behaviours.slice(1)
  })
  yield* Effect.callback<void>((resume) => void server.listen(port, "127.0.0.1", () => resume(Effect.void)))
  const restart = (behaviour: Behaviour) =>
    Effect.sync(() => {
      behaviours = [behaviour]
      for (const socket of sockets) socket.destroy()
    })
  yield* Effect.addFinalizer(() => restart((socket) => socket.destroy()).pipe(Effect.map(() => server.close())))
  return { address: `127.0.0.1:${port}`, connectionCount: () => sockets.length, restart }
})

/** A loopback address at which nothing listens. */
const absent = Effect.map(freePort, (port) => `127.0.0.1:${port}`)

const eventually = (holds: () => boolean) => Effect.retry(Effect.filterOrFail(Effect.void, holds), pollSchedule)

const errorOf = (options: Connection.Options) =>
  Effect.map(Effect.flip(Effect.scoped(Connection.open(options))), ({ message }) => message)

/** Opens a connection as a node with data does. */
const openInBackground = Effect.fnUntraced(function* (options: Connection.Options) {
  const log: Array<string> = []
  const connection = yield* Effect.provide(
    Connection.open(options, { waitForServer: false }),
    Logger.layer([Logger.make(({ message }) => log.push(String(message)))])
  )
  return { ...connection, linesWith: (text: string) => log.filter((line) => line.includes(text)) }
})

describe.concurrent("a NATS server that advertises another", () => {
  it.live("a refused login is a misconfiguration, and the advertised server is not dialled", () =>
    Effect.gen(function* () {
      const silent = yield* mock()
      const { address } = yield* mock(answers(info({ connect_urls: [silent.address] }), err(denied)))
      assertMentions(yield* errorOf({ servers: address }), denied, "NATS_USER")
      assert.strictEqual(silent.connectionCount(), 0)
      // On a busy machine, the refusal may take longer than `open` waits.
      const { message } = yield* Effect.eventually(Effect.flip(Effect.scoped(openInBackground({ servers: address }))))
      assertMentions(message, denied)
    })
  )

  it.live.each([
    { does: "is full", text: err(full), fact: full },
    { does: "hangs up without a reason", text: "", fact: "NATS" }
  ])("if the server $does, an unreachable advertised server is not blamed", ({ fact, text }) =>
    Effect.gen(function* () {
      const { address } = yield* mock(answers(info({ connect_urls: [yield* absent] }), text))
      const message = yield* errorOf({ servers: address })
      assertMentions(message, fact)
      assert.notInclude(message, "ECONNREFUSED")
    })
  )

  it.live("the client goes on from a full server to one with room", () =>
    Effect.gen(function* () {
      const other = yield* mock(admits())
      const { address } = yield* mock(answers(info({ connect_urls: [other.address] }), err(full)))
      assert.isTrue((yield* Connection.open({ servers: address })).isConnected())
    })
  )

  it.live.each([denied, full])("a running connection logs %s once, and is back when it is admitted", (reason) =>
    Effect.gen(function* () {
      const greeting = info({ connect_urls: [yield* absent] })
      const server = yield* mock(admits(greeting))
      const connection = yield* openInBackground({ servers: server.address })
      yield* eventually(connection.isConnected)
      yield* server.restart(answers(greeting, err(reason)))
      yield* eventually(() => server.connectionCount() > 3)
      yield* server.restart(admits(greeting))
      yield* eventually(() => connection.connects() === 2)
      assert.lengthOf(connection.linesWith(reason), 1)
      assertMentions(connection.linesWith(reason)[0], server.address)
    })
  )
})

it.live("if a server returns between a hang-up and the automatic attempt with TLS first, no flag is blamed", () =>
  Effect.gen(function* () {
    const server = yield* mock((socket: Socket) => socket.end(), admits(info({ tls_required: true })))
    const message = yield* errorOf({ servers: server.address, tls: {} })
    assert.isAbove(server.connectionCount(), 1)
    assertMentions(message, "sends nothing")
    assert.notInclude(message, "leave out")
  })
)

describe.concurrent("a NATS server at its connection limit", () => {
  const tlsInfo = info({ tls_required: true })

  it.live.each([
    { when: "with its greeting", behaviour: sends(info() + err(full)), options: {} },
    { when: "with a greeting that requires TLS", behaviour: sends(tlsInfo + err(full)), options: { tls: {} } },
    { when: "after the client has begun TLS", behaviour: answers(tlsInfo, err(full)), options: { tls: {} } },
    { when: "instead of a TLS handshake", behaviour: sends(err(full)), options: { tlsFirst: true } },
    { when: "instead of a greeting", behaviour: sends(err(full)), options: { tls: {} } }
  ])("a refusal that comes $when is reported, and is no misconfiguration", ({ behaviour, options }) =>
    Effect.gen(function* () {
      const server = yield* mock(behaviour)
      const message = yield* errorOf({ servers: server.address, ...options })
      assertMentions(message, full)
      assert.notMatch(message, /--tls/)
      const connection = yield* openInBackground({ servers: server.address, ...options })
      const count = server.connectionCount()
      yield* eventually(() => server.connectionCount() > count + 4)
      assert.lengthOf(connection.linesWith(full), 1)
    })
  )

  it.live("a refusal that TLS has swallowed is no misconfiguration, even if the server has room a moment later", () =>
    Effect.gen(function* () {
      const withRoom = answers(tlsInfo, err("Secure Connection - TLS Required"))
      const { address } = yield* mock(answers(tlsInfo, err(full)), withRoom)
      const connection = yield* openInBackground({ servers: address, tls: {} })
      assert.isEmpty([...connection.linesWith("--tls"), ...connection.linesWith("TLS Required")])
    })
  )

  it.live("of several URLs, the refusal is reported rather than the server that is unreachable", () =>
    Effect.gen(function* () {
      const { address } = yield* mock((socket: Socket) => setTimeout(sends(info() + err(full)), 50, socket))
      assertMentions(yield* errorOf({ servers: [yield* absent, address] }), full)
      assertMentions(yield* errorOf({ servers: yield* absent }), "ECONNREFUSED")
    })
  )

  it.live("control characters in a refusal that replaces the greeting do not reach the error", () =>
    Effect.gen(function* () {
      const { address } = yield* mock(sends(err(`${full}\u001B[2J`)))
      assert.notInclude(yield* errorOf({ servers: address }), "\u001B")
    })
  )

  it.live.each([full, denied, "Authentication Timeout"])("a server's reason %s is escaped and shortened", (reason) =>
    Effect.gen(function* () {
      const { address } = yield* mock(answers(info(), err(`${reason}\u001B[2J${"x".repeat(5000)}`)))
      const message = yield* errorOf({ servers: address })
      assertMentions(message, reason, "\\u001b")
      assert.notInclude(message, "\u001B")
      assert.isBelow(message.length, 1200)
    })
  )
})
