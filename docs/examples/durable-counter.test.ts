/** The node of durable-counter.ts crashes in a simulation, with and without a disk. */
import { assert, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as Scenario from "maelstrom-gossip/simulation/Scenario"
import * as Simulation from "maelstrom-gossip/simulation/Simulation"
import { gCounter } from "maelstrom-gossip/workload/Counter"
import { Fault } from "maelstrom-gossip/world/History"
import { parts } from "./durable-counter.ts"

const faults = [{ from: 3000, to: 3100, fault: Fault.Crash({ nodes: ["n0"] }) }]
const scenario = { ...Scenario.defaults, node_count: 1, faults }

it.effect("the counter keeps its sum through a crash", () =>
  Effect.gen(function* () {
    const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: gCounter, disks: true })
    assert.deepStrictEqual(verdict.problems, [])
    assert.isTrue(verdict.valid && verdict.complete)
  })
)

it.effect("without a disk, the same crash loses acknowledged additions", () =>
  Effect.gen(function* () {
    const { verdict } = yield* Simulation.simulate({ scenario, parts, workload: gCounter, disks: false })
    assert.deepStrictEqual(verdict.signature, ["wrong-sum"])
  })
)
