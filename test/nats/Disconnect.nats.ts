/** The end of a connection to a real NATS server, with or without TLS and at any moment, never ends the process. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Queue from "effect/Queue"
import * as Connection from "../../src/service/nats/Connection.ts"
import { live, run } from "../process/Executable.ts"
import { bundle, preloadFlags } from "./Programs.ts"
import { configured } from "./Servers.ts"
import { certificates, tlsBlock, tlsFirstProxy } from "./Tls.ts"

const attempt = { scenario: "attempt", ends: "an aborted attempt" }
const session = { scenario: "session", ends: "a session closed as its server hangs up" }
const check = { scenario: "check", ends: "an aborted check of a certificate" }

describe.concurrent("the end of a connection", () => {
  it.live.each([
    ...["none", "required", "server-asks", "tls-first"].flatMap((mode) =>
      [attempt, session].map((one) => ({ ...one, mode }))
    ),
    { ...check, mode: "required" }
  ])("$ends leaves no uncaught error, socket or timer, at any moment (TLS: $mode)", ({ mode, scenario }) =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const isTlsFirst = mode === "tls-first"
        const url = yield* configured(mode === "none" ? "" : `${tlsBlock(path)}allow_non_tls: ${isTlsFirst}`)
        const address = isTlsFirst ? yield* tlsFirstProxy(path, url) : new URL(url).host
        const { exitCode, lines, stderr } = yield* run("", {
          ...(yield* bundle("EndAtEveryMoment")),
          args: [scenario, mode, address, path("ca.pem")],
          // A client that does not require TLS has no option for a CA.
          env: { NODE_EXTRA_CA_CERTS: path("ca.pem") }
        })
        assert.strictEqual(exitCode, 0, `at ${lines.at(-1)}: ${stderr}`)
        // A program that tried too few moments would pass without testing anything. With TLS, the moments must include
        // the end of the handshake, except in `session`, whose moments begin after the handshake.
        assert.isAbove(lines.length, 10)
        if (mode !== "none" && scenario !== "session") assert.include(lines.join(), "secureConnect")
      })
    )
  )

  it.live("close() resolves although node:timers/promises was first imported under the mock timers of node:test", () =>
    live(
      Effect.gen(function* () {
        const program = { folder: "test/nats", file: "AfterMockTimers.mjs", args: [yield* configured("")] }
        const { exitCode, stderr } = yield* run("", program)
        assert.strictEqual(exitCode, 0, stderr)
      })
    )
  )

  it.live("close() resolves without a global setImmediate, as in the jsdom environment of jest", () =>
    live(
      Effect.gen(function* () {
        const execArgv = yield* preloadFlags("delete globalThis.setImmediate")
        const program = { folder: "test/nats", file: "JoinAndClose.mjs", args: [yield* configured("")], execArgv }
        const { exitCode, stderr } = yield* run("", program)
        assert.strictEqual(exitCode, 0, stderr)
      })
    )
  )

  it.live("messages that are published just before a TLS connection closes still arrive", () =>
    live(
      Effect.gen(function* () {
        const path = yield* certificates
        const options = { servers: yield* configured(tlsBlock(path)), tls: { ca: path("ca.pem") } }
        const receiver = yield* Connection.open(options)
        const received = yield* Queue.unbounded<string>()
        receiver.subscribe("last", ({ payload }) => Queue.offerUnsafe(received, new TextDecoder().decode(payload)))
        yield* receiver.flush
        yield* Effect.scoped(
          Effect.gen(function* () {
            const sender = yield* Connection.open(options)
            yield* sender.flush
            sender.publish("last", "write")
            // The client has written the first message by now, so the second waits behind it in the TLS socket.
            yield* Effect.promise(() => Promise.resolve())
            sender.publish("last", "goodbye")
          })
        )
        assert.deepStrictEqual(yield* Effect.timeout(Queue.takeN(received, 2), "1 minute"), ["write", "goodbye"])
      })
    )
  )
})
