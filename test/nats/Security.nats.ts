/** The ways in which NATS servers are set up for TLS and logins: each works, or the error names the cause. */
import { connect, createServer as createTcpServer, type Socket } from "node:net"
import { TLSSocket } from "node:tls"
import { nkeys } from "@nats-io/transport-node"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Logger from "effect/Logger"
import * as Connection from "../../src/service/nats/Connection.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live, run } from "../process/Executable.ts"
import {
  configurationFile,
  configured,
  freePort,
  node,
  pollSchedule,
  server,
  serverAt,
  serverMinorVersion
} from "./Servers.ts"
import { certificates, tlsBlock, tlsFirstProxy } from "./Tls.ts"

const assertConnects = (options: Connection.Options) =>
  Effect.scoped(Effect.map(Connection.open(options), ({ isConnected }) => assert.isTrue(isConnected())))

const assertFails = (options: Connection.Options, ...facts: ReadonlyArray<string>) =>
  Effect.map(Effect.flip(Effect.scoped(Connection.open(options))), ({ message }) => assertMentions(message, ...facts))

describe("TLS and logins", () => {
  it.live("a private CA is taken in the forms in which it is saved, and a missing or wrong one is named", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const servers = yield* configured(tlsBlock(path))
        for (const ca of ["ca.pem", "ca.der", "windows.pem"]) yield* assertConnects({ servers, tls: { ca: path(ca) } })
        yield* assertFails({ servers }, "not trusted", "--tlsca")
        yield* assertFails({ servers, tls: { ca: path("other.pem") } }, "not trusted", "other.pem")
        yield* assertFails({ servers, tls: { ca: path("ca.key") } }, "ca.key", "no certificate")
        yield* assertFails({ servers, tls: { ca: path("ca.pem") }, tlsFirst: true }, "leave out", "--tlsfirst")
        yield* assertFails({ servers: (yield* configured("")).replace("nats:", "tls:") }, "does not offer TLS")
      })
    )
  )

  it.live("mutual TLS works with one file or two, and each mistake in the client's certificate is named", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const servers = yield* configured(tlsBlock(path, `verify: true, ca_file: "${path("ca.pem")}"`))
        const as = (certificate?: string, key?: string) => ({
          servers,
          tls: { ca: path("ca.pem"), certificate: certificate && path(certificate), key: key && path(key) }
        })
        yield* assertConnects(as("client.pem", "client.key"))
        yield* assertConnects(as("both.pem"))
        yield* assertFails(as(), "client certificate", "--tlscert")
        yield* assertFails(as("other.pem", "other.key"), "refuses", "other.pem")
        yield* assertFails(as("client.pem"), "client.pem", "--tlskey")
        yield* assertFails(as(undefined, "client.key"), "client.key", "--tlscert")
        yield* assertFails(as("client.pem", "other.key"), "other.key", "client.pem")
        yield* assertFails(as("client.pem", "encrypted.key"), "encrypted.key", "passphrase")
        const users = 'authorization { users: [{ user: "CN=client" }], timeout: 60 }'
        const mapping = yield* configured(tlsBlock(path, `verify_and_map: true, ca_file: "${path("ca.pem")}"`) + users)
        yield* assertConnects({ ...as("both.pem"), servers: mapping })
        yield* assertFails({ ...as("server.pem", "server.key"), servers: mapping }, "no user", "server.pem")
      })
    )
  )

  it.live("a server that expects the TLS handshake first is reached, with or without the option", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        // Without the option, a second attempt is made only if the proxy hangs up before the first has timed out.
        const servers = yield* tlsFirstProxy(path, yield* configured(`${tlsBlock(path)}allow_non_tls: true`), 2000)
        const tls = { ca: path("ca.pem") }
        yield* assertConnects({ servers, tls, tlsFirst: true })
        yield* assertFails({ servers, tlsFirst: true }, "not trusted", "--tlsca")
        yield* Effect.all([assertConnects({ servers, tls }), assertFails({ servers }, "--tlsfirst")], {
          concurrency: 2
        })
      })
    )
  )

  it.live("a user's NKey seed logs in, and a client without a login is told so", () =>
    live(
      Effect.gen(function* () {
        const user = nkeys.createUser()
        const credentials = `${yield* emptyFolder}/user.nk`
        yield* FileSystem.FileSystem.use((fs) => fs.writeFile(credentials, user.getSeed()))
        const servers = yield* configured(`authorization { users: [{ nkey: ${user.getPublicKey()} }], timeout: 60 }`)
        yield* assertConnects({ servers, credentials })
        yield* assertFails({ servers }, "Authorization Violation", "NATS_USER")
        yield* assertFails({ servers, password: "secret" }, "NATS_PASSWORD", "but no user")
        yield* assertConnects({ servers: yield* configured(""), password: "meant for another program" })
      })
    )
  )

  it.live("a node and a command take their login from variables, and the command its cluster too", () =>
    live(
      Effect.gen(function* () {
        const url = yield* configured(`authorization { user: ann, password: "a/b,c%", timeout: 60 }`)
        yield* assertFails({ servers: url, user: "ann", password: "a/b,c%\n" }, "NATS_PASSWORD", "white space")
        const login = { NATS_USER: "ann", NATS_PASSWORD: "a/b,c%" }
        const a = yield* node(url, "a", login)
        const env = { ...login, NATS_URL: url, MAELSTROM_GOSSIP_CLUSTER: "shop" }
        const { stdout } = yield* a.while(
          Effect.repeat(run("", { args: ["status"], env }), { while: ({ stderr }) => stderr.includes("no node") })
        )
        assert.match(stdout, /^a /m)
      })
    )
  )
})

describe("a refusal by a real NATS server", () => {
  /** The greeting of a server. */
  const greetingOf = (url: string) =>
    Effect.callback<string>((resume) => {
      const socket = connect(Number(new URL(url).port), "127.0.0.1").once("data", (data) => {
        socket.destroy()
        resume(Effect.succeed(String(data)))
      })
    })

  it.live("a wrong password is named although the server advertises an unreachable one, also with TLS first", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const route = `127.0.0.1:${yield* freePort}`
        const unreachable = `127.0.0.1:${yield* freePort}`
        const login = "authorization { user: ann, password: right, timeout: 60 }"
        const url = yield* configured(
          `${tlsBlock(path)}allow_non_tls: true\n${login}\ncluster { name: test, listen: "${route}" }`
        )
        const cluster = `cluster { name: test, listen: "127.0.0.1:${yield* freePort}", routes: ["nats://${route}"] }`
        const plain = yield* configured(`${login}\nclient_advertise: "${unreachable}"\n${cluster}`)
        for (const one of [url, plain]) {
          const isFormed = (greeting: string) => greeting.includes(unreachable) && greeting.includes(new URL(url).host)
          yield* Effect.retry(Effect.filterOrFail(greetingOf(one), isFormed), pollSchedule)
        }
        const tls = { ca: path("ca.pem") }
        const proxied = { servers: yield* tlsFirstProxy(path, url), tls, tlsFirst: true }
        for (const way of [{ servers: plain }, { servers: url, tls }, proxied]) {
          yield* assertFails({ ...way, user: "ann", password: "wrong" }, "Authorization Violation")
          yield* assertConnects({ ...way, user: "ann", password: "right" })
        }
      })
    )
  )

  it.live("a full server or account is named, with and without TLS, and behind a proxy that ends TLS", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const limit = "max_connections: 1\n"
        const tls = { ca: path("ca.pem") }
        const account = `accounts { a { users: [{ user: ann, password: secret }], limits { ${limit} } } }`
        const secure = { servers: yield* configured(`${limit}${tlsBlock(path)}allow_non_tls: true`), tls }
        const direct = [
          { servers: yield* configured(limit) },
          { servers: yield* configured(account), user: "ann", password: "secret" },
          secure
        ]
        // The connection that has waited for a server's start may still hold the only slot.
        for (const way of direct) yield* Effect.retry(Connection.open(way), pollSchedule)
        const proxied = { servers: yield* tlsFirstProxy(path, secure.servers), tls, tlsFirst: true }
        for (const way of [...direct, proxied]) {
          // What the client itself reports depends on a race.
          yield* Effect.replicateEffect(assertFails(way, "maximum", "connections exceeded"), 5)
        }
      })
    )
  )
})

const eventually = (holds: () => boolean) => Effect.retry(Effect.filterOrFail(Effect.void, holds), pollSchedule)

const infoLine = (fields: object) =>
  `INFO ${JSON.stringify({ version: "2.9.10", proto: 1, max_payload: 1 << 20, tls_required: true, ...fields })}\r\n`

/** A mock of a server, which takes logins over TLS. It sends `clear` before the handshake, and `encrypted` after a login. */
const mock = Effect.fnUntraced(function* (
  host: string,
  certificate: string,
  { clear = infoLine({}), encrypted = "" }: { readonly clear?: string; readonly encrypted?: string } = {}
) {
  const fs = yield* FileSystem.FileSystem
  const cert = yield* fs.readFileString(`${certificate}.pem`)
  const key = yield* fs.readFileString(`${certificate}.key`)
  const port = yield* freePort
  const sockets: Array<Socket> = []
  const seen = { logins: 0 }
  const listener = createTcpServer((plain) => {
    plain.write(clear)
    const socket = new TLSSocket(plain, { isServer: true, cert, key })
    sockets.push(socket.on("error", () => socket.destroy()))
    socket.on("data", (data) => {
      if (data.includes("secret")) {
        seen.logins++
        socket.write(encrypted)
      }
      if (data.includes("PING")) socket.write("PONG\r\n")
    })
  }).listen(port, host)
  const hangUp = Effect.sync(() => sockets.forEach((socket) => socket.destroy()))
  const stop = Effect.andThen(
    Effect.sync(() => listener.close()),
    hangUp
  )
  yield* Effect.addFinalizer(() => stop)
  return { address: `${host}:${port}`, seen, hangUp, stop }
})

describe("servers that a NATS cluster advertises", () => {
  const listing = (address: string) => infoLine({ connect_urls: [address] })

  /** Connects to a mock at 127.0.0.1, and stops it. Returns the connection's log. */
  const loseFirst = Effect.fnUntraced(function* (path: (name: string) => string, says: Parameters<typeof mock>[2]) {
    const first = yield* mock("127.0.0.1", path("server"), says)
    const log: Array<string> = []
    yield* Effect.provide(
      Connection.open({ servers: `tls://ann:secret@${first.address}`, tls: { ca: path("ca.pem") } }),
      Logger.layer([Logger.make(({ message }) => log.push(String(message)))])
    )
    yield* first.stop
    return log
  })

  it.live("over TLS and from one URL, a connection fails over to the other server of a cluster", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const file = yield* configurationFile(tlsBlock(path))
        const routes = [`nats://127.0.0.1:${yield* freePort}`, `nats://127.0.0.1:${yield* freePort}`] as const
        const member = (own: string, other: string) =>
          server("-c", file, "--cluster_name", "test", "--cluster", own, "--routes", other)
        const first = yield* member(routes[0], routes[1])
        const second = yield* member(routes[1], routes[0])
        const open = (url: string) => Connection.open({ servers: url, tls: { ca: path("ca.pem") } })
        const other = yield* open(second.url)
        other.subscribe("echo", ({ reply = "" }) => other.publish(reply, ""))
        const echo = (from: Connection.Connection) => Effect.retry(from.request("echo", "", "1 second"), pollSchedule)
        // Once the cluster has formed, a server before 2.12 lists the others in its greeting alone.
        yield* echo(yield* open(first.url))
        const connection = yield* open(first.url)
        yield* first.kill
        yield* eventually(() => connection.connects() === 2)
        yield* echo(connection)
      })
    )
  )

  it.live(
    "a connection warns at once if, and only if, the other NATS server's certificate would prevent a failover",
    () =>
      live(
        Effect.gen(function* () {
          const path = yield* certificates
          const routes = yield* Effect.replicateEffect(
            Effect.map(freePort, (port) => `nats://127.0.0.1:${port}`),
            3
          )
          const member = Effect.fnUntraced(function* (index: number, host: string, certificate: string) {
            const tls = tlsBlock((name) => path(name.replace("server", certificate)))
            const file = yield* configurationFile(`${tls}authorization { user: ann, password: secret, timeout: 60 }`)
            const route = ["--cluster_name", "test", "--cluster", routes[index] ?? "", "--routes", routes.join()]
            return yield* serverAt(host, "-c", file, ...route)
          })
          const open = Effect.fnUntraced(function* (servers: string) {
            const log: Array<string> = []
            const connection = yield* Effect.provide(
              Connection.open({ servers, user: "ann", password: "secret", tls: { ca: path("ca.pem") } }),
              Logger.layer([Logger.make(({ message }) => log.push(String(message)))])
            )
            return { ...connection, log }
          })
          /** Waits until a new connection to the first server would find the other in its greeting. */
          const untilJoined = Effect.fnUntraced(function* (url: string) {
            const near = yield* open(first)
            const far = yield* open(url)
            far.subscribe(url.slice(-5), ({ reply = "" }) => far.publish(reply, ""))
            yield* Effect.retry(near.request(url.slice(-5), "", "1 second"), pollSchedule)
          }, Effect.scoped)

          const { kill: killFirst, url: first } = yield* member(0, "127.0.0.1", "server")
          // It learns of the second server through TLS, and so accepts a certificate for that server's own name.
          const early = yield* open(first)
          const { url: second } = yield* member(1, "127.0.0.2", "second")
          yield* untilJoined(second)
          const listed = yield* open(`${first},${second}`)
          // By this name, the first server's own address is among the advertised ones, and has a good certificate.
          const late = [yield* open(first), yield* open(first.replace("127.0.0.1", "localhost"))]
          if ((yield* serverMinorVersion) >= 12) {
            // Such a server repeats its list through TLS after every login, so the failover works.
            yield* untilJoined(second)
            yield* killFirst
            yield* eventually(() => late.every(({ connects }) => connects() === 2))
            assert.notInclude([early, listed, ...late].flatMap(({ log }) => log).join(), "failover")
            return
          }
          for (const { log } of late) {
            yield* eventually(() => log.length > 0)
            assertMentions(log.join(), "failover", new URL(second).host, "certificate", "NATS_URL")
          }
          yield* untilJoined((yield* member(2, "127.0.0.1", "server")).url)
          for (const { log } of late) yield* eventually(() => /failover.*possible/.test(log.at(-1) ?? ""))
          const shared = yield* open(first)
          // A connection that begins later has warned by then.
          const { log } = yield* open(second)
          yield* eventually(() => log.length > 0)
          assert.isEmpty([early, listed, shared].flatMap((quiet) => quiet.log))
        })
      )
  )

  it.live.each([
    ["in the greeting", listing],
    [
      "in a second line in the clear",
      (address: string) => listing(address) + infoLine({ connect_urls: [address], x: 1 })
    ]
  ] as const)("a NATS server advertised %s gets no credentials if its certificate has only its own name", ([, clear]) =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const second = yield* mock("127.0.0.2", path("second"))
        const first = yield* mock("127.0.0.1", path("server"), { clear: clear(second.address) })
        const url = `tls://ann:secret@${first.address}`
        const connection = yield* Connection.open({ servers: url, tls: { ca: path("ca.pem") } })
        // The server that was lost is dialled last.
        yield* first.hangUp
        yield* eventually(() => connection.connects() === 2)
        assert.deepStrictEqual([first.seen.logins, second.seen.logins], [2, 0])
      })
    )
  )

  it.live("the log says how to admit a server that was refused for its certificate", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const second = yield* mock("127.0.0.2", path("second"))
        const log = yield* loseFirst(path, { clear: listing(second.address) })
        yield* eventually(() => log.some((line) => line.includes(`connect to NATS at ${second.address}`)))
        assertMentions(log.join("\n"), "certificate", "INFO", "NATS_URL")
      })
    )
  )

  it.live("a NATS server advertised before TLS gets the credentials if its certificate has the configured name", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const second = yield* mock("127.0.0.2", path("server"))
        yield* loseFirst(path, { clear: listing(second.address) })
        yield* eventually(() => second.seen.logins === 1)
      })
    )
  )

  it.live("a NATS server advertised over TLS gets the credentials if its certificate has its own name", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const second = yield* mock("127.0.0.2", path("second"))
        yield* loseFirst(path, { encrypted: listing(second.address) })
        yield* eventually(() => second.seen.logins === 1)
      })
    )
  )
})
