/** A transport whose node reads more slowly than its peers send, on a real NATS server. */
import { it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Latch from "effect/Latch"
import * as Layer from "effect/Layer"
import * as Metric from "effect/Metric"
import * as Stream from "effect/Stream"
import * as Metrics from "../../src/node/runtime/diagnostics/Metrics.ts"
import { Transport } from "../../src/node/runtime/transport/Transport.ts"
import * as NatsTransport from "../../src/service/nats/NatsTransport.ts"
import { assertMentions } from "../Mentions.ts"
import { layerLog } from "../node/runtime/Cluster.ts"
import { live } from "../process/Executable.ts"
import { client, cluster, pollSchedule, server } from "./Servers.ts"

it.live("a node whose inbox has dropped the messages of a peer says so as it leaves", () =>
  live(
    Effect.gen(function* () {
      const { url } = yield* server()
      const { connection } = yield* client(url)
      const message = JSON.stringify({ type: "gossip", messages: ["x".repeat(900_000)] })
      const sendAsPeer = Effect.sync(() => connection.publish(`gossip.${cluster}.a.b`, message))
      const overflow = Effect.gen(function* () {
        const { incoming } = yield* Transport
        const stalled = yield* Latch.make()
        yield* Effect.forkChild(Stream.runForEach(incoming, () => Effect.andThen(stalled.open, Effect.never)))
        yield* Effect.raceFirst(stalled.await, Effect.repeat(sendAsPeer, pollSchedule))
        yield* Effect.replicateEffect(Effect.andThen(sendAsPeer, connection.flush), 80)
        yield* Effect.repeat(Metric.value(Metrics.messagesDropped), {
          until: ({ count }) => count > 0,
          schedule: pollSchedule
        })
      })
      const log: Array<string> = []
      yield* overflow.pipe(
        Effect.provide(Layer.provide(NatsTransport.layer({ servers: url, cluster, node: "a" }), layerLog(log))),
        Effect.provideService(Metric.MetricRegistry, new Map())
      )
      assertMentions(log.join("\n"), "dropped", "64 MiB")
    })
  )
)
