/** The ways in which NATS servers are set up for TLS and logins: each works, or the error names the cause. */
import { connect, type Socket } from "node:net"
import { createServer } from "node:tls"
import { nkeys } from "@nats-io/transport-node"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import * as Connection from "../../src/service/nats/Connection.ts"
import { assertMentions } from "../Mentions.ts"
import { emptyFolder, live, run } from "../process/Executable.ts"
import { freePort, node, server } from "./Servers.ts"

const script = String.raw`
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
$new -subj /CN=ca -keyout ca.key -out ca.pem
$new -subj /CN=other -keyout other.key -out other.pem
for name in server client; do
  $new -subj /CN=$name -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE \
    -CA ca.pem -CAkey ca.key -keyout $name.key -out $name.pem
done
openssl x509 -in ca.pem -outform DER -out ca.der
openssl pkey -in client.key -aes256 -passout pass:secret -out encrypted.key
cat client.key client.pem > both.pem
{ printf '\357\273\277'; sed 's/.*/  &\r/' ca.pem; } > windows.pem
`

/** Makes certificates, and returns the function that gives the path of each. */
const certificates = Effect.gen(function* () {
  const folder = yield* emptyFolder
  const made = yield* ChildProcess.make("sh", ["-ec", script], { cwd: folder })
  assert.strictEqual(Number(yield* made.exitCode), 0)
  return (name: string) => `${folder}/${name}`
})

const configured = Effect.fnUntraced(function* (configuration: string) {
  const file = `${yield* emptyFolder}/nats.conf`
  yield* FileSystem.FileSystem.use((fs) => fs.writeFileString(file, configuration))
  return (yield* server("-c", file)).url
})

const tlsBlock = (path: (name: string) => string, more = "") =>
  `tls { cert_file: "${path("server.pem")}", key_file: "${path("server.key")}", timeout: 60, ${more} }\n`

const assertConnects = (options: Connection.Options) =>
  Effect.scoped(Effect.map(Connection.open(options), ({ isConnected }) => assert.isTrue(isConnected())))

const assertFails = (options: Connection.Options, ...facts: ReadonlyArray<string>) =>
  Effect.map(Effect.flip(Effect.scoped(Connection.open(options))), ({ message }) => assertMentions(message, ...facts))

/**
 * A proxy that ends TLS, and gives up on a client that has not begun the handshake within two seconds. Clients see the
 * same at a server with `handshake_first`, which Debian's version does not have.
 */
const tlsFirstProxy = Effect.fnUntraced(function* (path: (name: string) => string, url: string) {
  const fs = yield* FileSystem.FileSystem
  const [cert, key] = [yield* fs.readFileString(path("server.pem")), yield* fs.readFileString(path("server.key"))]
  const port = yield* freePort
  const sockets: Array<Socket> = []
  const proxy = createServer({ cert, key, handshakeTimeout: 2000 }, (near) => {
    const far = connect(Number(new URL(url).port), "127.0.0.1")
    for (const socket of [near, far]) sockets.push(socket.on("error", () => socket.destroy()))
    near.pipe(far)
    far.pipe(near)
  })
  proxy.on("tlsClientError", (_, socket) => socket.destroy()).listen(port, "127.0.0.1")
  yield* Effect.addFinalizer(() =>
    Effect.sync(() => {
      proxy.close()
      for (const socket of sockets) socket.destroy()
    })
  )
  return `127.0.0.1:${port}`
})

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
        const servers = yield* tlsFirstProxy(path, yield* configured(`${tlsBlock(path)}allow_non_tls: true`))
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
        yield* assertFails({ servers, password: "secret" }, "NATS_PASSWORD", "NATS_USER")
      })
    )
  )

  it.live("a node and a command take their login from variables, and the command its cluster too", () =>
    live(
      Effect.gen(function* () {
        const url = yield* configured(`authorization { user: ann, password: "a/b,c%", timeout: 60 }`)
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
