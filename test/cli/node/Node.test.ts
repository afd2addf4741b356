/**
 * What a node writes into its log.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import * as Logger from "effect/Logger"
import * as Metric from "effect/Metric"
import * as References from "effect/References"
import * as Sink from "effect/Sink"
import * as Stdio from "effect/Stdio"
import * as Stream from "effect/Stream"
import { TestClock } from "effect/testing"
import * as Node from "../../../src/cli/node/Node.ts"
import { print } from "../../../src/node/protocol/JsonText.ts"
import type { Envelope } from "../../../src/node/protocol/Wire.ts"
import { init, message } from "../../node/runtime/Cluster.ts"

/**
 * The log of a node, at this level and above. The node has a third peer to forward to. It runs until it has handled
 * these messages. If there are none, its input stays open, and it runs for 11 s.
 */
const logAt = (level: "Info" | "Debug", ...messages: ReadonlyArray<Envelope>) =>
  Effect.gen(function* () {
    const log: Array<string> = []
    const logger = Logger.map(Logger.formatLogFmt, (line) =>
      log.push(line.replace(/^timestamp=\S+ (.*) fiber=\S+/, "$1"))
    )
    const input = Stream.encodeText(Stream.fromIterable(messages.map((one) => `${print(one)}\n`)))
    const stdio = Stdio.layerTest({ stdin: messages.length > 0 ? input : Stream.never, stdout: () => Sink.drain })
    const node = yield* Node.serve({ profile: "default", settings: { fanout: 3 }, peers: "all" }).pipe(
      Effect.provide([stdio, Logger.layer([logger])]),
      Effect.provideService(References.MinimumLogLevel, level),
      Effect.forkScoped
    )
    // `TestClock.adjust` gives other fibers only a few turns, so it does not wait for the node's end.
    yield* messages.length > 0 ? Fiber.join(node) : TestClock.adjust("11 seconds")
    return log
  })

const settings =
  "level=INFO message=settings profile=default fanout=3 meeting_ms=150 hosts=1 attendance=1 rounds=10 " +
  "repair_interval_ms=1000 message_values=10000 message_bytes=1000000 peers=all"

describe("the log of a node", () => {
  it.effect("the log of a node begins with the effective settings", () =>
    Effect.gen(function* () {
      assert.deepStrictEqual(yield* logAt("Info"), [settings])
    })
  )

  it.effect("the log of a node has the counters every 5 s at level debug", () =>
    Effect.gen(function* () {
      const [first, ...counters] = yield* logAt("Debug")
      assert.strictEqual(first, settings)
      assert.lengthOf(counters, 2)
      for (const line of counters) assert.match(line, /^level=DEBUG message=counters/)
    })
  )

  it.effect("the log of a node ends with the counters of gossip_status", () =>
    Effect.gen(function* () {
      const log = yield* logAt("Info", init(2), message({ type: "broadcast", message: 7 }))
      assert.match(log.at(-1) ?? "", /message=counters broadcasts_received=1 gossip_messages_sent=1 node_bytes_in=/)
    }).pipe(Effect.provideService(Metric.MetricRegistry, new Map()))
  )
})
