/** Uploads from in-memory streams, in virtual time. */
import type { IncomingMessage } from "node:http"
import { PassThrough } from "node:stream"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { limits } from "../../../src/service/http/Limits.ts"
import * as Uploads from "../../../src/service/http/Uploads.ts"

export const nextTurn = Effect.callback<void>((resume) => void setImmediate(() => resume(Effect.void)))

export const pass = (ms: number) => Effect.all([nextTurn, TestClock.adjust(ms), nextTurn])

/** Begins an upload. Without a length, it is chunked. */
export const begin = Effect.fnUntraced(function* <A>(
  receive: Uploads.Receive,
  length: number | undefined,
  use: (body: Uint8Array) => Effect.Effect<A>
) {
  const incoming = Object.assign(new PassThrough(), { headers: { "content-length": length?.toString() } })
  const received = receive(incoming as unknown as IncomingMessage, limits.bodyBytes, use)
  return { incoming, fiber: yield* Effect.forkChild(received, { startImmediately: true }) }
})

export const lengthOf = ({ length }: Uint8Array) => Effect.succeed(length)

/** How many of the largest bodies fit into the limit. */
export const fitting = limits.uploadBytes / limits.bodyBytes
