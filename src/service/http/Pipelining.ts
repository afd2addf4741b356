/**
 * Hands Node's parser one request at a time, so that each sees the effects of those before it (RFC 9112, section
 * 9.3.2).
 *
 * Left to itself, the parser makes objects for all the data of one socket read, which may be two thousand requests, and
 * it drops whatever follows a request with `Upgrade`. Here, what cannot be handled yet stays in the socket as bytes.
 */
import type { IncomingMessage } from "node:http"
import type { Socket } from "node:net"
import { limits } from "./Limits.ts"

/** Controls which requests of a connection are parsed. */
export interface Pipeline {
  /** Call it when the head of a request has been parsed. */
  readonly onRequest: (incoming: IncomingMessage) => void
  /** Lets the next request be parsed. */
  readonly startNext: () => void
}

const lineFeed = 0x0a

/**
 * Takes over the input of a socket that Node's server has just accepted. `later` runs a function after other
 * connections have had their turn.
 */
export const make = (socket: Socket, later: (run: () => void) => void): Pipeline => {
  const parsers = socket.listeners("data")
  let request: IncomingMessage | undefined
  let isBusy = false
  /** Whether this module has paused the socket. Node pauses it too, and this module must not undo Node's pause. */
  let hasPaused = false
  /** What is left of a body with a `Content-Length`. */
  let bodyBytes = 0
  let lineBytes = 0

  /**
   * Where the next slice for the parser ends. A slice must not reach past the end of a request, so it stops at the end
   * of a `Content-Length` body, or at an empty line, which ends headers and chunked bodies.
   */
  const endOfSlice = (chunk: Buffer, from: number): number => {
    const limit = Math.min(chunk.length, from + limits.smallBodyBytes)
    if (bodyBytes > 0) {
      const end = Math.min(limit, from + bodyBytes)
      bodyBytes -= end - from
      return end
    }
    for (let at = from; ;) {
      const end = chunk.indexOf(lineFeed, at) + 1
      if (end === 0 || end > limit) {
        lineBytes += limit - at
        return limit
      }
      const isEmpty = lineBytes + end - at <= "\r\n".length
      lineBytes = 0
      if (isEmpty) return end
      at = end
    }
  }

  const resume = (): void => {
    if (!hasPaused) return
    hasPaused = false
    socket.resume()
  }

  const onData = (chunk: Buffer<ArrayBuffer>): void => {
    hasPaused = false
    for (let from = 0; from < chunk.length && !socket.destroyed;) {
      const isInBody = request?.complete === false
      const mustWait = !isInBody && (isBusy || (from > 0 && request !== undefined))
      if (mustWait || socket.isPaused()) {
        hasPaused = !socket.isPaused()
        socket.pause().unshift(chunk.subarray(from))
        if (hasPaused && !isBusy) later(resume)
        return
      }
      const to = endOfSlice(chunk, from)
      for (const parse of parsers) parse(chunk.subarray(from, to))
      from = to
    }
  }

  socket.removeAllListeners("data").on("data", onData)

  return {
    onRequest: (incoming) => {
      request = incoming
      isBusy = true
      bodyBytes = Number(incoming.headers["content-length"] ?? 0)
    },
    startNext: () => {
      isBusy = false
      if (hasPaused) later(resume)
    }
  }
}
