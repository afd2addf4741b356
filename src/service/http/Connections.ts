/**
 * The server's connections: how many there may be, how long each may take, and how they end.
 */
import { createServer, type RequestListener, type ServerResponse, STATUS_CODES } from "node:http"
import type { Duplex } from "node:stream"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as ProblemDetails from "effect/http/ProblemDetails"
import { ListenError } from "../ListenError.ts"
import { limits } from "./Limits.ts"

/** A server that does not listen yet. */
export interface Listener {
  /** Whether a connection came beyond the limit. */
  readonly isSurplus: (socket: Duplex) => boolean
  /** Listens until the scope closes. */
  readonly listen: (
    address: { readonly host: string; readonly port: number },
    handle: RequestListener
  ) => Effect.Effect<void, ListenError, Scope.Scope>
}

/** The number of connections beyond the limit that still get an error response. Further ones are just closed. */
const spareConnections = 64

/** How long responses may take to leave when the server shuts down. */
const shutdownTimeout = "200 millis"

/** By the code of Node's error. curl, for one, sends a query as it was typed. */
const parseErrors: Readonly<Record<string, readonly [status: number, detail: string]>> = {
  HPE_INVALID_URL: [400, "the URL has a character that must be percent-encoded; curl has --data-urlencode with -G"],
  HPE_HEADER_OVERFLOW: [431, "the URL and the headers are too long"],
  ERR_HTTP_REQUEST_TIMEOUT: [408, `a request must be sent within ${limits.requestTimeoutMs / 1000} s`]
}

/** The response to what Node cannot parse. Its own would have no body. */
const responseTo = ({ code = "", message }: NodeJS.ErrnoException): string => {
  const [status, detail] = parseErrors[code] ?? [400, `this is not HTTP/1.1 (${message})`]
  const title = STATUS_CODES[status]
  const body = JSON.stringify({ detail, type: ProblemDetails.blankType, status, title })
  const headers = `content-type: ${ProblemDetails.contentType}\r\ncontent-length: ${Buffer.byteLength(body)}`
  return `HTTP/1.1 ${status} ${title}\r\n${headers}\r\nconnection: close\r\n\r\n${body}`
}

/** Makes a server with the limits. */
export const make = (): Listener => {
  const server = createServer({
    requestTimeout: limits.requestTimeoutMs,
    keepAliveTimeout: limits.idleTimeoutMs,
    connectionsCheckingInterval: 1000
  })
  const admitted = new Set<Duplex>()
  const openResponses = new WeakMap<Duplex, Set<ServerResponse>>()

  server.maxConnections = limits.connections + spareConnections
  server.on("connection", (socket) => {
    const responses = new Set<ServerResponse>()
    openResponses.set(socket, responses)
    if (admitted.size < limits.connections) admitted.add(socket)
    socket.once("close", () => {
      admitted.delete(socket)
      // Node does not emit `close` on responses that are pipelined behind another, so an announcement among them would
      // stay for ever.
      for (const response of responses) if (response.socket === null) response.emit("close")
    })
  })
  server.on("clientError", (error, socket) => {
    const isResponding = [...(openResponses.get(socket) ?? [])].some(({ headersSent }) => headersSent)
    if (socket.writable && !isResponding) socket.write(responseTo(error))
    socket.destroy()
  })

  const onRequest: RequestListener = ({ socket }, response) => {
    const responses = openResponses.get(socket)?.add(response)
    response.once("close", () => responses?.delete(response))
    // The timeout also fires while the node is the slow one. A reset frees the kernel's buffers too.
    response.setTimeout(limits.sendTimeoutMs, () => {
      if (socket.writableLength > 0) socket.resetAndDestroy()
    })
  }

  // A connection becomes idle when its response has left, and Node closes only those that are idle already.
  const closeIdle = Effect.forever(
    Effect.delay(
      Effect.sync(() => server.closeIdleConnections()),
      "5 millis"
    )
  )
  const close = Effect.callback<void>((resume) => void server.close(() => resume(Effect.void))).pipe(
    Effect.raceFirst(closeIdle),
    Effect.interruptible,
    Effect.timeoutOption(shutdownTimeout),
    Effect.andThen(Effect.sync(() => server.closeAllConnections()))
  )

  return {
    isSurplus: (socket) => !admitted.has(socket),
    listen: ({ host, port }, handle) =>
      Effect.acquireRelease(
        Effect.callback<void, ListenError>((resume) => {
          for (const event of ["request", "checkContinue"]) server.on(event, onRequest).on(event, handle)
          server.on("error", ({ message }) => resume(Effect.fail(new ListenError({ server: "http", port, message }))))
          server.listen(port, host, () => resume(Effect.void))
        }),
        () => close
      )
  }
}
