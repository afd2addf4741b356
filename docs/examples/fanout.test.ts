/**
 * The node of fanout.ts, with test services swapped in. `TestCluster` provides an in-memory network and a seeded
 * `Random`, and `it.effect` a virtual clock, so every test takes the same course each time.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as HashSet from "effect/HashSet"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as TestClock from "effect/testing/TestClock"
import { Gossip } from "maelstrom-gossip/gossip/Gossip"
import * as Handler from "maelstrom-gossip/node/Handler"
import { ReadOk } from "maelstrom-gossip/protocol/Broadcast"
import * as Message from "maelstrom-gossip/protocol/Message"
import { key, Value } from "maelstrom-gossip/protocol/Value"
import { TestCluster } from "maelstrom-gossip/testing/TestCluster"
import { Fanout, parts } from "./fanout.ts"

it.effect("a value that is broadcast at one node can be read at another", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* ask("n0", { type: "broadcast", message: 42 })
    assert.deepInclude(yield* ask("n2", { type: "read" }), { messages: [42] })
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
)

/** Broadcasts a value at n0, and returns the gossip that follows, in the order in which it was sent. */
const broadcast = Effect.fn(function* (message: Value) {
  const { ask, sent } = yield* TestCluster
  yield* ask("n0", { type: "broadcast", message })
  return (yield* sent).filter(({ body }) => body["type"] === "gossip")
})

it.effect.each([1, 2, 3])("a node forwards once, to two peers other than itself and the source (seed %i)", (seed) =>
  Effect.gen(function* () {
    const gossip = yield* broadcast(42)
    for (const node of new Set(["n0", ...gossip.map(({ dest }) => dest)])) {
      const source = node === "n0" ? "c0" : gossip.find(({ dest }) => dest === node)?.src
      const peers = gossip.filter(({ src }) => src === node).map(({ dest }) => dest)
      assert.lengthOf(peers, 2)
      assert.lengthOf(new Set([node, source, ...peers]), 4)
    }
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 5, seed })))
)

it.effect("the seed decides which peers get a value", () =>
  Effect.gen(function* () {
    const run = (seed: number) => Effect.provide(broadcast(42), TestCluster.layer(parts, { nodes: 5, seed }))
    assert.deepStrictEqual(yield* run(1), yield* run(1))
    assert.notDeepEqual(yield* run(1), yield* run(2))
  })
)

it.effect("a repeated broadcast is counted, but neither stored nor forwarded again", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* Effect.forEach([20, { a: 1, b: 2 }, 10, { b: 2, a: 1 }], (value) => broadcast(value))
    assert.deepInclude(yield* ask("n0", { type: "read" }), { messages: [20, { a: 1, b: 2 }, 10] })
    const expected = { broadcasts_received: 4, gossip_messages_sent: 6, messages_per_op: 1.5, unique_messages: 3 }
    assert.deepInclude(yield* ask("n0", { type: "gossip_stats" }), expected)
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
)

/** One more message. The type of this layer requires `Fanout`, so a node without that service does not compile. */
const Has = Handler.layer({
  request: Message.body("has", { message: Value }),
  sends: [Message.body("has_ok", { found: Schema.Boolean })],
  handle: Effect.fn(function* ({ message }, { reply }) {
    const fanout = yield* Fanout
    const { seen } = yield* fanout.state
    return [reply({ type: "has_ok", found: HashSet.has(seen, key(message)) })]
  })
})
const extended = Layer.provide(Has, parts)

it.effect("a layer adds a message to the node", () =>
  Effect.gen(function* () {
    const { ask } = yield* TestCluster
    yield* ask("n0", { type: "broadcast", message: 42 })
    assert.deepInclude(yield* ask("n2", { type: "has", message: 42 }), { found: true })
    assert.deepInclude(yield* ask("n2", { type: "has", message: 7 }), { found: false })
  }).pipe(Effect.provide(TestCluster.layer(extended, { nodes: 3, seed: 1 })))
)

/** The nodes that still lack a value a second after its broadcast. */
const missedNodes = Effect.gen(function* () {
  const { ask, nodes } = yield* TestCluster
  yield* broadcast(42)
  yield* TestClock.adjust("1 second")
  return yield* Effect.filter(nodes, (node) =>
    Effect.map(ask(node, { type: "read" }, ReadOk), ({ messages }) => !messages.includes(42))
  )
})

// No message is lost here. A node is missed if nobody happens to draw it, as about 4 of 25 are.
it.effect("among 25 nodes, fanout alone misses some, and the project's node misses none", () =>
  Effect.gen(function* () {
    const options = { nodes: 25, seed: 1 }
    assert.isNotEmpty(yield* Effect.provide(missedNodes, TestCluster.layer(parts, options)))
    assert.isEmpty(yield* Effect.provide(missedNodes, TestCluster.layer(Gossip.layer, options)))
  })
)
