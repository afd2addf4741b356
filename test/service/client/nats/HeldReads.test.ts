/** A command's reads at a node that holds them until it knows that its cluster is new. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as TestClock from "effect/testing/TestClock"
import * as Availability from "../../../../src/node/runtime/cluster/Availability.ts"
import * as Readiness from "../../../../src/node/runtime/cluster/Readiness.ts"
import * as NatsClient from "../../../../src/service/client/nats/NatsClient.ts"
import type { Connection } from "../../../../src/service/nats/Connection.ts"
import { NatsError } from "../../../../src/service/nats/NatsError.ts"
import * as Requests from "../../../../src/service/nats/Requests.ts"

const replies: Record<string, object> = {
  gossip_status: { node: "a", nodes: ["a"], current: true, ready: true },
  map_get: { entry: null, conflicts: [], versions: [], current: true },
  map_list: { entries: [], cursor: "0", current: true },
  read: { messages: [], next: 0 }
}

const clientOf = (holdMs: number) => {
  const request: Connection["request"] = (_, payload, duration) => {
    const { after, type } = JSON.parse(payload)
    return Effect.succeed(Buffer.from(JSON.stringify({ type: `${type}_ok`, ...replies[type] }))).pipe(
      Effect.delay(type === "gossip_status" || after > 0 ? 0 : holdMs),
      Effect.timeoutOrElse({ duration, orElse: () => Effect.fail(new NatsError({ message: "timeout" })) })
    )
  }
  return NatsClient.make(Requests.make({ maxBytes: () => 1000, request } as Connection, "shop", "cli"), "a", 1000)
}

it.effect.each([
  { holdMs: Availability.dueMs({ assessed: Readiness.catchingUp("new"), graceSinceMs: 0 }), exit: "Success" },
  { holdMs: Infinity, exit: "Failure" }
])("get, list and read end in $exit if the node delays its replies by $holdMs ms", ({ exit, holdMs }) =>
  Effect.gen(function* () {
    const { get, list, values } = clientOf(holdMs)
    for (const read of [Effect.asVoid(get("k")), Stream.runDrain(list("")), Stream.runDrain(values)]) {
      const fiber = yield* Effect.forkChild(read)
      yield* TestClock.adjust("10 seconds")
      assert.strictEqual(fiber.pollUnsafe()?._tag, exit)
    }
  })
)
