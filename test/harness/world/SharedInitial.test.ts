/** It is a defect if nodes mutate an `initial` state that they share, or that a restart reuses. */
import { assert, it } from "@effect/vitest"
import * as Chunk from "effect/Chunk"
import * as Effect from "effect/Effect"
import * as Graph from "effect/Graph"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as MutableHashSet from "effect/MutableHashSet"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import * as Search from "../../../src/harness/search/Search.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import { union } from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertEachMentions, assertMentions } from "../../Mentions.ts"
import { defectOf, type Parts } from "../../node/runtime/Cluster.ts"

/** A gossip node with a component that applies `change` to its state at each `topology`. */
const changing = <A>(initial: A, change: (state: A) => unknown): Parts =>
  Component.layer({
    name: "mute",
    requests: union(Broadcast.Topology),
    shares: ["topology"],
    sends: union(Broadcast.TopologyOk),
    initial,
    step: (state) => {
      change(state)
      return [state, []]
    }
  }).pipe(Layer.merge(Gossip.layer))

const topology = { type: "topology", topology: {} }
const fixed = { rate: 5, time_limit: 200 }

const inCluster = (parts: Parts, nodes: number, restarts = false) =>
  TestCluster.use(({ ask, restart }) =>
    Effect.andThen(ask("n0", topology), restarts ? restart("n0") : Effect.void)
  ).pipe(Effect.provide(TestCluster.layer(parts, { nodes, seed: 1 })), defectOf)

const inSimulation = (parts: Parts, node_count: number) =>
  Effect.map(Simulation.simulate({ scenario: { ...Scenario.defaults, ...fixed, node_count }, parts }), ({ verdict }) =>
    verdict.valid === true ? undefined : verdict.defects[0]?.text
  )

const mutatesSet = () => changing(new Set(), (seen) => seen.add(1))

class Store {
  count = 0
  readonly seen = new Set<number>()
  #doubled: number | undefined
  label: string | undefined
  words: Array<string> | null = null

  fillCaches() {
    this.#doubled ??= 2 * this.count
    this.words ??= []
    return (this.label ??= String(this.#doubled))
  }
}

const graphOf = <A>(data: A) =>
  Graph.directed<A, number>(
    (draft) => void Graph.addEdge(draft, Graph.addNode(draft, data), Graph.addNode(draft, data), 1)
  )

it.effect.each<[string, () => Parts]>([
  ["a Set", mutatesSet],
  ["a field that was null", () => changing<{ last: number | null }>({ last: null }, (state) => (state.last = 1))],
  ["a mutable Graph", () => changing(Graph.beginMutation(graphOf(1)), (graph) => Graph.addNode(graph, 2))],
  ["a Set in a Graph", (seen = new Set()) => changing(graphOf(seen), () => seen.add(1))],
  ["a Map", () => changing(new Map([["a", 0]]), (map) => map.set("a", 1))],
  ["a field", () => changing({ count: 0 }, (state) => state.count++)],
  ["a nested array", () => changing({ logs: new Map([["a", [0]]]) }, ({ logs }) => logs.get("a")?.push(1))],
  ["a field of a class instance", () => changing(new Store(), (store) => store.count++)],
  ["a Set in a class instance", () => changing({ store: new Store() }, ({ store }) => store.seen.add(1))],
  ["a MutableHashSet", () => changing(MutableHashSet.empty<number>(), MutableHashSet.add(1))],
  [
    "a Set that the states of all nodes have",
    (seen = new Set()) => Layer.suspend(() => changing({ seen }, () => seen.add(1)))
  ]
])("a cluster and a simulation fail if nodes mutate %s in their initial state", ([, makeParts]) =>
  Effect.gen(function* () {
    assertMentions(yield* inCluster(makeParts(), 3), "initial", "mute", "mutated", "Layer.suspend")
    assertMentions(yield* inSimulation(makeParts(), 3), "initial", "mute", "mutated")
  })
)

const cyclic: Array<unknown> = [Number.NaN]
cyclic.push(cyclic)
const withGetter = Object.defineProperty({}, "fresh", { get: () => [] })
const longChunk = () => Chunk.appendAll(Chunk.range(1, 9), Chunk.range(1, 9))

it.effect.each<[string, () => Parts]>([
  ["the package's own layers", () => Layer.merge(Gossip.layer, ReplicatedMap.layer)],
  ["an unchanged cyclic state", () => changing(cyclic, () => 0)],
  ["a cache in a class instance", () => changing(new Store(), (store) => store.fillCaches())],
  ["a Graph that is searched for a cycle", () => changing(graphOf("a"), Graph.isAcyclic)],
  ["a Chunk that is read", () => changing(longChunk(), Chunk.toReadonlyArray)],
  [
    "a HashMap that is copied",
    () =>
      changing(
        HashMap.make([1, 1]),
        HashMap.mutate((map) => void HashMap.set(map, 2, 2))
      )
  ],
  ["a getter", () => changing(withGetter, () => 0)],
  ["a state that each start makes for itself", () => Layer.suspend(mutatesSet)]
])("no initial state counts as mutated for %s", ([, makeParts]) =>
  Effect.gen(function* () {
    assert.isUndefined(yield* inCluster(makeParts(), 3, true))
    assert.isUndefined(yield* inSimulation(makeParts(), 3))
  })
)

it.effect("a single node fails once a restart, a later cluster or a later trial reuses its mutated state", () =>
  Effect.gen(function* () {
    assertMentions(yield* inCluster(mutatesSet(), 1, true), "mutated")
    const parts = mutatesSet()
    assert.isUndefined(yield* inCluster(parts, 1))
    assertMentions(yield* inCluster(parts, 1), "mutated")
    const search = Search.search({
      fixed: { ...fixed, node_count: 1 },
      parts: mutatesSet(),
      runs: 2,
      workload: broadcast
    })
    assertMentions((yield* Effect.flip(search)).message, "mutated")
  })
)

it.effect("a mutation that is undone before the end is a defect that a test can take", () =>
  Effect.gen(function* () {
    const { ask, defects } = yield* TestCluster
    yield* ask("n0", topology)
    yield* Effect.repeat(ask("n0", { type: "read" }), { times: 300 })
    yield* ask("n0", topology)
    assertEachMentions((yield* defects).map(String), ["mute", "mutated"])
  }).pipe(
    Effect.provide(
      TestCluster.layer(
        changing(new Set(), (held) => held.delete(1) || held.add(1)),
        { nodes: 2, seed: 1 }
      )
    )
  )
)
