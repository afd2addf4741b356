/** The deadline, the abort and the error of a connection that begins with TLS. See also TlsFirst.nats.ts. */
import dns from "node:dns"
import { Socket } from "node:net"
import { afterEach, assert, beforeEach, it, vi } from "@effect/vitest"
import { isNotTls, Misconfiguration, NotTlsFirst } from "../../../src/service/nats/Diagnosis.ts"
import { ServerError } from "../../../src/service/nats/ServerError.ts"
import { tryEachAddress } from "../../../src/service/nats/TlsFirst.ts"
import { lookupOf } from "../../nats/Dns.ts"

beforeEach(() => void vi.useFakeTimers())
afterEach(() => void vi.useRealTimers().restoreAllMocks())

/** Dials two addresses with a timeout of 5 s. The lookup and each TCP connection take the given time, or hang. */
const dial = (delays: { readonly lookupMs?: number; readonly connectMs?: number }, abort = new AbortController()) => {
  const { connectMs, lookupMs } = delays
  const lookup = lookupMs === undefined ? () => undefined : lookupOf(["127.0.0.2", "127.0.0.3"], lookupMs)
  vi.spyOn(dns, "lookup").mockImplementation(lookup as never)
  const connect = vi.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket) {
    if (connectMs !== undefined) setTimeout(() => this.emit("connect"), connectMs)
    return this
  })
  const beganMs = Date.now()
  const outcome = tryEachAddress({ host: "nats.test", port: 4222 }, {}, 5000, abort.signal, (open) => open()).then(
    ({ timeout }) => ({ handshakeTimeoutMs: timeout }),
    ({ name }: Error) => ({ error: name })
  )
  return outcome.then((fields) => ({ ...fields, atMs: Date.now() - beganMs, dialled: connect.mock.calls.length }))
}

it.each([
  {
    rule: "a slow address is not given up, and its handshake gets the rest of the 5 s, however slow the lookup was",
    delays: { lookupMs: 11_000, connectMs: 3000 },
    expected: { handshakeTimeoutMs: 2000, atMs: 14_000, dialled: 1 }
  },
  {
    rule: "each address that never accepts the connection is given up at its own deadline",
    delays: { lookupMs: 0 },
    expected: { error: "TimeoutError", atMs: 10_000, dialled: 2 }
  },
  {
    rule: "a lookup that hangs is given up after 12 s",
    delays: {},
    expected: { error: "LookupTimeout", atMs: 12_000, dialled: 0 }
  }
])("with TLS first, $rule", async ({ delays, expected }) => {
  const outcome = dial(delays)
  await vi.runAllTimersAsync()
  assert.deepStrictEqual(await outcome, expected)
})

it.each([
  { phase: "the lookup", delays: {}, dialled: 0 },
  { phase: "a TCP connection", delays: { lookupMs: 10 }, dialled: 1 }
])(
  "with TLS first, an abort during $phase leaves no timer, and dials no further address",
  async ({ delays, dialled }) => {
    const abort = new AbortController()
    const outcome = dial(delays, abort)
    await vi.advanceTimersByTimeAsync(100)
    abort.abort()
    assert.deepStrictEqual(await outcome, { error: "AbortError", atMs: 100, dialled })
    assert.strictEqual(vi.getTimerCount(), 0)
  }
)

/** Tries the addresses that are the keys of `outcomes`. Each dial of an address takes its next outcome. */
const tryWithOutcomes = async (outcomes: Record<string, Array<Error | "connected">>) => {
  vi.useRealTimers()
  vi.spyOn(dns, "lookup").mockImplementation(lookupOf(Object.keys(outcomes)) as never)
  const dialled: Array<string> = []
  vi.spyOn(Socket.prototype, "connect").mockImplementation(function (this: Socket, args: unknown) {
    // `createConnection` passes its arguments as one array.
    dialled.push((args as [{ host: string }])[0].host)
    setImmediate(() => this.emit("connect"))
    return this
  })
  const handshake = async (openSocket: () => Promise<unknown>) => {
    await openSocket()
    const next = outcomes[dialled.at(-1) ?? ""]?.shift()
    return next === "connected" ? next : Promise.reject(next)
  }
  const reported: Array<unknown> = []
  const { signal } = new AbortController()
  const outcome = await tryEachAddress({ host: "nats.test", port: 4222 }, {}, 60_000, signal, handshake, (error) =>
    reported.push(error)
  ).catch((error: unknown) => error)
  return { outcome, dialled, reported }
}

const plainGreeting = new NotTlsFirst("leave out --tlsfirst")
const wrongPassword = new Misconfiguration("wrong password")

it("with TLS first, an address that greets in plain text once is dialled again, and reports no error", async () => {
  assert.deepStrictEqual(await tryWithOutcomes({ "127.0.0.2": [plainGreeting, "connected"], "127.0.0.3": [] }), {
    outcome: "connected",
    dialled: ["127.0.0.2", "127.0.0.2"],
    reported: []
  })
})

it("with TLS first, an address is given up after its second greeting in plain text, or any other error", async () => {
  const outcomes = { "127.0.0.2": [plainGreeting, plainGreeting], "127.0.0.3": [wrongPassword] }
  assert.deepStrictEqual(await tryWithOutcomes(outcomes), {
    outcome: wrongPassword,
    dialled: ["127.0.0.2", "127.0.0.2", "127.0.0.3"],
    reported: [plainGreeting, wrongPassword]
  })
})

it("with TLS first, the most useful error of two addresses is reported, whichever of them comes first", async () => {
  const reportOf = (first: Error, second: Error) =>
    tryWithOutcomes({ "127.0.0.2": [first, first], "127.0.0.3": [second, second] }).then(({ outcome }) => outcome)
  const mostUsefulFirst = [
    new Misconfiguration("Authorization Violation"),
    new ServerError("maximum connections exceeded"),
    new NotTlsFirst("leave out --tlsfirst"),
    new Error("a hang-up"),
    ...["ECONNREFUSED", "ENETUNREACH"].map((code) => Object.assign(new Error(code), { code, syscall: "connect" }))
  ]
  const pairs = mostUsefulFirst.flatMap((better, at) =>
    mostUsefulFirst.slice(at + 1).map((worse) => ({ better, worse }))
  )
  for (const { better, worse } of pairs) {
    // oxlint-disable-next-line no-await-in-loop -- the attempts share the mock of the socket
    const reports = [await reportOf(better, worse), await reportOf(worse, better)]
    for (const report of reports) assert.strictEqual(report, better)
  }
})

// Node 26.0 gives ERR_SSL_PACKET_LENGTH_TOO_LONG, and CI does not run that version.
it.each([
  ["ERR_SSL_WRONG_VERSION_NUMBER", true],
  ["ERR_SSL_PACKET_LENGTH_TOO_LONG", true],
  ["ERR_SSL_TLSV13_ALERT_CERTIFICATE_REQUIRED", false]
])("whether OpenSSL's error %s means that the server has sent unencrypted text: %s", (code, expected) => {
  const cause = Object.assign(new Error("handshake"), { code })
  assert.strictEqual(isNotTls(new Error("connection", { cause })), expected)
})
