/** When a connection gives up on a silent server. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import * as Keepalive from "../../../src/service/nats/Keepalive.ts"

it.effect.each([true, false])(
  "5 s without incoming bytes during a large upload end a NATS session only if heartbeats are expected: %s",
  (areExpected) =>
    Effect.gen(function* () {
      const keepalive = Keepalive.make({
        bytesReceived: () => 0,
        bytesSent: () => 900_000,
        ping: () => new Promise(() => undefined)
      })
      keepalive.expectHeartbeats(areExpected)
      keepalive.onSend()
      const dead = yield* Effect.forkChild(keepalive.untilDead)
      yield* TestClock.adjust("5 seconds")
      assert.strictEqual(dead.pollUnsafe() !== undefined, areExpected)
    })
)
