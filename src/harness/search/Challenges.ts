/**
 * The commands with which the challenges of Gossip Glomers test a node. A node that was written for one may rely on
 * its settings.
 */
import * as Struct from "effect/Struct"
import type * as Models from "../checker/txn/Models.ts"
import * as Scenario from "../drivers/Scenario.ts"
import { fromScenario, type Script } from "./Script.ts"
import type { Settings } from "./Swarm.ts"
import type { Failure } from "./Trial.ts"

/** The settings that a search chooses at random, and that the command of a challenge fixes. */
export interface Values extends Pick<
  Scenario.Scenario,
  "latency" | "latency_dist" | "node_count" | "rate" | "time_limit" | "topology"
> {
  readonly clientsPerNode: number
}

/** The command of a challenge. */
export interface Challenge extends Values, Pick<Scenario.Scenario, "availability" | "nemesis"> {
  /** Its number, such as `3b`. */
  readonly name: string
  readonly workload: string
  readonly consistencyModels?: ReadonlyArray<Models.Name>
}

const usual = {
  availability: 0,
  clientsPerNode: 1,
  latency: 0,
  latency_dist: "constant",
  nemesis: [],
  time_limit: 20_000,
  topology: "grid"
} as const
const nemesis = ["partition"] as const
const uniqueIds = { ...usual, workload: "unique-ids", rate: 1000, time_limit: 30_000, availability: 1 }
const broadcast = { ...usual, workload: "broadcast", rate: 10 }
const kafka = { ...usual, workload: "kafka", clientsPerNode: 2, rate: 1000 }
const txn = { ...kafka, workload: "txn-rw-register", availability: 1, consistencyModels: ["read-uncommitted"] } as const

/** For each workload, the main challenge comes first. */
export const challenges: ReadonlyArray<Challenge> = [
  { ...usual, name: "1", workload: "echo", node_count: 1, rate: 5, time_limit: 10_000 },
  { ...uniqueIds, name: "2", node_count: 3, nemesis },
  { ...broadcast, name: "3b", node_count: 5 },
  { ...broadcast, name: "3c", node_count: 5, nemesis },
  { ...broadcast, name: "3a", node_count: 1 },
  { ...broadcast, name: "3d", node_count: 25, rate: 100, latency: 100 },
  { ...usual, name: "4", workload: "g-counter", node_count: 3, rate: 100, nemesis },
  { ...kafka, name: "5b", node_count: 2 },
  { ...kafka, name: "5a", node_count: 1 },
  { ...txn, name: "6b", node_count: 2, nemesis },
  { ...txn, name: "6c", node_count: 2, nemesis, consistencyModels: ["read-committed"] },
  { ...txn, name: "6a", node_count: 1 }
]

/** The run that `test` makes with the command of a challenge. `quietMs` is the quiet period of its workload. */
export const toScript = (challenge: Challenge, quietMs: number): Script =>
  fromScenario(challenge.workload, {
    ...Scenario.defaults,
    ...Struct.omit(challenge, ["name", "workload", "clientsPerNode", "consistencyModels"]),
    concurrency: challenge.clientsPerNode * challenge.node_count,
    quiet: quietMs
  })

/**
 * 3c is 3b with faults, and 6c is 6b with a stronger model. From each pair, this accepts only the challenge that
 * matches the script's faults or consistency models.
 */
const fits = ({ name }: Challenge, { consistency_models = [], faults }: Script): boolean =>
  name !== (faults.length === 0 ? "3c" : "3b") &&
  name !== (consistency_models.every((model) => model === "read-uncommitted") ? "6c" : "6b")

/** The challenges for which the nodes of a failing run may have been written, the most likely first. */
export const candidatesFor = (failure: Failure, fixed: Settings): ReadonlyArray<Challenge> => {
  const { cause, hasServerMessages, hasSilence = false, script } = failure
  if (fixed.publish === true) return []
  const all = challenges.filter((one) => one.workload === script.workload && fits(one, script))
  const chosen = all.filter(({ node_count }) => node_count === fixed.node_count)
  if (chosen.length > 0) return chosen
  // Most bugs vanish on a single node. So consider a single-node challenge only if the nodes never tried to
  // communicate.
  const mayNeedOne = !hasServerMessages && !hasSilence
  // A large cluster may pass only because its redundancy hides the effect of faults. So consider the other multi-node
  // challenges only if faults do not explain the failure: there were none, a process failed, or a node wrote to an
  // unknown destination.
  const mayNeedMany = script.faults.length === 0 || hasSilence || cause !== undefined
  return all.filter(
    ({ node_count }, index) =>
      index === 0 || (fixed.node_count === undefined && (node_count === 1 ? mayNeedOne : mayNeedMany))
  )
}
