/** Gossip is a whole protocol without replication: its own hooks are enough to bring every value to every node. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as Gossip from "../../../src/node/gossip/Component.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import * as Settings from "../../../src/node/gossip/Settings.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"

const alone = Layer.unwrap(
  Effect.map(Effect.service(Peers), (peers) => Component.layer(Gossip.make(Settings.defaults, peers)))
).pipe(Layer.provide(Peers.layer))

const cluster = TestCluster.layer(alone, { nodes: 5, seed: 1, latency: 20 })

const countsOf = Effect.gen(function* () {
  const { ask, nodes } = yield* TestCluster
  return yield* Effect.forEach(nodes, (node) =>
    Effect.map(ask(node, { type: "gossip_stats" }), (stats) => stats["unique_messages"])
  )
})

it.effect("gossip alone spreads values within each side of a partition, and to all nodes once it has healed", () =>
  Effect.gen(function* () {
    const { ask, heal, nodes, partition } = yield* TestCluster
    yield* partition([
      ["n0", "n1"],
      ["n2", "n3", "n4"]
    ])
    yield* ask("n0", { type: "broadcast", message: "left" })
    yield* ask("n4", { type: "broadcast", message: "right" })
    yield* TestClock.adjust("1 minute")
    assert.deepStrictEqual(yield* countsOf, [1, 1, 1, 1, 1])

    yield* heal
    yield* TestClock.adjust("1 minute")
    for (const node of nodes) {
      assert.sameMembers((yield* ask(node, { type: "read" }))["messages"] as Array<string>, ["left", "right"])
    }
  }).pipe(Effect.provide(cluster))
)

it.effect("gossip alone repairs a difference that is too large for an IBLT by a pull, even if pages are lost", () =>
  Effect.gen(function* () {
    const { drop, nodes, request, sent } = yield* TestCluster
    for (const node of nodes)
      yield* drop(({ body, dest }) => dest === node && body["type"] === "gossip_page", { times: 1 })
    const messages = Array.from({ length: 12_000 }, (_, index) => index)
    // A list that only n0 gets: n0 assumes that all nodes have its values, so only repair can spread them.
    yield* request("n0", { type: "gossip", messages, meeting: 0, wait: 0 })
    yield* TestClock.adjust("1 minute")

    assert.deepStrictEqual(yield* countsOf, [12_000, 12_000, 12_000, 12_000, 12_000])
    assert.isTrue((yield* sent).some(({ body }) => body["type"] === "gossip_page"))
  }).pipe(Effect.provide(cluster))
)
