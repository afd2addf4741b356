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

/** The headers of a response, with those that all have. Browsers must not keep a response, guess its type, or embed it in a page. */
export const headersOf = ({ content, headers }: Response, isCurrent: boolean): Record<string, string> => {
  const all: Record<string, string> = {
    "cache-control": "no-store",
    "x-content-type-options": "nosniff",
    "cross-origin-resource-policy": "same-origin",
    "gossip-current": String(isCurrent)
  }
  if (content !== undefined) all["content-type"] = content.type
  if (typeof content?.body === "string") all["content-length"] = String(Buffer.byteLength(content.body))
  return Object.assign(all, headers)
}

const hasUnreadBody = ({ complete, headers }: IncomingMessage): boolean =>
  !complete && ("transfer-encoding" in headers || Number(headers["content-length"]) > 0)

/** Whether the rest of an unread body is short and on its way, so that the connection can go on after it. */
const canSkipBody = ({ headers }: IncomingMessage): boolean =>
  headers.expect === undefined && Number(headers["content-length"]) <= 64 * 1024

/** The timeout also fires while the node has nothing to send, so only unsent bytes count. A reset frees the kernel's buffers too. */
const resetIfStalled = (outgoing: ServerResponse): void =>
  void outgoing.setTimeout(limits.sendTimeoutMs, () => {
    if (outgoing.socket !== null && outgoing.socket.writableLength > 0) outgoing.socket.resetAndDestroy()
  })

const sendStream = ({ ending, openStreams, outgoing }: Exchange, body: Stream.Stream<string>): Effect.Effect<void> => {
  openStreams.add(outgoing)
  outgoing.flushHeaders()
  resetIfStalled(outgoing)
  const drained = Effect.callback<void>((resume) => void outgoing.once("drain", () => resume(Effect.void)))
  return Stream.runForEach(body, (text) => (outgoing.write(text) ? Effect.void : drained)).pipe(
    Effect.raceFirst(Deferred.await(ending)),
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

/** A client such as urllib reads the response only after it has sent all, and a close before that would reset the connection. */
const sendAndLinger = ({ incoming, outgoing }: Exchange, body: string): Effect.Effect<void> => {
  outgoing.flushHeaders()
  outgoing.write(body)
  return Effect.callback<void>((resume) => void incoming.once("end", () => resume(Effect.void)).resume()).pipe(
    Effect.timeoutOption(lingerTimeout),
    Effect.andThen(Effect.sync(() => outgoing.end()))
  )
}

/** While more than this of a response has not left, the connection's next request waits. */
const maxQueuedBytes = 64 * 1024

/** Sends a response, and lets the connection's next request begin. The effect lasts as long as the body does. */
export const send = (exchange: Exchange, response: Response, isCurrent: boolean): Effect.Effect<void> => {
  const { incoming, outgoing } = exchange
  const headers = headersOf(response, isCurrent)
  const body = incoming.method === "HEAD" ? "" : (response.content?.body ?? "")
  const isUnread = hasUnreadBody(incoming)
  if ((isUnread && !canSkipBody(incoming)) || exchange.isSurplus) headers["connection"] = "close"
  outgoing.writeHead(response.status, headers)
  const startNext = headers["connection"] === "close" ? constVoid : exchange.startNext
  if (typeof body !== "string" || isUnread) {
    startNext()
    return typeof body === "string" ? sendAndLinger(exchange, body) : sendStream(exchange, body)
  }
  outgoing.end(body)
  if (outgoing.writableLength > 0) resetIfStalled(outgoing)
  // Otherwise a client that pipelines reads of a large value, and is slow to receive them, would fill the node's memory.
  if (outgoing.writableLength > maxQueuedBytes) outgoing.once("finish", startNext)
  else startNext()
  return Effect.void
}
