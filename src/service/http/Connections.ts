/**
 * The server's connections: how many there may be, when their next request begins, and how they end.
 */
import { createServer, type IncomingMessage, type ServerResponse, STATUS_CODES } from "node:http"
import type { Socket } from "node:net"
import type { Duplex } from "node:stream"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { boundedScope } from "../BoundedScope.ts"
import { ListenError } from "../ListenError.ts"
import { OnAccept } from "./AcceptPriority.ts"
import { limits } from "./Limits.ts"
import * as Pipelining from "./Pipelining.ts"
import * as ResetLog from "./ResetLog.ts"
import type { Failure, Headers } from "./Responses.ts"
import * as Stalls from "./Stalls.ts"

/** A request and its response. */
export interface Exchange {
  readonly incoming: IncomingMessage
  readonly outgoing: ServerResponse
  readonly client: Stalls.Client
  /** Whether its connection was accepted although the server was at its connection limit. */
  readonly isSurplus: boolean
  /** Done when the client has closed its side of the connection, or has reset the connection. */
  readonly clientClosed: Deferred.Deferred<void>
  /** Done when the server shuts down. */
  readonly serverClosing: Deferred.Deferred<void>
  /** Done when the client has closed its side, or the server shuts down. Event streams then end. */
  readonly ending: Deferred.Deferred<void>
  /** The open event streams on this connection. Pipelined responses behind them cannot be sent until they end. */
  readonly openStreams: Set<ServerResponse>
  /**
   * Lets the next request of the connection begin. Call it once this one has taken effect and its response is written,
   * unless the connection is to close.
   */
  readonly startNext: () => void
}

/** What answers requests. */
export interface App {
  /** It is interrupted if the connection closes. A batch that has begun defers that until it is written. */
  readonly handle: (exchange: Exchange) => Effect.Effect<void>
  /** The error response to a request that Node cannot parse. Node's default response has no body. */
  readonly refuse: (failure: Failure) => { readonly headers: Headers; readonly body: string }
}

/**
 * How many connections are accepted above the limit, so that their clients get an error response and liveness probes
 * still pass. One more connection evicts the oldest of them.
 */
const spareConnections = 64

/**
 * With this many connections, the server no longer postpones other work to accept more. A burst of writes then waits in
 * the listen queue while earlier writes finish and free their slots. Otherwise it would reach the limit, and get 503.
 */
const maxPrioritizedConnections = 0.75 * limits.connections

/**
 * How many pipelined responses may queue behind an open event stream, which blocks them. A few are allowed, so that an
 * announcement later in the pipeline still takes effect.
 */
const maxBehindStream = 4

/** How long a shutdown waits for responses to be sent. */
const shutdownTimeout = "200 millis"

/** Responses by the code of Node's parse error. Invalid URLs are likely, because curl does not encode a query. */
const parseErrors: Readonly<Record<string, Failure>> = {
  HPE_INVALID_URL: {
    status: 400,
    detail: "the URL has a character that must be percent-encoded; curl has --data-urlencode with -G"
  },
  HPE_HEADER_OVERFLOW: { status: 431, detail: "the URL and the headers are too long" },
  ERR_HTTP_REQUEST_TIMEOUT: { status: 408, detail: `a request must be sent within ${limits.requestTimeoutMs / 1000} s` }
}

const responseTo = (app: App, { code = "", message }: NodeJS.ErrnoException): string => {
  const failure = parseErrors[code] ?? { status: 400, detail: `this is not HTTP/1.1 (${message})` }
  const { body, headers } = app.refuse(failure)
  const lines = Object.entries({ ...headers, connection: "close" }).map(([name, value]) => `${name}: ${value}`)
  return [`HTTP/1.1 ${failure.status} ${STATUS_CODES[failure.status]}`, ...lines, "", body].join("\r\n")
}

/** A URL may have 16 KiB, which is too much for a line of the log. */
const maxLoggedUrlLength = 200

const describeClient = (
  { remoteAddress = "?", remotePort = 0 }: Socket,
  request: IncomingMessage | undefined
): string => {
  const address = `${remoteAddress.includes(":") ? `[${remoteAddress}]` : remoteAddress}:${remotePort}`
  if (request === undefined) return address
  const { method, url = "" } = request
  return `${address} (${method} ${url.slice(0, maxLoggedUrlLength)}${url.length > maxLoggedUrlLength ? "…" : ""})`
}

interface Connection extends Stalls.Client {
  /** Call it every {@link Stalls.tickMs}. */
  readonly checkStall: () => void
  readonly onRequest: (incoming: IncomingMessage, outgoing: ServerResponse) => void
  readonly onError: (error: Error) => void
  readonly endStreams: () => void
}

type Fork = (effect: Effect.Effect<void>) => Fiber.Fiber<void>

const makeConnection = (
  socket: Socket,
  isSurplus: boolean,
  app: App,
  fork: Fork,
  log: ResetLog.Log,
  serverClosing: Deferred.Deferred<void>
): Connection => {
  const clientClosed = Deferred.makeUnsafe<void>()
  const ending = Deferred.makeUnsafe<void>()
  const endStreams = () => void Deferred.doneUnsafe(ending, Effect.void)
  const openStreams = new Set<ServerResponse>()
  const fibers = new Set<Fiber.Fiber<void>>()
  const pipeline = Pipelining.make(socket, (run) => start(Effect.map(Effect.yieldNow, run)))
  /** The responses that may not have been sent completely, except event streams. */
  let unsent: ReadonlyArray<ServerResponse> = []
  let hasFailed = false
  /** The responses to the last two requests. Only the last request can be incomplete. */
  let previous: ServerResponse | undefined
  let last: ServerResponse | undefined

  const { stalledMs, tick } = Stalls.makeTimer(socket)
  const reset = (reason: ResetLog.Reason): void => {
    if (socket.destroyed) return
    const [sending = last] = openStreams
    log(describeClient(socket, sending?.req), reason)
    // Unlike a close, a reset frees the kernel's buffers too. Node cannot reset a socket that is shutting down.
    if (socket.writableEnded) socket.destroy()
    else socket.resetAndDestroy()
  }
  const client: Stalls.Client = { stalledMs, reset }

  const start = (handle: Effect.Effect<void>): void => {
    const fiber = fork(handle)
    if (fiber.pollUnsafe() !== undefined) return
    fibers.add(fiber)
    fiber.addObserver(() => fibers.delete(fiber))
  }

  /**
   * Starts the next request once the earlier responses are sent. Otherwise a client that pipelines requests, and does
   * not read, would fill the node's memory with responses.
   */
  const startNext = (): void => {
    unsent = [...unsent, ...(last === undefined ? [] : [last])].filter(
      (response) => !response.writableFinished && !openStreams.has(response)
    )
    const blocking = unsent.at(-1 - (openStreams.size === 0 ? 0 : maxBehindStream))
    if (blocking === undefined) pipeline.startNext()
    else blocking.once("finish", pipeline.startNext)
  }

  for (const event of ["end", "error"]) socket.once(event, () => Deferred.doneUnsafe(clientClosed, Effect.void))
  socket.once("end", endStreams)
  socket.once("close", () => fibers.forEach((fiber) => fiber.interruptUnsafe()))

  return {
    ...client,
    endStreams,
    checkStall: () => {
      tick()
      if (stalledMs() >= limits.sendTimeoutMs) reset("stalled")
    },
    onRequest: (incoming, outgoing) => {
      previous = last
      last = outgoing
      pipeline.onRequest(incoming)
      start(
        app.handle({
          incoming,
          outgoing,
          client,
          isSurplus,
          clientClosed,
          serverClosing,
          ending,
          openStreams,
          startNext
        })
      )
    },
    onError: (error) => {
      if (hasFailed) return
      hasFailed = true
      // `broken` answers the request whose body had the error, if any, and `before` the last request that was complete.
      const [before, broken] = last?.req.complete === false ? [previous, last] : [last, undefined]
      const refuse = () => {
        if (socket.writable && broken?.headersSent !== true) socket.write(responseTo(app, error))
        socket.destroy()
      }
      if (before === undefined || before.writableFinished) return refuse()
      // Finish the earlier responses first, or the client would mistake the refusal for one of them.
      endStreams()
      before.once("finish", refuse)
    }
  }
}

/** Serves an app until the scope closes. */
export const listen = Effect.fnUntraced(function* (
  name: ListenError["server"],
  { host, port }: { readonly host: string; readonly port: number },
  app: App
) {
  // Closing this scope has a timeout, because withdrawing an announcement may hang on a failed disk.
  const requests = yield* boundedScope("100 millis")
  const run = Effect.runForkWith(yield* Effect.context<never>())
  const fork: Fork = (effect) => Fiber.runIn(run(effect), requests)
  const log = yield* ResetLog.make(name)
  const serverClosing = yield* Deferred.make<void>()

  const server = createServer({
    requestTimeout: limits.requestTimeoutMs,
    keepAliveTimeout: limits.idleTimeoutMs,
    connectionsCheckingInterval: 1000,
    // How much a connection buffers in each direction. Node's default is four times this size.
    highWaterMark: limits.smallBodyBytes,
    // Let the app refuse a request without `Host`, so that the response gives a reason.
    requireHostHeader: false
  })
  // Otherwise Node drops the responses of a client that closes its side after sending, as netcat does.
  Object.assign(server, { httpAllowHalfOpen: true })

  const connections = new Map<Duplex, Connection>()
  const admitted = new Set<Connection>()
  const surplus = new Set<Connection>()
  /** Resets a connection, and frees its slot at once instead of waiting for the socket's `close` event. */
  const evict = (connection: Connection | undefined, reason: ResetLog.Reason): void => {
    if (connection === undefined) return
    connection.reset(reason)
    forget(connection)
  }
  const forget = (connection: Connection): void => {
    admitted.delete(connection)
    surplus.delete(connection)
  }
  const onAccept = yield* OnAccept
  server.on("connection", (socket) => {
    if (admitted.size < maxPrioritizedConnections) onAccept()
    if (admitted.size >= limits.connections) evict(Stalls.findDisplaceable(admitted), "displaced")
    const isSurplus = admitted.size >= limits.connections
    const connection = makeConnection(socket, isSurplus, app, fork, log, serverClosing)
    connections.set(socket, connection)
    socket.once("close", () => {
      connections.delete(socket)
      forget(connection)
    })
    if (isSurplus) surplus.add(connection)
    else admitted.add(connection)
    const [oldest] = surplus
    if (surplus.size > spareConnections) evict(oldest, "surplus")
  })
  const checkStalls = Effect.sync(() => connections.forEach(({ checkStall }) => checkStall()))
  yield* Effect.forkScoped(Effect.forever(Effect.delay(checkStalls, Stalls.tickMs)))
  server.on("clientError", (error, socket) => connections.get(socket)?.onError(error))
  for (const event of ["request", "checkContinue", "checkExpectation"]) {
    server.on(event, (incoming: IncomingMessage, outgoing: ServerResponse) =>
      connections.get(incoming.socket)?.onRequest(incoming, outgoing)
    )
  }

  // Repeated, because Node closes only the connections that are idle now, and others become idle as they finish.
  const closeIdle = Effect.forever(
    Effect.delay(
      Effect.sync(() => server.closeIdleConnections()),
      "5 millis"
    )
  )
  const closeRest = Effect.suspend(() => {
    const count = [...connections.keys()].filter(({ destroyed }) => !destroyed).length
    server.closeAllConnections()
    return count === 0
      ? Effect.void
      : Effect.logInfo(
          `the ${name} port has closed ${count} unfinished connection${count === 1 ? "" : "s"}: the node is shutting down`
        )
  })
  const close = Effect.callback<void>((resume) => {
    Deferred.doneUnsafe(serverClosing, Effect.void)
    for (const { endStreams } of connections.values()) endStreams()
    server.close(() => resume(Effect.void))
  }).pipe(
    Effect.raceFirst(closeIdle),
    Effect.interruptible,
    Effect.timeoutOption(shutdownTimeout),
    Effect.andThen(closeRest)
  )

  yield* Effect.acquireRelease(
    Effect.callback<void, ListenError>((resume) => {
      server.on("error", ({ message }) => resume(Effect.fail(new ListenError({ server: name, port, message }))))
      server.listen(port, host, () => resume(Effect.void))
    }),
    () => close
  )
})
