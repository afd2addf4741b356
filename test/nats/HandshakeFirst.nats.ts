/**
 * TLS first against a real NATS server with `handshake_first`, which nats-server has from version 2.10.4. The tests use
 * the executable in the variable `NEWER_NATS_SERVER`, or else `nats-server`.
 */
import { execFileSync } from "node:child_process"
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { assertMentions } from "../Mentions.ts"
import { live } from "../process/Executable.ts"
import { openByName, preloadFlags } from "./Programs.ts"
import { configured, node, pollSchedule, run, ServerExecutable } from "./Servers.ts"
import { certificates, tlsBlock } from "./Tls.ts"

const { CI, NEWER_NATS_SERVER } = process.env
const executable = NEWER_NATS_SERVER ?? "nats-server"

const [version = ""] = /\d+\.\d+\.\d+/.exec(String(execFileSync(executable, ["--version"]))) ?? []
const isTooOld = version.localeCompare("2.10.4", "en", { numeric: true }) < 0

if (isTooOld) {
  const reason =
    `${executable} ${version} has no handshake_first; set NEWER_NATS_SERVER to the path of version 2.10.4 or later, ` +
    "which test/nats/unpack-newer-server.sh downloads"
  // .ci/run sets NEWER_NATS_SERVER, so CI never skips these tests.
  if (CI !== undefined || NEWER_NATS_SERVER !== undefined) assert.fail(reason)
  process.stderr.write(`HandshakeFirst.nats.ts is skipped: ${reason}\n`)
}

/** Starts a server with this value of `handshake_first`, and returns the options of a client that trusts it. */
const serverWith = Effect.fnUntraced(function* (handshakeFirst: string) {
  const path = yield* certificates
  const configuration = tlsBlock(path, `handshake_first: ${handshakeFirst}`)
  const url = yield* Effect.provideService(configured(configuration), ServerExecutable, executable)
  return { servers: url, tls: { ca: path("ca.pem") }, tlsFirst: true }
})

/** Blocks the process for four times the 50 ms that `auto` waits. */
const block = "Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200)"

const slowContext = `const tls = require("tls"), real = tls.createSecureContext
  tls.createSecureContext = (options) => (${block}, real(options))`

const blockedAfterFirstConnect = `const { Socket } = require("net"), { emit } = Socket.prototype
  let connects = 0
  Socket.prototype.emit = function (event, ...rest) {
    if (event === "connect" && ++connects === 1) ${block}
    return emit.call(this, event, ...rest)
  }`

describe.skipIf(isTooOld).concurrent("TLS first, against a NATS server with handshake_first", () => {
  it.live.each(["true", "auto"])("with the value %s, a node with a slow TLS context serves put and get", (value) =>
    live(
      Effect.gen(function* () {
        const { servers, tls } = yield* serverWith(value)
        const flags = ["--tlsfirst", "--tlsca", tls.ca]
        const env = { NODE_OPTIONS: (yield* preloadFlags(slowContext)).join(" ") }
        const ask = (command: string, ...args: ReadonlyArray<string>) =>
          Effect.retry(
            Effect.filterOrFail(run(servers, command, ...flags, ...args), ({ exitCode }) => exitCode === 0),
            pollSchedule
          )
        // A very busy machine may miss the 50 ms of `auto` twice. The node then exits, and is started again.
        const { stdout } = yield* Effect.flatMap(node(servers, "a", ...flags, env), (started) =>
          started.while(Effect.andThen(ask("put", "key", "42"), ask("get", "key")))
        ).pipe(Effect.scoped, Effect.retry({ times: value === "auto" ? 20 : 0 }))
        assert.strictEqual(stdout.trim(), "42")
      })
    )
  )

  it.live.each([
    { delay: "every TLS context takes 200 ms", preload: slowContext },
    { delay: "it is blocked for 200 ms after its first TCP connection", preload: blockedAfterFirstConnect }
  ])("with the value auto, a fresh process connects although $delay", ({ preload }) =>
    live(
      Effect.gen(function* () {
        const options = yield* serverWith("auto")
        // The preload delays every process, so a faulty client fails each time. A busy machine fails only some.
        const outcome = yield* Effect.repeat(openByName(["127.0.0.1"], options, preload), {
          until: (one) => one === "connected",
          times: 20
        })
        assert.strictEqual(outcome, "connected")
      })
    )
  )

  it.live("with the value true, an untrusted certificate and a certificate for another name are refused", () =>
    live(
      Effect.gen(function* () {
        const { servers, tls } = yield* serverWith("true")
        assertMentions(yield* openByName(["127.0.0.1"], { servers, tlsFirst: true }), "not trusted")
        const byName = { servers: servers.replace("127.0.0.1", "nats.test"), tls, tlsFirst: true }
        assertMentions(yield* openByName(["127.0.0.1"], byName), "another name")
      })
    )
  )

  it.live("with the value false, the error advises leaving out --tlsfirst", () =>
    live(
      Effect.gen(function* () {
        assertMentions(yield* openByName(["127.0.0.1"], yield* serverWith("false")), "leave out --tlsfirst")
      })
    )
  )
})
