/**
 * The scenario that the tests of runs under manual control share.
 */
import { Gossip } from "../../../../src/node/api/Gossip.ts"
import * as Run from "../../../../src/harness/drivers/simulation/Run.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"
import { broadcast } from "../../../../src/harness/workload/Broadcast.ts"
import { Fault, type History } from "../../../../src/harness/history/History.ts"

/** Three seconds of requests, with random message loss. */
export const scenario: Scenario.Scenario = {
  ...Scenario.defaults,
  rate: 20,
  latency: 30,
  scatter: 0,
  time_limit: 3000,
  quiet: 2000,
  nemesis: ["loss"],
  nemesis_interval: 500
}

/** Starts a run of gossip nodes, which the test then advances. */
export const start = (given: Partial<Scenario.Scenario> = {}) =>
  Run.start({ scenario: { ...scenario, ...given }, parts: Gossip.layer, workload: broadcast })

/** Serializes a history, to compare runs byte for byte. */
export const asText = (history: History) => JSON.stringify(history)

/** Cuts n1 off from the other nodes. */
export const alone = Fault.Partition({ groups: [["n1"], ["n0", "n2", "n3", "n4"]] })
