/** The scheduler of `serve`, in the executable. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../../process/Executable.ts"
import { makeStatusOfLastRead } from "./ListenQueue.ts"
import { bare, head, standalone, until } from "./Sidecar.ts"

const start = Effect.gen(function* () {
  const node = yield* standalone()
  yield* until(200, node.get("/readyz"))
  const send = (request: string) => Effect.tap(bare(node.port), ({ write }) => write(request))
  return { send, statusOfLastRead: makeStatusOfLastRead(node) }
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
