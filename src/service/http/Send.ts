/**
 * Writes a response to its connection.
 */
import type { IncomingMessage, ServerResponse } from "node:http"
import * as Cause from "effect/Cause"
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Stream from "effect/Stream"
import type { Exchange } from "./Connections.ts"
import { limits } from "./Limits.ts"
import type { Response } from "./Responses.ts"
import type { Track } from "./SlowClients.ts"
import { piecesOf, type Text } from "./Texts.ts"

/**
 * The headers of a response, with those that all have. Browsers must not keep a response, guess its type, or embed it
 * in a page.
 */
export const headersOf = ({ content, headers }: Response, isCurrent: boolean): Record<string, string> => {
  const all: Record<string, string> = {
    "cache-control": "no-store",
    "x-content-type-options": "nosniff",
    "cross-origin-resource-policy": "same-origin",
    "gossip-current": String(isCurrent)
  }
  if (content !== undefined) all["content-type"] = content.type
  const body = content?.body
  if (typeof body === "string") all["content-length"] = String(Buffer.byteLength(body))
  else if (body !== undefined && "bytes" in body) all["content-length"] = String(body.bytes)
  return Object.assign(all, headers)
}

const hasUnreadBody = ({ complete, headers }: IncomingMessage): boolean =>
  !complete && ("transfer-encoding" in headers || Number(headers["content-length"]) > 0)

/** Whether an unread body is short and already being sent, so that it can be discarded and the connection reused. */
const canSkipBody = ({ headers }: IncomingMessage): boolean =>
  headers.expect === undefined && Number(headers["content-length"]) <= 64 * 1024

/** After writing this many pieces, a response yields to other connections and to the node. */
const piecesPerTurn = 8

/** Writes parts as fast as the client reads them. */
const writeParts = Effect.fnUntraced(function* (outgoing: ServerResponse, parts: Iterable<string>) {
  const drained = Effect.callback<void>((resume) => void outgoing.once("drain", () => resume(Effect.void)))
  let count = 0
  for (const piece of piecesOf(parts)) {
    // Write a Buffer, so that unsent data is held outside the JavaScript heap.
    if (piece !== "") {
      const hasRoom = outgoing.write(Buffer.from(piece))
      if (!hasRoom) yield* drained
    }
    count++
    if (count % piecesPerTurn === 0) yield* Effect.yieldNow
  }
})

const writeText = ({ client, outgoing }: Exchange, { parts, pin }: Text, track: Track): Effect.Effect<void> =>
  pin === undefined
    ? writeParts(outgoing, parts())
    : Effect.acquireUseRelease(
        Effect.sync(() => track({ ...pin, disconnect: () => client.reset("behind") })),
        () => writeParts(outgoing, parts()),
        Effect.sync
      )

const sendStream = (exchange: Exchange, body: Stream.Stream<Text>, track: Track): Effect.Effect<void> => {
  const { ending, openStreams, outgoing } = exchange
  outgoing.flushHeaders()
  let isWriting = false
  const write = (text: Text) => {
    isWriting = true
    return Effect.map(writeText(exchange, text, track), () => (isWriting = false))
  }
  // Heartbeats, so that a client can distinguish a quiet stream from a dead one, and proxies keep it open.
  const keepAlive = Effect.sync(() => {
    if (!isWriting && !outgoing.writableNeedDrain) outgoing.write(": keep-alive\n\n")
  })
  const keepAlives = Effect.forever(Effect.delay(keepAlive, limits.keepAliveIntervalMs))
  return Effect.raceAllFirst([Stream.runForEach(body, write), Deferred.await(ending), keepAlives]).pipe(
    Effect.onExit((exit) =>
      Effect.sync(() => {
        openStreams.delete(outgoing)
        if (exit._tag === "Failure" && Cause.hasDies(exit.cause)) outgoing.destroy()
        else outgoing.end()
      })
    )
  )
}

/** How long the rest of a refused body is discarded before its response ends. */
const lingerTimeout = "2 seconds"

/**
 * Discards the rest of a request's body. A client such as urllib reads the response only after it has sent the whole
 * body, and would get a connection reset if the server closed earlier.
 */
const linger = ({ incoming }: Exchange): Effect.Effect<unknown> =>
  Effect.callback<void>((resume) => {
    if (incoming.complete) resume(Effect.void)
    else incoming.once("end", () => resume(Effect.void)).resume()
  }).pipe(Effect.timeoutOption(lingerTimeout))

/** Sends a response, and lets the connection's next request begin. The effect lasts as long as the body does. */
export const send = (exchange: Exchange, response: Response, isCurrent: boolean, track: Track): Effect.Effect<void> => {
  const { incoming, openStreams, outgoing } = exchange
  const headers = headersOf(response, isCurrent)
  const body = incoming.method === "HEAD" ? "" : (response.content?.body ?? "")
  const isUnread = hasUnreadBody(incoming)
  if ((isUnread && !canSkipBody(incoming)) || exchange.isSurplus) headers["connection"] = "close"
  outgoing.writeHead(response.status, headers)
  const startNext = headers["connection"] === "close" ? constVoid : exchange.startNext
  if (typeof body === "string" && !isUnread) {
    outgoing.end(body)
    startNext()
    return Effect.void
  }
  if (typeof body !== "string" && !("bytes" in body)) {
    openStreams.add(outgoing)
    startNext()
    return sendStream(exchange, body, track)
  }
  if (isUnread) outgoing.flushHeaders()
  return writeText(exchange, typeof body === "string" ? { parts: () => [body], pin: undefined } : body, track).pipe(
    Effect.andThen(isUnread ? linger(exchange) : Effect.void),
    Effect.map(() => {
      outgoing.end()
      startNext()
    })
  )
}
