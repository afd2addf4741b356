/**
 * The conditions under which the challenges of Gossip Glomers test a node. A node that was written for one may rely on them.
 */
import type { Scenario } from "../drivers/Scenario.ts"
import type { Settings } from "./Swarm.ts"
import type { Failure } from "./Trial.ts"

/** The settings of a challenge's command. */
export interface Challenge extends Pick<
  Scenario,
  "latency" | "latency_dist" | "node_count" | "rate" | "time_limit" | "topology"
> {
  /** As a sentence names it. */
  readonly name: string
  readonly clientsPerNode: number
}

const usual = {
  name: "the challenge",
  clientsPerNode: 1,
  latency: 0,
  latency_dist: "constant",
  time_limit: 20_000,
  topology: "grid"
} as const
const busy = { ...usual, clientsPerNode: 2, rate: 1000 }

/** For each workload, the main challenge comes first. */
const byWorkload = new Map<string, ReadonlyArray<Challenge>>([
  ["echo", [{ ...usual, node_count: 1, rate: 5, time_limit: 10_000 }]],
  ["unique-ids", [{ ...usual, node_count: 3, rate: 1000, time_limit: 30_000 }]],
  [
    "broadcast",
    [
      { ...usual, name: "challenge 3b", node_count: 5, rate: 10 },
      { ...usual, name: "challenge 3a", node_count: 1, rate: 10 },
      { ...usual, name: "challenge 3d", node_count: 25, rate: 100, latency: 100 }
    ]
  ],
  ["g-counter", [{ ...usual, node_count: 3, rate: 100 }]],
  [
    "kafka",
    [
      { ...busy, node_count: 2 },
      { ...busy, name: "challenge 5a", node_count: 1 }
    ]
  ],
  [
    "txn-rw-register",
    [
      { ...busy, node_count: 2 },
      { ...busy, name: "challenge 6a", node_count: 1 }
    ]
  ]
])

/** The challenges for which the nodes of a failing run may have been written, the most likely first. */
export const candidatesFor = (failure: Failure, fixed: Settings): ReadonlyArray<Challenge> => {
  const { cause, hasServerMessages, hasSilence = false, script } = failure
  const all = fixed.publish === true ? [] : (byWorkload.get(script.workload) ?? [])
  const chosen = all.filter(({ node_count }) => node_count === fixed.node_count)
  if (chosen.length > 0) return chosen
  // Most bugs vanish on a single node. That explains something only if the nodes never tried to work together.
  const mayNeedOne = !hasServerMessages && !hasSilence
  // A large cluster masks faults by redundancy, but they do not make a node crash, or write to one that does not exist.
  const mayNeedMany = script.faults.length === 0 || hasSilence || cause !== undefined
  return all.filter(
    ({ node_count }, index) =>
      index === 0 || (fixed.node_count === undefined && (node_count === 1 ? mayNeedOne : mayNeedMany))
  )
}
