/**
 * Opens the TCP sockets of connections that begin with the TLS handshake (`--tlsfirst`).
 *
 * The NATS client can open such a socket itself, and also tries each IP address of a host name. This module adds:
 *
 * - A ranking of the addresses' errors. The client reports the first error that is not a refused connection, so a
 *   hang-up at one address would hide a wrong password at the next.
 * - A longer DNS lookup. The client gives the lookup only the timeout of a handshake, which is over before the resolver
 *   asks its second name server.
 *
 * Once the socket is connected, the handshake must begin quickly. A NATS server with `handshake_first: auto` waits only
 * 50 ms for it, and then greets in plain text.
 */
/* oxlint-disable no-restricted-globals -- like Client.ts, this module is in a bundle without Effect and its Clock */
import dns from "node:dns"
import { once } from "node:events"
import { createConnection, isIP } from "node:net"
import tls from "node:tls"
import type { ConnectionOptions } from "@nats-io/transport-node"
import * as Diagnosis from "./Diagnosis.ts"
import type { HostAndPort } from "./Endpoints.ts"

/**
 * If the first name server is down, glibc asks the second after 5 s, and the third after 10 s. A much longer limit
 * would delay the reconnect after one stuck lookup.
 */
const lookupTimeoutMs = 12_000

/** The TCP connection took too long. It reads like the NATS client's error for a slow handshake. */
class ConnectTimeout extends Error {
  override readonly name = "TimeoutError"
  override readonly message = "timeout"
}

/** Waits for `work` until the timeout or an abort. It leaves no timer behind. */
const withTimeout = <A>(work: Promise<A>, timeoutMs: number, timeoutError: Error, signal: AbortSignal): Promise<A> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(() => fail(timeoutError), timeoutMs)
    const onAbort = (): void => fail(signal.reason)
    const cleanUp = (): void => {
      clearTimeout(timer)
      signal.removeEventListener("abort", onAbort)
    }
    const fail = (reason: unknown): void => {
      cleanUp()
      reject(reason)
    }
    signal.addEventListener("abort", onAbort)
    work.finally(cleanUp).then(resolve, reject)
  })

/**
 * The IP addresses of a host, in the resolver's order. A program may replace `dns.lookup`, for example with a cache. A
 * named import or `dns/promises` would miss that.
 */
const lookUp = (host: string): Promise<ReadonlyArray<string>> =>
  new Promise((resolve, reject) => {
    if (isIP(host) !== 0) return resolve([host])
    dns.lookup(host, { all: true }, (error, found) =>
      error ? reject(error) : resolve(found.map((one) => one.address))
    )
  })

/**
 * Adds the TLS context to the client's settings. Otherwise `tls.connect` would build it on the connected socket, and
 * the first context of a process takes about 45 ms.
 */
const withSecureContext = (settings: ConnectionOptions): ConnectionOptions => {
  try {
    // A program may wrap `createSecureContext` to add its CA, which a named import would miss.
    const tlsOptions = { ...settings.tls, secureContext: tls.createSecureContext({ ...settings.tls }) }
    return { ...settings, tls: tlsOptions }
  } catch {
    // For example, the key is too weak. The handshake then fails with the same error, and `Diagnosis` explains it.
    return settings
  }
}

/**
 * Connects a socket, and returns the settings with which the NATS client begins TLS on it. The client's handshake gets
 * what is left of `timeoutMs`. The caller closes the socket, which it learns of through `Sockets.observe`.
 */
const openSocket = async (
  address: HostAndPort,
  settings: ConnectionOptions,
  timeoutMs: number,
  signal: AbortSignal
): Promise<ConnectionOptions> => {
  signal.throwIfAborted()
  const deadlineMs = performance.now() + timeoutMs
  // Later errors of the TCP socket are ignored: the TLS socket that the client wraps around it reports them too.
  const socket = createConnection({ ...address, noDelay: true }).on("error", () => undefined)
  await withTimeout(once(socket, "connect"), timeoutMs, new ConnectTimeout(), signal)
  const tlsOptions = { ...settings.tls, handshakeFirst: true, socket }
  return { ...settings, resolve: false, timeout: remainingMs(deadlineMs), tls: tlsOptions }
}

/** At least 1, because the NATS client takes a timeout of 0 for its default of 20 s. */
const remainingMs = (deadlineMs: number): number => Math.max(1, Math.ceil(deadlineMs - performance.now()))

const isConnectError = (error: unknown): boolean =>
  error instanceof ConnectTimeout || (error instanceof Error && "syscall" in error && error.syscall === "connect")

/**
 * The most useful of the addresses' errors. For example, a wrong password at one address says more than a hang-up at
 * another, and a refused connection says more than an IPv6 address without a route. `NotTlsFirst` ranks below the
 * answers of addresses that do begin with TLS.
 */
const chooseError = (errors: ReadonlyArray<unknown>): unknown =>
  errors.find((error) => Diagnosis.isMisconfiguration(error) && !(error instanceof Diagnosis.NotTlsFirst)) ??
  errors.find(Diagnosis.isTransientServerError) ??
  errors.find(Diagnosis.isMisconfiguration) ??
  errors.find((error) => !isConnectError(error)) ??
  errors.find((error) => Diagnosis.codeOf(error) === "ECONNREFUSED") ??
  errors[0]

/**
 * Looks the host up once, and calls `handshake` for one of its IP addresses after the other, until a call succeeds.
 * `handshake` gets the function `prepare`, which opens a socket to that address and returns the client's settings.
 *
 * Each address gets `timeoutMs` to connect and complete the handshake. `onAddressError` gets the error of each address
 * that is given up.
 */
export const tryEachAddress = async <A>(
  { host, port }: HostAndPort,
  settings: ConnectionOptions,
  timeoutMs: number,
  signal: AbortSignal,
  handshake: (prepare: () => Promise<ConnectionOptions>) => Promise<A>,
  onAddressError?: (error: unknown) => void
): Promise<A> => {
  signal.throwIfAborted()
  const lookupTimeout = new Diagnosis.LookupTimeout(
    `the DNS lookup of ${host} timed out after ${lookupTimeoutMs / 1000} s; check the name servers`
  )
  const ips = await withTimeout(lookUp(host), lookupTimeoutMs, lookupTimeout, signal)
  const settingsWithContext = withSecureContext(settings)
  const dial = (ip: string): Promise<A> =>
    handshake(() => openSocket({ host: ip, port }, settingsWithContext, timeoutMs, signal))
  const errors: Array<unknown> = []
  for (const ip of ips) {
    try {
      // oxlint-disable-next-line no-await-in-loop -- an address is dialled only if the previous one has failed
      return await dial(ip).catch((error: unknown) =>
        // A busy machine can miss the 50 ms of `handshake_first: auto`, so one greeting in plain text proves nothing.
        error instanceof Diagnosis.NotTlsFirst ? dial(ip) : Promise.reject(error)
      )
    } catch (error) {
      if (signal.aborted) throw error
      onAddressError?.(error)
      errors.push(error)
    }
  }
  throw chooseError(errors)
}
