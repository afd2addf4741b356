/** The warning for nodes that mutate an `initial` state that they share, or that a restart reuses. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import * as Broadcast from "../../../src/node/protocol/Broadcast.ts"
import * as Message from "../../../src/node/protocol/Message.ts"
import * as Component from "../../../src/node/runtime/parts/Component.ts"
import * as Output from "../../../src/node/runtime/contract/Output.ts"
import { TestCluster } from "../../../src/harness/drivers/testing/TestCluster.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { ReplicatedMap } from "../../../src/service/map/ReplicatedMap.ts"
import { assertEachMentions } from "../../Mentions.ts"
import { layerLog, type Parts } from "../../node/runtime/Cluster.ts"

/** A component that applies `change` to its state at each `topology`. */
const changing = <State>(initial: State, change: (state: State) => unknown): Parts =>
  Component.layer({
    name: "mute",
    requests: Message.union(Broadcast.Topology),
    sends: Message.union(Broadcast.TopologyOk),
    initial,
    step: (state) => {
      change(state)
      return [state, [Output.of<typeof Broadcast.TopologyOk.Type>().reply({ type: "topology_ok" })]]
    }
  })

/** The logs of a test cluster and of a simulation. */
const logsOf = Effect.fnUntraced(function* (makeParts: () => Parts, nodes = 3) {
  const logs: [Array<string>, Array<string>] = [[], []]
  yield* TestCluster.use(({ ask, restart }) =>
    Effect.andThen(restart("n0"), ask("n0", { type: "topology", topology: {} }))
  ).pipe(Effect.provide(Layer.provide(TestCluster.layer(makeParts(), { nodes, seed: 1 }), layerLog(logs[0]))))
  const scenario = { ...Scenario.defaults, node_count: nodes, time_limit: 1000 }
  yield* Effect.provide(Simulation.simulate({ scenario, parts: makeParts() }), layerLog(logs[1]))
  return logs
})

const mutatesSet = () => changing(new Set(), (seen) => seen.add(1))

it.effect.each<[string, () => Parts]>([
  ["a Set", mutatesSet],
  ["a Map", () => changing(new Map([["a", 0]]), (map) => map.set("a", 1))],
  ["a field", () => changing({ count: 0 }, (state) => state.count++)],
  ["a nested array", () => changing({ logs: new Map([["a", [0]]]) }, ({ logs }) => logs.get("a")?.push(1))]
])("a cluster and a simulation warn once if nodes mutate %s in a shared initial state", ([, makeParts]) =>
  Effect.map(logsOf(makeParts), (logs) => logs.forEach((log) => assertEachMentions(log, ["initial", "mute"])))
)

class Cache {
  hits = 0
}
const cyclic: Array<unknown> = [Number.NaN]
cyclic.push(cyclic)

it.effect.each<[string, () => Parts, number]>([
  ["the package's own layers", () => Layer.merge(Gossip.layer, ReplicatedMap.layer), 3],
  ["an unchanged cyclic state", () => changing(cyclic, () => 0), 3],
  ["a cache in a class instance", () => changing({ cache: new Cache() }, ({ cache }) => cache.hits++), 3],
  [
    "a getter",
    () =>
      changing(
        {
          get fresh() {
            return []
          }
        },
        () => 0
      ),
    3
  ],
  ["a state that each node makes for itself", () => Layer.suspend(mutatesSet), 3],
  ["a single node that makes a new state at its restart", () => Layer.suspend(mutatesSet), 1]
])("there is no warning of a mutated initial state for %s", ([, makeParts, nodes]) =>
  Effect.map(logsOf(makeParts, nodes), (logs) => assert.isEmpty(logs.flat()))
)

it.effect("a single node that mutates its initial state causes a warning only if it restarts", () =>
  Effect.map(logsOf(mutatesSet, 1), ([withRestart, withoutRestart]) => {
    assertEachMentions(withRestart, ["initial", "mute"])
    assert.isEmpty(withoutRestart)
  })
)

it.effect("a single node causes a warning if it has mutated its initial state only before its restart", () =>
  Effect.gen(function* () {
    const log: Array<string> = []
    yield* TestCluster.use(({ ask, restart }) =>
      Effect.andThen(ask("n0", { type: "topology", topology: {} }), restart("n0"))
    ).pipe(Effect.provide(Layer.provide(TestCluster.layer(mutatesSet(), { nodes: 1, seed: 1 }), layerLog(log))))
    assertEachMentions(log, ["initial", "mute"])
  })
)
