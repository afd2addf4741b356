/** Fixtures for TLS: certificates, and the servers and proxies that present them. */
import { strict as assert } from "node:assert"
import { connect, type Socket } from "node:net"
import { createServer } from "node:tls"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as ChildProcess from "effect/process/ChildProcess"
import { emptyFolder } from "../process/Executable.ts"
import { freePort } from "./Servers.ts"

const script = String.raw`
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes"
$new -subj /CN=ca -keyout ca.key -out ca.pem
$new -subj /CN=other -keyout other.key -out other.pem
for name in server client; do
  $new -subj /CN=$name -addext subjectAltName=IP:127.0.0.1,DNS:localhost -addext basicConstraints=CA:FALSE \
    -CA ca.pem -CAkey ca.key -keyout $name.key -out $name.pem
done
$new -subj /CN=second -addext subjectAltName=IP:127.0.0.2 -addext basicConstraints=CA:FALSE \
  -CA ca.pem -CAkey ca.key -keyout second.key -out second.pem
$new -subj /CN=named -addext subjectAltName=DNS:nats.test -addext basicConstraints=CA:FALSE \
  -CA ca.pem -CAkey ca.key -keyout named.key -out named.pem
openssl req -x509 -newkey rsa:512 -nodes -subj /CN=weak -keyout weak.key -out weak.pem
openssl x509 -in ca.pem -outform DER -out ca.der
openssl pkey -in client.key -aes256 -passout pass:secret -out encrypted.key
cat client.key client.pem > both.pem
{ printf '\357\273\277'; sed 's/.*/  &\r/' ca.pem; } > windows.pem
`

/** Makes certificates, and returns the function that gives the path of each. */
export const certificates = Effect.gen(function* () {
  const folder = yield* emptyFolder
  const made = yield* ChildProcess.make("sh", ["-ec", script], { cwd: folder })
  assert.equal(Number(yield* made.exitCode), 0)
  return (name: string) => `${folder}/${name}`
})

/** The part of a server's configuration that turns TLS on. */
export const tlsBlock = (path: (name: string) => string, more = "") =>
  `tls { cert_file: "${path("server.pem")}", key_file: "${path("server.key")}", timeout: 60, ${more} }\n`

/**
 * A proxy that ends TLS, and gives up on a client that has not finished the handshake in time. Unlike a server with
 * `handshake_first: auto`, it never greets in plain text. HandshakeFirst.nats.ts tests against such a server.
 */
export const tlsFirstProxy = Effect.fnUntraced(function* (
  path: (name: string) => string,
  url: string,
  handshakeTimeoutMs = 60_000
) {
  const fs = yield* FileSystem.FileSystem
  const cert = yield* fs.readFileString(path("server.pem"))
  const key = yield* fs.readFileString(path("server.key"))
  const port = yield* freePort
  const sockets: Array<Socket> = []
  const proxy = createServer({ cert, key, handshakeTimeout: handshakeTimeoutMs, noDelay: true }, (near) => {
    const far = connect(Number(new URL(url).port), "127.0.0.1").setNoDelay()
    for (const socket of [near, far]) sockets.push(socket.on("error", () => socket.destroy()))
    near.pipe(far)
    far.pipe(near)
    // Hang up as the server does, so that a later write of the client fails. After a reset, there is no `end` event.
    far.on("close", () => near.end(() => near.destroy()))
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
