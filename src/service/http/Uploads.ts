/**
 * Receives the bodies of requests, in bounded memory.
 *
 * Bodies are read as they arrive, until together they reach `limits.uploadBytes`. After that, large bodies are paused
 * and queued. When its turn comes, a body reserves all the bytes that it still needs, because half-read bodies could
 * otherwise deadlock.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import * as FifoSemaphore from "./FifoSemaphore.ts"
import { limits } from "./Limits.ts"
import { TooLarge, Unavailable } from "./Problems.ts"

/**
 * Receives a body, whose bytes count towards the limit until `use` is done. If the client leaves before the end, its
 * request is interrupted.
 */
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

/**
 * An upload has stalled after a second without a byte. Ticks are counted, so that a pause of this process is not held
 * against the client.
 */
const stall = { tickMs: 250, ticks: 4 }

/**
 * Copies a chunk into a buffer, which grows by doubling. A list of chunks would take hundreds of bytes for each,
 * however short.
 */
const append = (buffer: Uint8Array, used: number, chunk: Uint8Array, maxBytes: number): Uint8Array => {
  if (used === 0) return chunk
  const needed = used + chunk.length
  const target = needed <= buffer.length ? buffer : Buffer.allocUnsafe(Math.min(maxBytes, 2 * needed))
  if (target !== buffer) target.set(buffer.subarray(0, used))
  target.set(chunk, used)
  return target
}

/** Makes the function that receives a body, for the requests of one server. */
export const make = (): Receive => {
  const turns = FifoSemaphore.make(limits.uploadBytes)
  let heldBytes = 0

  return (incoming, maxBytes, use) => {
    const length = Number(incoming.headers["content-length"] ?? maxBytes)
    let buffer: Uint8Array = new Uint8Array()
    let bytes = 0

    /** Reads to the end of the body, or until it must wait for its turn. Returns whether it is complete. */
    const read = (hasTurn: boolean): Effect.Effect<boolean, TooLarge> =>
      Effect.callback((resume) => {
        // Remove the listeners, which hold the body, because an idle connection keeps its last request in memory.
        const stop = (): void => void incoming.off("data", onData).off("end", onEnd)
        const finish = (result: Effect.Effect<boolean, TooLarge>): void => {
          stop()
          resume(result)
        }
        const onEnd = (): void => finish(Effect.succeed(true))
        const onData = (chunk: Uint8Array): void => {
          if (bytes + chunk.length > maxBytes) return finish(Effect.fail(tooLarge(maxBytes)))
          buffer = append(buffer, bytes, chunk, length)
          bytes += chunk.length
          heldBytes += chunk.length
          if (hasTurn || bytes <= limits.smallBodyBytes || heldBytes <= limits.uploadBytes) return
          incoming.pause()
          finish(Effect.succeed(false))
        }
        // If the stream was paused at its last chunk, `end` may have fired already.
        if (incoming.readableEnded) onEnd()
        else incoming.on("data", onData).on("end", onEnd).resume()
        return Effect.sync(stop)
      })

    const failOnStall = Effect.fnUntraced(function* () {
      for (let silentTicks = 0; silentTicks < stall.ticks || !turns.hasWaiters();) {
        const before = bytes
        yield* Effect.sleep(stall.tickMs)
        silentTicks = bytes === before ? silentTicks + 1 : 0
      }
      return yield* stalled
    })

    const useBody = () => use(buffer.subarray(0, bytes))
    return read(false).pipe(
      Effect.flatMap((isComplete) =>
        isComplete
          ? useBody()
          : turns.run(length - bytes, Effect.flatMap(Effect.raceFirst(read(true), failOnStall()), useBody))
      ),
      Effect.ensuring(Effect.sync(() => (heldBytes -= bytes)))
    )
  }
}
