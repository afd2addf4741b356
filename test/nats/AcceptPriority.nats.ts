/** The scheduler of `serve` at a node that receives messages over NATS. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import { live } from "../process/Executable.ts"
import { makeStatusOfLastRead } from "../service/http/ListenQueue.ts"
import { serve, until } from "../service/http/Sidecar.ts"
import { client, cluster, server } from "./Servers.ts"

it.live("serve postpones no write while its NATS inbox has a backlog, but does while only a few messages wait", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const node = yield* serve(["--nats", url, "--cluster", cluster, "--node", "a"])
      yield* until(200, node.get("/readyz"))
      const { answered, connection } = yield* client(url)
      let messageCount = 5000
      const publish = Effect.suspend(() => {
        for (let count = 0; count < messageCount; count++) {
          connection.publish(`gossip.${cluster}.a.test`, '{"type":"broadcast","message":1}')
        }
        // The pause lets the NATS server pass the messages on to the node's socket.
        return Effect.andThen(connection.flush, Effect.sleep("200 millis"))
      })
      const statusOfLastRead = Effect.tap(makeStatusOfLastRead(node, publish), answered("a"))
      for (let round = 0; round < 5; round++) assert.strictEqual(yield* statusOfLastRead, "200")

      messageCount = 300
      // On a busy machine, a hold can run out of time before the queue is empty.
      const status = yield* Effect.repeat(statusOfLastRead, { until: (found) => found === "404", times: 50 })
      assert.strictEqual(status, "404")
    })
  )
)
