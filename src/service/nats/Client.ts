/**
 * Implements `Session` with the official NATS client. This module is loaded only on connect, because the executable
 * keeps it in a separate bundle, together with the client's package.
 */
import { createConnection, isIP, type Socket } from "node:net"
import { hostname } from "node:os"
import { checkServerIdentity, connect as connectTls, type PeerCertificate } from "node:tls"
import type { Authenticator, ConnectionOptions, Msg, NatsConnection } from "@nats-io/transport-node"
import * as ClientPackage from "./ClientPackage.ts"
import { readCredentials, readTlsFiles } from "./Credentials.ts"
import * as Diagnosis from "./Diagnosis.ts"
import { disconnect } from "./Disconnect.ts"
import type { Endpoint, HostAndPort, Login } from "./Endpoints.ts"
import * as Greeting from "./Greeting.ts"
import type { Options } from "./Options.ts"
import * as ServerError from "./ServerError.ts"
import type { Session, Trust } from "./Session.ts"
import * as Sockets from "./Sockets.ts"
import * as TlsCheck from "./TlsCheck.ts"
import * as TlsFirst from "./TlsFirst.ts"

export { load } from "./ClientPackage.ts"
export { hasKnownCause, isMisconfiguration, isTransientServerError } from "./Diagnosis.ts"

/** The name of this machine. */
export const host = hostname

const handshakeTimeoutMs = 5000

const authenticatorOf = async ({ password, user }: Login): Promise<Authenticator> => {
  const { tokenAuthenticator, usernamePasswordAuthenticator } = await ClientPackage.load()
  return password === "" ? tokenAuthenticator(user) : usernamePasswordAuthenticator(user, password)
}

/**
 * The TLS options that check a certificate against the names of an endpoint. The NATS client would check it against
 * only one name.
 */
const identityOptions = ({ tlsNames }: Endpoint) => {
  const isLoopback = tlsNames[0] === "127.0.0.1" || tlsNames[0] === "::1"
  const names = isLoopback ? [...tlsNames, "localhost"] : tlsNames
  return {
    // SNI can carry neither an IP address nor the final dot of an absolute name (RFC 6066).
    servername: tlsNames.map((name) => name.replace(/\.$/, "")).find((name) => isIP(name) === 0) ?? "",
    checkServerIdentity: (_: string, certificate: PeerCertificate): Error | undefined => {
      const errors = names.map((name) => checkServerIdentity(name, certificate))
      return errors.includes(undefined) ? undefined : errors[0]
    }
  }
}

const clientOptions = async (endpoint: Endpoint, { credentials, name, tls }: Options): Promise<ConnectionOptions> => ({
  authenticator: [
    ...(credentials === undefined ? [] : [await readCredentials(credentials)]),
    ...(endpoint.login === undefined ? [] : [await authenticatorOf(endpoint.login)])
  ],
  ...(endpoint.requiresTls ? { tls: { ...(await readTlsFiles(tls ?? {})), ...identityOptions(endpoint) } } : {}),
  ...(name === undefined ? {} : { name }),
  noEcho: true,
  noAsyncTraces: true,
  timeout: handshakeTimeoutMs,
  // If all addresses of a name refuse the connection, the client reports the error of the last one that it tried. For
  // localhost, that should be the error of 127.0.0.1, not of ::1.
  noRandomize: endpoint.tlsNames[0] === "localhost",
  // The client's own reconnect loop stalls when the wall clock goes back, and cannot use a different login for each
  // server.
  reconnect: false,
  // The client's own keepalive mistakes a busy link for a dead one.
  maxPingOut: Infinity
})

const isNoResponders = (message: Msg): boolean => {
  try {
    return message.data.length === 0 && message.headers?.code === 503
  } catch {
    // Anybody may publish headers that the client cannot parse.
    return false
  }
}

const hostAndPortOf = ({ address }: Endpoint): HostAndPort => {
  const { hostname: name, port } = new URL(`nats://${address}`)
  return { host: name.replaceAll(/[[\]]/g, ""), port: Number(port) }
}

const checkOther = async (
  endpoint: Endpoint,
  options: Options,
  ownId: unknown,
  signal: AbortSignal
): Promise<Trust> => {
  // A session that begins with TLS may go through a proxy. The proxy then presents the certificate and handles
  // failover, so the servers' own certificates do not matter.
  if (options.tlsFirst === true) return { _tag: "Unknown" }
  try {
    const tls = { ...(await readTlsFiles(options.tls ?? {})), ...identityOptions(endpoint) }
    const greeting = await TlsCheck.shakeHands(hostAndPortOf(endpoint), tls, signal)
    // A server also advertises itself, perhaps at another address than the configured one. It does not count as a
    // server to fail over to.
    return { _tag: greeting?.["server_id"] === ownId ? "Unknown" : "Trusted" }
  } catch (error) {
    const cause = Diagnosis.explain(error, { endpoint, options, bytesRead: undefined })
    return cause instanceof Diagnosis.Misconfiguration
      ? { _tag: "Refused", reason: cause.message }
      : { _tag: "Unknown" }
  }
}

const toSession = (
  connection: NatsConnection,
  socket: Socket | undefined,
  options: Options,
  began: Greeting.Handshake
): Session => {
  // The client leaves a flush pending for ever when the connection ends.
  const pendingPings = new Set<() => void>()
  void connection.closed().then(() => pendingPings.forEach((resolve) => resolve()))
  let pongs = 0
  let { info } = connection
  return {
    info: () => {
      info = connection.info ?? info
      return { maxBytes: info?.max_payload ?? Infinity, advertised: Greeting.advertised(began, info) }
    },
    async *events() {
      if (connection.isClosed()) return
      for await (const status of connection.status()) {
        if (status.type === "update") yield { _tag: "Info" }
        if (status.type === "error") yield { _tag: "Error", error: status.error }
      }
    },
    // `Buffer.from` takes the memory for small payloads from a pool. Given a string, the client would use TextEncoder,
    // which allocates memory outside the heap for each payload.
    publish: (subject, payload, reply) =>
      connection.publish(subject, Buffer.from(payload), reply === undefined ? {} : { reply }),
    subscribe: ({ onDenied, onMessage, queue, subject }) => {
      if (connection.isClosed()) return () => undefined
      const subscription = connection.subscribe(subject, {
        ...(queue === undefined ? {} : { queue }),
        callback: (error, message) =>
          error === null
            ? onMessage({
                subject: message.subject,
                payload: message.data,
                reply: message.reply || undefined,
                isNoResponders: isNoResponders(message)
              })
            : onDenied(error)
      })
      return () => subscription.unsubscribe()
    },
    request: async (subject, payload, timeout) => (await connection.request(subject, payload, { timeout })).data,
    async *requestMany(subject, payload, maxWait) {
      for await (const { data } of await connection.requestMany(subject, payload, { strategy: "timer", maxWait })) {
        yield data
      }
    },
    ping: () =>
      new Promise((resolve) => {
        const settle = () => {
          pendingPings.delete(settle)
          pongs++
          resolve()
        }
        pendingPings.add(settle)
        connection.flush().then(settle, settle)
      }),
    // On a runtime that does not expose the socket, fall back to counting complete messages and pongs.
    bytesReceived: () => socket?.bytesRead ?? connection.stats().inBytes + pongs,
    bytesSent: () => connection.stats().outBytes,
    checkOther: (endpoint, signal) => checkOther(endpoint, options, info?.server_id, signal),
    close: () => disconnect(socket, connection)
  }
}

/** The server that an attempt has asked: the first address of the endpoint that accepted the connection. */
interface Asked {
  readonly endpoint: Endpoint
  /** Its `-ERR`, if that was read from the socket. */
  serverError: ServerError.ServerError | undefined
}

const watchAsked = (endpoint: Endpoint, socket: Socket): Asked => {
  const { remoteAddress: ip } = socket
  const { port } = hostAndPortOf(endpoint)
  const address = ip === undefined ? endpoint.address : `${isIP(ip) === 6 ? `[${ip}]` : ip}:${port}`
  const asked: Asked = { endpoint: { ...endpoint, address }, serverError: undefined }
  ServerError.listen(socket, (error) => (asked.serverError = error))
  return asked
}

/** Probes whether the server is full, if that could be behind the client's error. */
const probeIfUnclear = async (
  error: unknown,
  attempt: Diagnosis.Attempt,
  { endpoint }: Asked,
  signal: AbortSignal
): Promise<ServerError.ServerError | undefined> => {
  if (!Diagnosis.mayHideServerError(error, attempt)) return undefined
  const { tls = {}, tlsFirst } = attempt.options
  // A full server with `handshake_first` refuses before TLS. Behind a proxy that ends TLS, it refuses through TLS.
  const socket =
    tlsFirst === true && !Diagnosis.isNotTls(error)
      ? connectTls({ ...hostAndPortOf(endpoint), ...(await readTlsFiles(tls)), ...identityOptions(endpoint) })
      : createConnection(hostAndPortOf(endpoint))
  return ServerError.probe(socket, handshakeTimeoutMs, signal)
}

/**
 * Makes the client stop at its first error. Only a retry uses it: in a first attempt, the client must try another
 * server if this one is at its `max_connections`.
 */
const stopAtFirstError: Partial<ConnectionOptions> = { waitOnFirstConnect: () => false }

/**
 * Connects, or fails with the error of the endpoint's own server. After a failed handshake, the client dials the
 * servers that the greeting has advertised, and reports only the last error.
 *
 * `prepare` returns the client's settings. With TLS first, it also opens the socket that the client is to use.
 */
const handshake = async (
  endpoint: Endpoint,
  options: Options,
  signal: AbortSignal,
  prepare: () => Promise<ConnectionOptions>,
  overrides?: Partial<ConnectionOptions>
): Promise<Session> => {
  const { connect } = await ClientPackage.load()
  let socket: Socket | undefined
  let connection: NatsConnection | undefined
  let isAccepted = false
  let greeting: Greeting.Greeting | undefined
  let asked: Asked | undefined
  let serversDialled = 0
  const isTlsFirst = options.tlsFirst === true
  const explainServerError = () => Diagnosis.explain(asked?.serverError, { endpoint, options, bytesRead: undefined })
  const dialling: ConnectionOptions = {
    servers: endpoint.address,
    ...overrides,
    // The client calls this before it dials a server, and gives up if it throws. Another server may have room if this
    // one is full. But a refused login must be reported without delay, and TLS first has only one socket.
    reconnectToServer: () => {
      serversDialled++
      if (serversDialled > 1 && (isTlsFirst || Diagnosis.isMisconfiguration(explainServerError()))) {
        throw new Error("no other server is dialled")
      }
      return null
    }
  }
  const disconnectCurrent = () => void disconnect(socket, connection)
  // This listener stays after a success. If the abort comes after the connection is made, but before the caller has
  // received the session, nobody else would close the session.
  signal.addEventListener("abort", disconnectCurrent)
  try {
    // The client tries the addresses of a host name one after the other, so each new socket replaces the previous one.
    connection = await Sockets.observe(
      async () => connect({ ...(await prepare()), ...dialling }),
      (next) => {
        disconnectCurrent()
        isAccepted = false
        greeting = undefined
        socket = next.once("connect", () => {
          isAccepted = true
          asked ??= watchAsked(endpoint, next)
          if (!isTlsFirst) Greeting.listen(next, (read) => (greeting = read))
        })
        if (signal.aborted) disconnectCurrent()
      }
    )
    // An abort during the handshake had no client to close yet.
    if (signal.aborted) await disconnect(socket, connection)
    const { tls_available, tls_required } = greeting ?? connection.info ?? {}
    const isEncrypted = endpoint.requiresTls || Boolean(tls_required) || tls_available === true
    return toSession(connection, socket, options, { greeting, isEncrypted, isTlsFirst })
  } catch (error) {
    const attempt = { endpoint, options, bytesRead: isAccepted ? socket?.bytesRead : undefined }
    // Close this socket before the retry or the probe below. It could take the last of the server's `max_connections`.
    await disconnect(socket)
    // The addresses of a host name share the signal, and Node warns of a leak at the eleventh listener.
    signal.removeEventListener("abort", disconnectCurrent)
    if (asked === undefined || signal.aborted) throw Diagnosis.explain(error, attempt)
    if (asked.serverError !== undefined) throw explainServerError()
    // The client has dropped the server's error, and the socket has not shown it either. So ask that server again.
    if (serversDialled > 1 && overrides === undefined) {
      return handshake(asked.endpoint, options, signal, prepare, stopAtFirstError)
    }
    throw (await probeIfUnclear(error, attempt, asked, signal)) ?? Diagnosis.explain(error, attempt)
  }
}

/** Tries the addresses of the endpoint's host name. Unless TLS comes first, the NATS client does that by itself. */
const connectTo = async (
  endpoint: Endpoint,
  options: Options,
  signal: AbortSignal,
  onAddressError?: (error: unknown) => void
): Promise<Session> => {
  const settings = await clientOptions(endpoint, options)
  if (options.tlsFirst !== true) return handshake(endpoint, options, signal, async () => settings)
  return TlsFirst.tryEachAddress(
    hostAndPortOf(endpoint),
    settings,
    handshakeTimeoutMs,
    signal,
    (prepare) => handshake(endpoint, options, signal, prepare),
    onAddressError
  )
}

/**
 * Makes one attempt to connect. It reads all files and resolves the server's name again. `signal` belongs to this one
 * attempt: it aborts the attempt, or closes the session if the attempt has already succeeded.
 *
 * With the option `tlsFirst`, `onAddressError` gets the error of each address of the server's name as it fails.
 */
export const open = async (
  endpoint: Endpoint,
  options: Options,
  signal: AbortSignal,
  onAddressError?: (error: unknown) => void
): Promise<Session> => {
  try {
    return await connectTo(endpoint, options, signal, onAddressError)
  } catch (error) {
    if (signal.aborted) throw error
    if (endpoint.requiresTls && options.tlsFirst !== true && error instanceof Diagnosis.ClosedWithoutGreeting) {
      // The server may have waited for the TLS handshake to come first.
      return connectTo(endpoint, { ...options, tlsFirst: true }, signal).catch((second: unknown) => {
        // The user has not given --tlsfirst, so do not advise leaving it out. The server may be back from an outage.
        if (second instanceof Diagnosis.NotTlsFirst) throw error
        throw Diagnosis.isMisconfiguration(second) || Diagnosis.isTransientServerError(second) ? second : error
      })
    }
    // If TLS was not required but the server switched to it, the client has checked the certificate against a name of
    // its own choice. So after a `WrongName`, retry with TLS required, which checks the endpoint's names.
    if (endpoint.requiresTls || !(error instanceof Diagnosis.WrongName)) throw error
    return open({ ...endpoint, requiresTls: true }, options, signal)
  }
}
