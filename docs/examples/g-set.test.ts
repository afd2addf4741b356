/**
 * How to test your own node. With `TestCluster`, the test controls every step. A simulation runs many requests under
 * faults: a workload generates the requests and checks the history. With `nemesis` in the scenario, faults are random.
 * Both use virtual time, and one seed gives one run.
 */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as TestClock from "effect/testing/TestClock"
import { Fault } from "maelstrom-gossip/world/History"
import { TestCluster } from "maelstrom-gossip/testing/TestCluster"
import * as Scenario from "maelstrom-gossip/simulation/Scenario"
import * as Simulation from "maelstrom-gossip/simulation/Simulation"
import { gSet } from "maelstrom-gossip/workload/GSet"
import { parts } from "./g-set.ts"

it.effect("an element reaches the other side of a partition once it has healed", () =>
  Effect.gen(function* () {
    const { ask, heal, partition } = yield* TestCluster
    yield* partition([["n0"], ["n1", "n2"]])
    yield* ask("n0", { type: "add", element: "x" })
    yield* TestClock.adjust("5 seconds")
    assert.deepInclude(yield* ask("n2", { type: "read" }), { value: [] })
    yield* heal
    yield* TestClock.adjust("5 seconds")
    assert.deepInclude(yield* ask("n2", { type: "read" }), { value: ["x"] })
  }).pipe(Effect.provide(TestCluster.layer(parts, { nodes: 3, seed: 1 })))
)

it.effect("a set loses nothing when a node is cut off, and another crashes meanwhile", () =>
  Effect.gen(function* () {
    const faults = [
      { from: 2000, to: 6000, fault: Fault.Partition({ groups: [["n0"], ["n1", "n2", "n3", "n4"]] }) },
      { from: 4000, to: 8000, fault: Fault.Crash({ nodes: ["n1"] }) }
    ]
    const scenario = { ...Scenario.defaults, latency: 50, faults }
    const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: gSet })
    assert.deepStrictEqual(verdict.problems, [])
    assert.isTrue(verdict.valid && verdict.complete)
  })
)
