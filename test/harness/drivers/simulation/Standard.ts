/**
 * The standard scenario for measuring gossip, the one behind the exercise's published figures.
 */
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"

/** 25 nodes, 100 requests a second for 20 s, latency 100 ms. */
export const standard: Scenario.Scenario = {
  ...Scenario.defaults,
  node_count: 25,
  rate: 100,
  time_limit: 20_000,
  latency: 100
}
