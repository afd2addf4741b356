/**
 * Runs of the Kafka workload, by default on the example node.
 */
import { parts as example } from "../../../docs/examples/kafka.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"

/** Simulates three nodes. */
export const run = (given: Partial<Scenario.Scenario> = {}, parts = example, workload = kafka()) =>
  Simulation.simulate({
    scenario: { ...Scenario.defaults, node_count: 3, rate: 50, latency: 5, ...given },
    parts,
    workload
  })
