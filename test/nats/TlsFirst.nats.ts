/** Connections that begin with TLS, to a host name with several addresses. Only 127.0.0.1 leads to a NATS server. */
import dns from "node:dns"
import { connect, createServer, type Socket } from "node:net"
import { assert, describe, it, vi } from "@effect/vitest"
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Connection from "../../src/service/nats/Connection.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live } from "../process/Executable.ts"
import { lookupOf } from "./Dns.ts"
import { openByName, preloadFlags } from "./Programs.ts"
import { configured, freePort, node, pollSchedule } from "./Servers.ts"
import { certificates, tlsBlock, tlsFirstProxy } from "./Tls.ts"

/** A NATS server behind a proxy that ends TLS. By default, its certificate is for `nats.test` and for no IP address. */
const proxiedServer = Effect.fnUntraced(function* (configuration = "", certificate = "named") {
  const path = yield* certificates
  const url = yield* configured(`${configuration}\n${tlsBlock(path)}allow_non_tls: true`)
  const address = yield* tlsFirstProxy((name) => path(name.replace("server", certificate)), url)
  const port = Number(address.split(":")[1])
  return { url, port, options: { servers: `nats.test:${port}`, tls: { ca: path("ca.pem") }, tlsFirst: true } }
})

/** Accepts connections at 127.0.0.2 until the scope closes. */
const listenAtFaultyIp = Effect.fnUntraced(function* (port: number, onSocket: (socket: Socket) => void) {
  const server = createServer((socket) => onSocket(socket.on("error", () => undefined).resume()))
  yield* Effect.callback<void>((resume) => void server.listen(port, "127.0.0.2", () => resume(Effect.void)))
  yield* Effect.addFinalizer(() => Effect.sync(() => server.close()))
})

const authorization = "authorization { user: ann, password: right, timeout: 60 }"

const hangUp = (socket: Socket) => socket.destroy()

const faults = [
  { fault: "refuses", onSocket: undefined, reason: "ECONNREFUSED" },
  { fault: "hangs up", onSocket: hangUp, reason: "sends nothing" },
  { fault: "is silent", onSocket: () => undefined, reason: "timed out" },
  {
    fault: "is full",
    onSocket: (socket: Socket) => socket.end("-ERR 'maximum connections exceeded'\r\n"),
    reason: "maximum connections exceeded"
  },
  { fault: "does not begin with TLS", onSocket: (socket: Socket) => socket.end("INFO {}\r\n"), reason: "--tlsfirst" }
]

/** Puts an address between two at which nothing listens. */
const betweenRefusals = (ip: string) => ["127.0.0.3", ip, "127.0.0.4"]

describe.concurrent("TLS first, to a host name with several addresses", () => {
  it.live.each(faults)(
    "if the first address $fault, the second is reached; without a healthy address, that fault is reported",
    ({ onSocket, reason }) =>
      live(
        Effect.gen(function* () {
          const { options, port } = yield* proxiedServer()
          if (onSocket !== undefined) yield* listenAtFaultyIp(port, onSocket)
          const [withHealthy, withoutHealthy] = yield* Effect.forEach(
            [["127.0.0.2", "127.0.0.1"], betweenRefusals("127.0.0.2")],
            (ips) => openByName(ips, options),
            { concurrency: 2 }
          )
          assert.strictEqual(withHealthy, "connected")
          assertMentions(withoutHealthy, reason)
        })
      )
  )

  it.live("an address with an untrusted certificate does not hide a healthy later address", () =>
    live(
      Effect.gen(function* () {
        const { options, port } = yield* proxiedServer()
        // Each server has a CA of its own.
        const untrusted = yield* proxiedServer()
        yield* listenAtFaultyIp(port, (near) => {
          const far = connect(untrusted.port, "127.0.0.1").on("error", () => near.destroy())
          near.pipe(far)
          far.pipe(near)
        })
        assert.strictEqual(yield* openByName(["127.0.0.2", "127.0.0.1"], options), "connected")
      })
    )
  )

  it.live("the last of twenty addresses is reached, without a warning of Node about too many listeners", () =>
    live(
      Effect.gen(function* () {
        const ips = Arr.makeBy(20, (index) => `127.0.0.${20 - index}`)
        assert.strictEqual(yield* openByName(ips, (yield* proxiedServer()).options), "connected")
      })
    )
  )

  it.live("a certificate for the IP address alone is refused, and the error does not blame an advertised address", () =>
    live(
      Effect.gen(function* () {
        const reason = yield* openByName(betweenRefusals("127.0.0.1"), (yield* proxiedServer("", "server")).options)
        assertMentions(reason, "another name", "nats.test")
        assert.notInclude(reason, "INFO")
      })
    )
  )

  it.live("a wrong password and a full server are named although an earlier address hangs up", () =>
    live(
      Effect.gen(function* () {
        const guarded = yield* proxiedServer(authorization)
        const full = yield* proxiedServer("max_connections: 1")
        yield* Effect.retry(Connection.open({ servers: full.url, tls: full.options.tls }), pollSchedule)
        for (const [{ options, port }, reason] of [
          [guarded, "Authorization Violation"],
          [full, "maximum connections exceeded"]
        ] as const) {
          yield* listenAtFaultyIp(port, hangUp)
          const login = { user: "ann", password: "wrong" }
          assertMentions(yield* openByName(["127.0.0.2", "127.0.0.1"], { ...options, ...login }), reason)
        }
      })
    )
  )

  it.live(
    "the automatic attempt with TLS first survives an address that refuses, before a balancer that hangs up",
    () =>
      live(
        Effect.gen(function* () {
          const port = yield* freePort
          let attempts = 0
          yield* listenAtFaultyIp(port, (socket) => {
            attempts++
            hangUp(socket)
          })
          // For localhost, the client keeps the order. So the hang-up comes last, and causes that attempt.
          const reason = yield* openByName(["127.0.0.3", "127.0.0.2"], { servers: `tls://localhost:${port}` })
          assertMentions(reason, "sends nothing")
          assert.strictEqual(attempts, 2)
        })
      )
  )
})

it.live(
  "with TLS first, a node with a data folder logs the DNS lookup that hangs, and connects after the next lookup",
  () =>
    live(
      Effect.gen(function* () {
        const { servers, tls } = (yield* proxiedServer()).options
        const preload = yield* preloadFlags(`const dns = require("dns"), real = dns.lookup
          let lookups = 0
          dns.lookup = (_, ...rest) => ++lookups > 1 && real("127.0.0.1", ...rest)`)
        const flags = ["--tlsfirst", "--tlsca", tls.ca, "--data", yield* emptyFolder]
        const { log } = yield* node(servers, "a", ...flags, { NODE_OPTIONS: preload.join(" ") })
        const lines = yield* Stream.fromQueue(log).pipe(
          Stream.takeUntil((line) => line.includes("connected to NATS")),
          Stream.runCollect
        )
        assertMentions(lines.join("\n"), "DNS lookup of nats.test", "12 s")
      })
    ),
  { concurrent: true }
)

describe.concurrent("the TLS context of a connection with TLS first", () => {
  it.live("a CA that a program adds by wrapping tls.createSecureContext is trusted", () =>
    live(
      Effect.gen(function* () {
        const { servers, tls } = (yield* proxiedServer()).options
        const addCa = `const tls = require("tls"), real = tls.createSecureContext
          tls.createSecureContext = (options) =>
            real({ ...options, ca: require("fs").readFileSync(${JSON.stringify(tls.ca)}) })`
        assert.strictEqual(yield* openByName(["127.0.0.1"], { servers, tlsFirst: true }, addCa), "connected")
      })
    )
  )

  it.live("a client key from which no context can be built is reported as a failed handshake", () =>
    live(
      Effect.gen(function* () {
        const { options } = yield* proxiedServer()
        const path = yield* certificates
        const tls = { ...options.tls, certificate: path("weak.pem"), key: path("weak.key") }
        assertMentions(yield* openByName(["127.0.0.1"], { ...options, tls }), "TLS handshake", "key too small")
      })
    )
  )
})

/** A preload that checks the SNI name, and the name that reaches the mock resolver of the program. */
const checkFinalDots = `const assert = require("assert"), dns = require("dns"), { TLSSocket } = require("tls")
  const seen = new Set(), { setServername } = TLSSocket.prototype
  TLSSocket.prototype.setServername = function (name) { seen.add("SNI " + name); setServername.call(this, name) }
  let mock
  Object.defineProperty(dns, "lookup", {
    set: (lookup) => (mock = lookup),
    get: () => (name, ...rest) => (seen.add("lookup " + name), mock(name, ...rest))
  })
  process.on("exit", () => assert.deepStrictEqual([...seen], ["lookup nats.test.", "SNI nats.test"]))`

describe.concurrent.each([{ tlsFirst: true }, { tlsFirst: false }])(
  "a host name with a final dot (TLS first: $tlsFirst)",
  ({ tlsFirst }) => {
    const openAbsoluteName = Effect.fnUntraced(function* (certificate: string) {
      const path = yield* certificates
      const presented = (name: string) => path(name.replace("server", certificate))
      const url = yield* configured(`${tlsBlock(presented)}allow_non_tls: ${tlsFirst}`)
      const port = (tlsFirst ? yield* tlsFirstProxy(presented, url) : url).split(":").at(-1)
      const options = { servers: `tls://nats.test.:${port}`, tls: { ca: path("ca.pem") }, tlsFirst }
      return yield* openByName(["127.0.0.1"], options, checkFinalDots)
    })

    it.live("is looked up with the dot, and sent in SNI without it", () =>
      live(Effect.map(openAbsoluteName("named"), (outcome) => assert.strictEqual(outcome, "connected")))
    )

    it.live("is refused if the certificate is for another name", () =>
      live(Effect.map(openAbsoluteName("server"), (reason) => assertMentions(reason, "another name", "nats.test")))
    )
  }
)

/** Mocks the resolver of this process until the scope closes. */
const resolveTo = (...ips: ReadonlyArray<string>) =>
  Effect.acquireRelease(
    Effect.sync(() => vi.spyOn(dns, "lookup").mockImplementation(lookupOf(ips) as never)),
    (spy) => Effect.sync(() => spy.mockRestore())
  )

it.live("a connection reports a full server rather than another address that does not begin with TLS", () =>
  live(
    Effect.gen(function* () {
      const { options, port, url } = yield* proxiedServer("max_connections: 1")
      yield* Effect.retry(Connection.open({ servers: url, tls: options.tls }), pollSchedule)
      yield* listenAtFaultyIp(port, (socket) => socket.end("INFO {}\r\n"))
      yield* resolveTo("127.0.0.1", "127.0.0.2")
      assertMentions((yield* Effect.flip(Connection.open(options))).message, "maximum connections exceeded")
    })
  )
)

it.live("a node with a data folder does not start with a wrong password, although a later address is silent", () =>
  live(
    Effect.gen(function* () {
      const { options, port } = yield* proxiedServer(authorization)
      yield* listenAtFaultyIp(port, () => undefined)
      yield* resolveTo("127.0.0.1", "127.0.0.2")
      const start = Connection.open({ ...options, user: "ann", password: "wrong" }, { waitForServer: false })
      // On a busy machine, the refusal may take longer than `open` waits.
      const { message } = yield* Effect.retry(Effect.flip(Effect.scoped(start)), { times: 30 })
      assertMentions(message, "Authorization Violation")
    })
  )
)
