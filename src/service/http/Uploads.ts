/**
 * Receives the bodies of requests. Only so many large ones are received at a time, and the others wait in their sockets.
 *
 * They get their slots in the order of their arrival. But while some wait, one that has stalled loses its slot, and to the latest. So clients
 * that hang delay a new request by a second or two, however many they are.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import { limits } from "./Limits.ts"
import { TooLarge, Unavailable } from "./Problems.ts"

/** Receives a body, which keeps its slot until `use` is done. If the client leaves before the end, its request is interrupted. */
export type Receive = <A, E, R>(
  incoming: IncomingMessage,
  maxBytes: number,
  use: (bytes: Uint8Array) => Effect.Effect<A, E, R>
) => Effect.Effect<A, E | TooLarge | Unavailable, R>

/** The error for a body over the limit. */
export const tooLarge = (maxBytes: number): TooLarge =>
  new TooLarge({ detail: `body: may have at most ${maxBytes} bytes` })

const stalled = new Unavailable({
  detail: "body: has stalled while other uploads waited; nothing was written, so send it again"
})

/** An upload has stalled if less than a small body arrives in this time. */
const checkInterval = "1 second"

interface Upload {
  readonly incoming: IncomingMessage
  bytes: number
  /** Its `bytes` at the last check. */
  checkedBytes: number
  /** Undefined once it is complete. */
  abort: (() => void) | undefined
}

/** Copies a chunk into a buffer, which grows by doubling. A list of chunks would take hundreds of bytes for each, however short. */
const append = (buffer: Uint8Array, used: number, chunk: Uint8Array, maxBytes: number): Uint8Array => {
  if (used === 0) return chunk
  const needed = used + chunk.length
  const target = needed <= buffer.length ? buffer : Buffer.allocUnsafe(Math.min(maxBytes, 2 * needed))
  if (target !== buffer) target.set(buffer.subarray(0, used))
  target.set(chunk, used)
  return target
}

/** Makes the function that receives a body, for the requests of one server. */
export const make = Effect.gen(function* () {
  const active = new Set<Upload>()
  /** The latest last. */
  const waiting: Array<Upload> = []
  const someWait = Latch.makeUnsafe()

  const askForSlot = (upload: Upload): void => {
    if (active.size < limits.uploads) return void active.add(upload)
    upload.incoming.pause()
    waiting.push(upload)
    someWait.openUnsafe()
  }

  const release = (upload: Upload, hasStalled = false): void => {
    if (upload.bytes <= limits.smallBodyBytes) return
    if (waiting.includes(upload)) waiting.splice(waiting.indexOf(upload), 1)
    const next = !active.delete(upload) ? undefined : hasStalled ? waiting.pop() : waiting.shift()
    if (next === undefined) return
    active.add(next)
    next.incoming.resume()
  }

  const check = (): void => {
    if (waiting.length === 0) return void someWait.closeUnsafe()
    const slow = [...active].filter(
      ({ abort, bytes, checkedBytes }) => abort !== undefined && bytes - checkedBytes < limits.smallBodyBytes
    )
    for (const upload of active) upload.checkedBytes = upload.bytes
    for (const upload of slow.slice(0, waiting.length)) {
      release(upload, true)
      upload.abort?.()
    }
  }
  yield* Effect.forkScoped(
    Effect.forever(Effect.andThen(someWait.await, Effect.delay(Effect.sync(check), checkInterval)))
  )

  const receive = (upload: Upload, maxBytes: number): Effect.Effect<Uint8Array, TooLarge | Unavailable> =>
    Effect.callback((resume) => {
      const { incoming } = upload
      let buffer: Uint8Array = new Uint8Array()
      // An idle connection keeps its last request alive, and with it these listeners.
      const finish = (result: Effect.Effect<Uint8Array, TooLarge | Unavailable>): void => {
        incoming.off("data", onData).off("end", onEnd)
        upload.abort = undefined
        resume(result)
      }
      const onEnd = () => finish(Effect.succeed(buffer.subarray(0, upload.bytes)))
      const onData = (chunk: Uint8Array): void => {
        const before = upload.bytes
        if (before + chunk.length > maxBytes) return finish(Effect.fail(tooLarge(maxBytes)))
        buffer = append(buffer, before, chunk, Number(incoming.headers["content-length"] ?? maxBytes))
        upload.bytes += chunk.length
        if (before <= limits.smallBodyBytes && upload.bytes > limits.smallBodyBytes) askForSlot(upload)
      }
      upload.abort = () => finish(Effect.fail(stalled))
      incoming.on("data", onData).on("end", onEnd)
    })

  return ((incoming, maxBytes, use) => {
    const upload: Upload = { incoming, bytes: 0, checkedBytes: -Infinity, abort: undefined }
    return Effect.ensuring(
      Effect.flatMap(receive(upload, maxBytes), use),
      Effect.sync(() => release(upload))
    )
  }) satisfies Receive
})
