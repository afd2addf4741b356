/**
 * Connecting to NATS without a real server.
 */
import { createServer, type Socket } from "node:net"
import { nkeys } from "@nats-io/transport-node"
import { assert, describe, it } from "@effect/vitest"
import * as Cause from "effect/Cause"
import * as ConfigProvider from "effect/ConfigProvider"
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Fiber from "effect/Fiber"
import * as FileSystem from "effect/FileSystem"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Connection from "../../../src/service/nats/Connection.ts"
import { readCredentials } from "../../../src/service/nats/Credentials.ts"
import * as Dialer from "../../../src/service/nats/Dialer.ts"
import { withEnvironment } from "../../../src/service/nats/Options.ts"
import * as TlsCheck from "../../../src/service/nats/TlsCheck.ts"
import { assertMentions } from "../../Mentions.ts"
import { freePort } from "../../nats/Servers.ts"
import { emptyFolder, live } from "../../process/Executable.ts"

/** A bare TCP server that hands each accepted socket to the test. */
const listener = Effect.gen(function* () {
  const accepted = yield* Queue.unbounded<Socket>()
  const sockets: Array<Socket> = []
  const server = createServer((socket) => {
    sockets.push(socket.on("error", () => socket.destroy()))
    Queue.offerUnsafe(accepted, socket)
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(0, "127.0.0.1", () => resume(Effect.void))),
    () =>
      Effect.sync(() => {
        server.close()
        for (const socket of sockets) socket.destroy()
      })
  )
  const address = server.address()
  const port = typeof address === "object" && address !== null ? address.port : 0
  return { servers: `127.0.0.1:${port}`, accept: Queue.take(accepted) }
})

const event = (socket: Socket, name: string) =>
  Effect.callback<string>((resume) => void socket.once(name, (data) => resume(Effect.succeed(String(data)))))

/** A loopback address at which nothing listens. */
const absent = Effect.map(freePort, (port) => `127.0.0.1:${port}`)

const info = (maxBytes: number) => `INFO {"version":"2.9.10","proto":1,"nonce":"n","max_payload":${maxBytes}}\r\n`

describe("a connection to NATS", () => {
  it.live("the check of a silent server's certificate can be aborted, and leaves no socket open", () =>
    Effect.gen(function* () {
      const { accept, servers } = yield* listener
      const address = { host: "127.0.0.1", port: Number(servers.split(":")[1]) }
      const check = yield* Effect.forkScoped(Effect.promise((signal) => TlsCheck.shakeHands(address, {}, signal)))
      const closed = yield* Effect.forkScoped(event((yield* accept).resume(), "close"), { startImmediately: true })
      yield* Fiber.interrupt(check)
      assert.isTrue(yield* Effect.isSuccess(Effect.timeout(Fiber.join(closed), "1 minute")))
    })
  )

  it.live("connecting to a silent server can be interrupted, and leaves no socket open", () =>
    Effect.gen(function* () {
      const { accept, servers } = yield* listener
      const opening = yield* Effect.forkScoped(Effect.scoped(Connection.open({ servers })))
      const closed = yield* Effect.forkScoped(event((yield* accept).resume(), "close"), { startImmediately: true })
      yield* Fiber.interrupt(opening)
      const exit = yield* Fiber.await(opening)
      assert.isTrue(Exit.isFailure(exit) && Cause.hasInterruptsOnly(exit.cause))
      yield* Fiber.join(closed)
    })
  )

  it.live.each(["nats://ann:secret@", "ann:secret@", "nats://ann:secret,1@", "nats://ann:1/secret@", "ann:secret%@"])(
    "an error shows no password: %s",
    (login) =>
      Effect.gen(function* () {
        const { message } = yield* Effect.flip(Connection.open({ servers: login + (yield* absent) }))
        assert.match(message, /^cannot connect to NATS/)
        assert.notInclude(message, "secret")
      })
  )

  it.live.each(["wss", "ws", "https", "nats+tls", "TSL"])(
    "the scheme %s is refused before any server is dialled",
    (scheme) =>
      Effect.gen(function* () {
        const { servers } = yield* listener
        const { message } = yield* Effect.flip(
          Connection.open({ servers: [servers, `${scheme}://ann:secret@${servers}`] })
        )
        assertMentions(message, "URL 2", `${scheme.toLowerCase()}://`, "not supported")
        assert.notInclude(message, "secret")
      })
  )

  it.live("a scheme without its slashes is not taken for a user", () =>
    Effect.gen(function* () {
      const { servers } = yield* listener
      assertMentions((yield* Effect.flip(Connection.open({ servers: `tls:ann:secret@${servers}` }))).message, "tls://")
    })
  )

  it.live(
    "a credentials file gives the same login however it was saved, and a damaged one is named without its seed",
    () =>
      live(
        Effect.gen(function* () {
          const fs = yield* FileSystem.FileSystem
          const file = `${yield* emptyFolder}/user.creds`
          const user = nkeys.createUser()
          const jwt = `eyJ0.${"e".repeat(200)}.c2ln`
          const seed = new TextDecoder().decode(user.getSeed())
          const text = [
            `-----BEGIN NATS USER JWT-----\n${jwt}\n------END NATS USER JWT------\n`,
            "************************* IMPORTANT *************************\nNKEY Seed printed below can be used to sign.\n",
            `-----BEGIN USER NKEY SEED-----\n${seed}\n------END USER NKEY SEED------\n`
          ].join("\n")
          const read = (saved: Buffer | string) =>
            Effect.andThen(
              fs.writeFile(file, Buffer.from(saved)),
              Effect.tryPromise({ try: async () => (await readCredentials(file))("n"), catch: Connection.reasonOf })
            )
          const forms = [
            text.trimEnd(),
            text.replaceAll("\n", "\r\n"),
            text.replaceAll("\n", " \n\n  "),
            text.replace(jwt, jwt.replaceAll(/.{72}/g, "$&\n")),
            `\uFEFF${text}`,
            Buffer.from(`\uFEFF${text}`, "utf16le"),
            Buffer.from(`\uFEFF${text}`, "utf16le").swap16()
          ]
          for (const form of forms) assert.deepInclude(yield* read(form), { jwt, nkey: user.getPublicKey() })
          const account = new TextDecoder().decode(nkeys.createAccount().getSeed())
          for (const form of [
            "",
            jwt,
            text.replace(seed, account),
            text.replace(seed, seed.slice(0, 50) + "A".repeat(8))
          ]) {
            const message = String(yield* Effect.flip(read(form)))
            assertMentions(message, file, "seed")
            assert.notInclude(message, seed.slice(0, 20))
          }
        })
      )
  )

  it.live("an unreadable credentials or CA file is an error even with waitForServer: false", () =>
    live(
      Effect.gen(function* () {
        const servers = yield* absent
        const file = `${yield* emptyFolder}/missing`
        for (const files of [{ credentials: file }, { tls: { ca: file } }]) {
          const { message } = yield* Effect.flip(Connection.open({ servers, ...files }, { waitForServer: false }))
          assert.include(message, file)
        }
      })
    )
  )

  it.live("each attempt rereads the credentials, and a max_payload that the server announces later takes effect", () =>
    live(
      Effect.gen(function* () {
        const fs = yield* FileSystem.FileSystem
        const credentials = `${yield* emptyFolder}/user.creds`
        const seed = new TextDecoder().decode(nkeys.createUser().getSeed())
        const issue = (jwt: string) =>
          fs.writeFileString(credentials, [jwt, seed].map((part) => `--- BEGIN ---\n${part}\n--- END ---\n`).join("\n"))
        const { accept, servers } = yield* listener
        yield* issue("old")
        const connection = yield* Connection.open({ servers, credentials }, { waitForServer: false })
        const first = yield* accept
        yield* issue("new")
        first.destroy()
        const second = yield* accept
        second.write(info(1000))
        assert.include(yield* event(second, "data"), '"jwt":"new"')
        second.write("PONG\r\n")
        yield* Effect.repeat(Effect.sleep("10 millis"), { until: connection.isConnected })
        second.write(info(500))
        yield* Stream.runHead(Stream.filter(connection.changes, () => connection.maxBytes() === 500))
        assert.strictEqual(connection.connects(), 1)
      })
    )
  )
})

describe("dialling", () => {
  it.effect(
    "the dialer's backoff retries a server at least twice a second indefinitely, even while another one hangs",
    () =>
      Effect.gen(function* () {
        const times: Array<number> = []
        const failing = Effect.clockWith((clock) => Effect.fail(times.push(clock.currentTimeMillisUnsafe())))
        yield* Effect.forkScoped(Dialer.dial([Effect.never, failing], (attempt) => attempt))
        yield* TestClock.adjust("10 minutes")
        const gaps = [...times, 600_000].map((time, index) => time - (times[index - 1] ?? 0))
        assert.isAtMost(Math.max(...gaps), 500)
        assert.isBelow(times.length, 2000)
      })
  )
})

describe("the options of a connection", () => {
  const inEnvironment = (env: Record<string, string>) =>
    Effect.provideService(ConfigProvider.ConfigProvider, ConfigProvider.fromEnv({ env }))

  it.effect("environment variables fill the connection options that are not given", () =>
    Effect.gen(function* () {
      const env = {
        NATS_URL: "nats://m1",
        NATS_CA: "other.pem",
        NATS_KEY: "my.key",
        NATS_CREDS: "",
        NATS_USER: "ann",
        NATS_PASSWORD: "p/w",
        NATS_TLSFIRST: "true"
      }
      assert.deepStrictEqual(yield* inEnvironment(env)(withEnvironment({ cluster: "shop", tls: { ca: "ca.pem" } })), {
        cluster: "shop",
        servers: "nats://m1",
        user: "ann",
        password: "p/w",
        credentials: undefined,
        tlsFirst: true,
        tls: { ca: "ca.pem", certificate: undefined, key: "my.key" }
      })
      assert.isUndefined((yield* inEnvironment({})(withEnvironment({ servers: "m1" }))).tls)
      assert.include((yield* Effect.flip(inEnvironment({})(withEnvironment({})))).message, "NATS_URL")
    })
  )
})
