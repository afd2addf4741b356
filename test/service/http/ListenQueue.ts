/** Shows whether `serve` drains its listen queue before it runs its tasks. */
import { assert } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { bare, head, type serve } from "./Sidecar.ts"

/**
 * Makes an effect that pauses the node, runs `whilePaused`, and queues a write and then reads of its key, each on a new
 * connection. It returns the status of the last read: 404 if the node has postponed the write, and else 200.
 */
export const makeStatusOfLastRead = (
  { port, signal }: Effect.Success<ReturnType<typeof serve>>,
  whilePaused: Effect.Effect<unknown> = Effect.void
) => {
  const send = (request: string) => Effect.tap(bare(port), ({ write }) => write(request))
  let key = 0
  return Effect.gen(function* () {
    const path = `/v1/keys/${key++}`
    // While the node is paused, the kernel fills the listen queue.
    yield* signal("SIGSTOP")
    const [, writer, reader] = yield* Effect.all([
      whilePaused,
      send(`${head(`PUT ${path}`, "Content-Length: 1")}1`),
      Effect.repeat(send(head(`GET ${path}`)), { times: 20 })
    ]).pipe(Effect.ensuring(Effect.orDie(signal("SIGCONT"))))
    assert.include(yield* writer.read(/\r\n/), "HTTP/1.1 200")
    return (yield* reader.read(/\r\n/)).split(" ")[1]
  }).pipe(Effect.scoped, Effect.delay("100 millis"))
}
