/**
 * The cluster on a broker that the tests of membership faults run.
 */
import * as Parts from "../../../../src/node/api/Parts.ts"
import * as Scenario from "../../../../src/harness/drivers/Scenario.ts"

/** The full node, set up for a broker. */
export const parts = Parts.parts({ profile: "default", settings: {}, peers: "all", publish: true })

/** So few requests that only those of a script are made. */
export const idle = { ...Scenario.defaults, node_count: 3, rate: 0.001, time_limit: 20_000, latency: 10, publish: true }
