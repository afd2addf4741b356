/**
 * A slow link: a TCP relay that limits the rate in each direction.
 */
import { connect, createServer, type Socket } from "node:net"
import { pipeline, Transform } from "node:stream"
import * as Effect from "effect/Effect"
import { freePort } from "../../../nats/Servers.ts"
import { nowMs } from "../Clock.ts"
import { loopback } from "../Processes.ts"

/** How far the link may catch up after a timer that fired late. */
const burstMs = 10

/** Passes each chunk on when a link of this rate would have carried it. Meanwhile the sender gets backpressure. */
const throttle = (bitsPerSecond: number): Transform => {
  let freeAtMs = 0
  return new Transform({
    transform(chunk: Buffer, _, done) {
      freeAtMs = Math.max(freeAtMs, nowMs() - burstMs) + (8000 * chunk.length) / bitsPerSecond
      const waitMs = freeAtMs - nowMs()
      if (waitMs > 0) setTimeout(() => done(null, chunk), waitMs)
      else done(null, chunk)
    }
  })
}

/** Relays to the NATS server at `url`. Returns the URL to use instead, and how many connections there have been. */
export const relay = Effect.fnUntraced(function* (url: string, bitsPerSecond: number) {
  const port = yield* freePort
  const accepted: Array<Socket> = []
  const server = createServer({ noDelay: true }, (near) => {
    accepted.push(near)
    const far = connect({ host: loopback, port: Number(new URL(url).port), noDelay: true })
    const close = () => [near, far].forEach((socket) => socket.destroy())
    pipeline(near, throttle(bitsPerSecond), far, close)
    pipeline(far, throttle(bitsPerSecond), near, close)
  })
  yield* Effect.acquireRelease(
    Effect.callback<void>((resume) => void server.listen(port, loopback, () => resume(Effect.void))),
    () =>
      Effect.sync(() => {
        server.close()
        for (const socket of accepted) socket.destroy()
      })
  )
  return { url: `nats://${loopback}:${port}`, connections: () => accepted.length }
})
