/** The reply to `gossip_status`. */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Metric from "effect/Metric"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import { GossipStatusOk } from "../../../src/node/api/Status.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { TestNode } from "../../../src/harness/drivers/testing/TestNode.ts"
import { init, layerGossip, message } from "../runtime/Cluster.ts"

const decode = Schema.decodeUnknownSync(GossipStatusOk)

const status = Effect.gen(function* () {
  const sent = yield* (yield* TestNode).send(message({ type: "gossip_status", msg_id: 100 }))
  return decode(sent.find(({ body }) => body["in_reply_to"] === 100)?.body)
})

describe("gossip_status", () => {
  it.effect("gossip_status of a new node reports no values, and null for its meetings", () =>
    Effect.gen(function* () {
      yield* (yield* TestNode).lines(init(3))
      const { memory, ...rest } = yield* status
      assert.strictEqual(memory?.bytes, 0)
      assert.deepStrictEqual(rest, {
        type: "gossip_status_ok",
        node: "n1",
        nodes: ["n1", "n2", "n3"],
        counters: { broadcasts_received: 0, gossip_messages_sent: 0 },
        settings: Settings.defaults,
        values: 0,
        unconfirmed: 0,
        lag: 0,
        current: true,
        ready: true,
        initial_sync_done: true,
        spreading: "fanout",
        meeting: { wait: null, due: null, confirmed: null, hosted: null }
      })
    }).pipe(Effect.provide(layerGossip()), Effect.provideService(Metric.MetricRegistry, new Map()))
  )

  it.effect("gossip_status reports counters, metrics, the current settings, and how many values are unconfirmed", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      yield* test.lines(
        init(3),
        message({ type: "configure", fanout: 1 }),
        message({ type: "gossip", messages: ["a", "b"], meeting: -1000, wait: 5 }, "n2"),
        message({ type: "broadcast", message: "c" }),
        message({ type: "gossip", messages: ["a", "b", "c"] }, "n3"),
        "no JSON",
        message({ type: "unheard of", msg_id: 7 })
      )
      const { meeting, memory, ...rest } = yield* status
      assert.isAbove(memory?.bytes ?? 0, 0)
      assert.deepStrictEqual(rest, {
        type: "gossip_status_ok",
        node: "n1",
        nodes: ["n1", "n2", "n3"],
        counters: {
          broadcasts_received: 1,
          gossip_messages_sent: 1,
          gossip_duplicates_received: 3,
          node_lines_skipped: 1,
          node_errors_replied: 1
        },
        settings: { ...Settings.defaults, fanout: 1 },
        values: 3,
        unconfirmed: 1,
        lag: 0,
        current: true,
        ready: true,
        initial_sync_done: true,
        spreading: "fanout"
      })
      assert.deepStrictEqual(meeting, { wait: null, due: 150, confirmed: -1000, hosted: null })
    }).pipe(Effect.provide(layerGossip()), Effect.provideService(Metric.MetricRegistry, new Map()))
  )

  it.effect("after configure with a profile, gossip_status reports that profile's settings and the overrides", () =>
    Effect.gen(function* () {
      const test = yield* TestNode
      yield* test.lines(init(3), message({ type: "configure", rounds: 3 }))
      yield* test.lines(message({ type: "configure", profile: "fast", hosts: 2 }))
      assert.deepStrictEqual((yield* status).settings, { ...Settings.profiles.fast, hosts: 2 })
    }).pipe(Effect.provide(layerGossip()))
  )

  it.effect(
    "gossip_status reports how many guests came to the last meeting that the node hosted, and how many in time",
    () =>
      Effect.gen(function* () {
        const test = yield* TestNode
        const arrival = (value: string, from: string) =>
          message({ type: "gossip", messages: [value], meeting: 0 }, from)
        yield* test.lines(init(5))
        yield* TestClock.adjust(40)
        yield* test.lines(arrival("a", "n2"), arrival("b", "n3"))
        yield* TestClock.adjust(60)
        const expected = { wait: 42, due: null, confirmed: 0, hosted: { meeting: 0, in_time: 2, arrivals: 2 } }
        assert.deepStrictEqual((yield* status).meeting, expected)
        yield* test.lines(arrival("c", "n4"))
        yield* TestClock.adjust(7)
        const { lag, meeting, unconfirmed, values } = yield* status
        assert.deepStrictEqual([values, unconfirmed, lag], [3, 1, 7])
        assert.deepStrictEqual(meeting, { ...expected, due: 10_000, hosted: { meeting: 0, in_time: 2, arrivals: 3 } })
      }).pipe(Effect.provide(layerGossip({ settings: { meeting_ms: 10_000, attendance: 0.9 } })))
  )

  it.effect("every node of a test cluster has its own counters in gossip_status, which a crash resets", () =>
    Effect.gen(function* () {
      const { ask, nodes, restart } = yield* TestCluster
      const counters = Effect.forEach(nodes, (node) =>
        Effect.map(ask(node, { type: "gossip_status" }, GossipStatusOk), (ok) => ok.counters)
      )
      yield* ask("n1", { type: "nonsense" })
      const none = { broadcasts_received: 0, gossip_messages_sent: 0 }
      assert.deepStrictEqual(yield* counters, [none, { ...none, node_errors_replied: 1 }])
      yield* restart("n1")
      assert.deepStrictEqual(yield* counters, [none, none])
    }).pipe(Effect.provide(TestCluster.layer(Gossip.layer, { nodes: 2, seed: 1 })))
  )
})
