/** The map among peers that follow the `topology` message. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"
import * as TestClock from "effect/testing/TestClock"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers, type Selection } from "../../../src/node/gossip/Peers.ts"
import { Topology } from "../../../src/node/protocol/Broadcast.ts"
import { body, type MessageSchema, union } from "../../../src/node/protocol/Message.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Handler from "../../../src/node/runtime/parts/Handler.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import type { Parts } from "../../node/runtime/Cluster.ts"

/** Has no peers until it gets a topology. */
const among = (neighbours: ReadonlyArray<string>): Selection => ({
  withTopology: (topology, { self }) => among(topology[self] ?? []),
  take: (count, except) => [neighbours.filter((node) => node !== except).slice(0, count), among(neighbours)]
})
const neighbours = Layer.succeed(Peers, among([]))

const OwnTopology = body("topology", { topology: Schema.Json })
const AsMap = Schema.Record(Schema.String, Schema.Json).pipe(
  Schema.decodeTo(
    Schema.ReadonlyMap(Schema.String, Schema.Json),
    SchemaTransformation.transform<ReadonlyMap<string, Schema.Json>, Record<string, Schema.Json>>({
      decode: (record) => new Map(Object.entries(record)),
      encode: Object.fromEntries
    })
  )
)
const OwnOk = body("own_ok", {})

const handler = (request: MessageSchema, override = false): Parts =>
  Handler.layer({
    request,
    sends: [OwnOk],
    override,
    handle: (_, { reply }) => Effect.succeed([reply({ type: "own_ok" })])
  })

const component: Parts = Component.layer({
  name: "own",
  requests: union(OwnTopology),
  sends: union(OwnOk),
  initial: 0,
  step: (state, { _tag }) => [
    state,
    _tag === "Received" ? [Output.of<typeof OwnOk.Type>().reply({ type: "own_ok" })] : []
  ]
})

/** Sends the topology of a line, and puts a key at one end. Returns the reply, and whether the other end has the key. */
const putInLine = (other: Parts, peers: Layer.Layer<Peers>) =>
  Effect.gen(function* () {
    const { ask, nodes } = yield* TestCluster
    const topology = { n0: ["n1"], n1: ["n0", "n2"], n2: ["n1"] }
    const [reply] = yield* Effect.forEach(nodes, (node) => ask(node, { type: "topology", topology }))
    yield* ask("n0", { type: "map_put", key: "k", value: 7 })
    yield* TestClock.adjust("10 seconds")
    return [reply?.["type"], (yield* ask("n2", { type: "map_get", key: "k" }))["entry"] !== null]
  }).pipe(
    Effect.provide(
      TestCluster.layer(Layer.provide(Layer.merge(other, ReplicatedMap.layer), peers), { nodes: 3, seed: 1 })
    )
  )

it.effect.each<[string, Parts, string]>([
  ["alone", Layer.empty, "topology_ok"],
  ["beside the set", Gossip.layer, "topology_ok"],
  ["beside a handler of topology", handler(Topology), "own_ok"],
  ["beside a handler with a schema of its own", handler(OwnTopology), "own_ok"],
  ["beside a handler that ignores the field topology", handler(body("topology", {})), "own_ok"],
  ["beside a handler that decodes the topology to a Map", handler(body("topology", { topology: AsMap })), "own_ok"],
  ["beside a component with a schema of its own", component, "own_ok"]
])("the map follows the topology %s", ([, other, reply]) =>
  Effect.map(putInLine(other, neighbours), (result) => assert.deepStrictEqual(result, [reply, true]))
)

it.effect("the map keeps its peers beside a handler that replaces the set's", () =>
  Effect.gen(function* () {
    const other = Layer.merge(Gossip.layer, handler(Topology, true))
    assert.deepStrictEqual(yield* putInLine(other, Peers.layerTopology), ["own_ok", true])
    assert.deepStrictEqual(yield* putInLine(other, neighbours), ["own_ok", false])
  })
)
