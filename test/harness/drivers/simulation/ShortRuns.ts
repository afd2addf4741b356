/**
 * The scenarios and the program that the tests of complete runs share.
 */
import type { History } from "../../../../src/harness/history/History.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { infectAndDie } from "./Programs.ts"

/** Three seconds of requests, without faults. */
export const quick: Scenario.Scenario = { ...Scenario.defaults, rate: 40, time_limit: 3000, latency: 20 }

/** The same requests on seven nodes, under all faults. */
export const faulty: Scenario.Scenario = {
  ...quick,
  node_count: 7,
  latency_dist: "exponential",
  nemesis: Scenario.faults,
  nemesis_interval: 500
}

/** A program that chooses its peers at random, so that its runs depend on the seed. */
export const gossip = infectAndDie(3)

/** The messages of a run, one line for each. */
export const lines = ({ transmissions }: History) => transmissions.map((transmission) => JSON.stringify(transmission))
