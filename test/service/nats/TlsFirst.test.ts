/** The deadline, the abort and the error of a connection that begins with TLS. See also TlsFirst.nats.ts. */
import dns from "node:dns"
import { Socket } from "node:net"
import { afterEach, assert, beforeEach, it, vi } from "@effect/vitest"
import { Misconfiguration, NotTlsFirst } from "../../../src/service/nats/Diagnosis.ts"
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
    rule: "a slow address is not given up, and its handshake gets the rest of the 5 s",
    delays: { lookupMs: 1000, connectMs: 3000 },
    expected: { handshakeTimeoutMs: 1000, atMs: 4000, dialled: 1 }
  },
  {
    rule: "each address that never accepts the connection is given up at its own deadline",
    delays: { lookupMs: 0 },
    expected: { error: "TimeoutError", atMs: 10_000, dialled: 2 }
  },
  {
    rule: "a lookup that hangs is given up after 5 s",
    delays: {},
    expected: { error: "TimeoutError", atMs: 5000, dialled: 0 }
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

it("with TLS first, the most useful error of two addresses is reported, whichever of them comes first", async () => {
  vi.useRealTimers()
  vi.spyOn(dns, "lookup").mockImplementation(lookupOf(["127.0.0.2", "127.0.0.3"]) as never)
  const reportOf = (...errors: Array<Error>) =>
    tryEachAddress({ host: "nats.test", port: 4222 }, {}, 60_000, new AbortController().signal, () =>
      Promise.reject(errors.shift())
    ).catch((error: unknown) => error)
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
  await Promise.all(
    pairs.map(async ({ better, worse }) => {
      assert.strictEqual(await reportOf(better, worse), better)
      assert.strictEqual(await reportOf(worse, better), better)
    })
  )
})
