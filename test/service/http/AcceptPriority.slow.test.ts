/** The scheduler of `serve`, in the executable. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../../process/Executable.ts"
import { bare, head, standalone, until } from "./Sidecar.ts"

/** Starts a node. `statusOfLastRead` queues a write and then reads of its key, each on a new connection. */
const start = Effect.gen(function* () {
  const { get, port, signal } = yield* standalone()
  yield* until(200, get("/readyz"))
  const send = (request: string) => Effect.tap(bare(port), ({ write }) => write(request))
  let key = 0
  const statusOfLastRead = Effect.gen(function* () {
    const path = `/v1/keys/${key++}`
    // While the node is paused, the kernel fills the listen queue.
    yield* signal("SIGSTOP")
    const [writer, reader] = yield* Effect.all([
      send(`${head(`PUT ${path}`, "Content-Length: 1")}1`),
      Effect.repeat(send(head(`GET ${path}`)), { times: 20 })
    ]).pipe(Effect.ensuring(Effect.orDie(signal("SIGCONT"))))
    assert.include(yield* writer.read(/\r\n/), "HTTP/1.1 200")
    return (yield* reader.read(/\r\n/)).split(" ")[1]
  }).pipe(Effect.scoped, Effect.delay("100 millis"))
  return { send, statusOfLastRead }
})

it.live("serve answers the reads in its listen queue before it applies a write that arrived with them", () =>
  live(
    Effect.gen(function* () {
      const { statusOfLastRead } = yield* start
      // On a busy machine, a hold can run out of time before the queue is empty.
      const status = yield* Effect.repeat(statusOfLastRead, { until: (found) => found === "404", times: 50 })
      assert.strictEqual(status, "404")
    })
  )
)

it.live("near its limit of connections, serve finishes a write before it has accepted a whole burst", () =>
  live(
    Effect.gen(function* () {
      const { send, statusOfLastRead } = yield* start
      yield* Effect.replicateEffect(
        Effect.flatMap(send(head("GET /healthz")), ({ read }) => read(/\r\n/)),
        800
      )
      for (let round = 0; round < 5; round++) assert.strictEqual(yield* statusOfLastRead, "200")
    })
  )
)
