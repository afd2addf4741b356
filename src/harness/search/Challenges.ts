/**
 * The commands with which the challenges of Gossip Glomers test a node. A node that was written for one may rely on
 * its settings. `--challenge` runs them, and a search compares a failing run with them.
 */
import * as Arr from "effect/Array"
import * as Struct from "effect/Struct"
import type * as Models from "../checker/txn/Models.ts"
import * as Scenario from "../drivers/Scenario.ts"
import type { Goal, Limit } from "../report/Challenge.ts"
import type * as Workloads from "../workload/Workloads.ts"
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
export interface Challenge extends Goal, Values, Pick<Scenario.Scenario, "availability"> {
  readonly workload: Workloads.Name
  readonly nemesis: ReadonlyArray<"partition">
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
const uniqueIds = { ...usual, workload: "unique-ids", rate: 1000, time_limit: 30_000, availability: 1 } as const
const broadcast = { ...usual, workload: "broadcast", rate: 10 } as const
const efficient = { ...broadcast, node_count: 25, rate: 100, latency: 100 }
const kafka = { ...usual, workload: "kafka", clientsPerNode: 2, rate: 1000 } as const
const txn = { ...kafka, workload: "txn-rw-register", availability: 1, consistencyModels: ["read-uncommitted"] } as const

const limitsOf = (messages: number, medianMs: number, maxMs: number): ReadonlyArray<Limit> => [
  { label: "messages per request", below: messages },
  { label: "stable latency, median", below: medianMs },
  { label: "stable latency, at most", below: maxMs }
]

/** For each workload, the main challenge comes first. */
export const challenges: ReadonlyArray<Challenge> = [
  { ...usual, name: "1", workload: "echo", node_count: 1, rate: 5, time_limit: 10_000 },
  { ...uniqueIds, name: "2", node_count: 3, nemesis },
  { ...broadcast, name: "3b", node_count: 5 },
  { ...broadcast, name: "3c", node_count: 5, nemesis },
  { ...broadcast, name: "3a", node_count: 1 },
  { ...efficient, name: "3d", limits: limitsOf(30, 400, 600) },
  { ...efficient, name: "3e", limits: limitsOf(20, 1000, 2000) },
  { ...usual, name: "4", workload: "g-counter", node_count: 3, rate: 100, nemesis },
  { ...kafka, name: "5b", node_count: 2 },
  { ...kafka, name: "5c", node_count: 2 },
  { ...kafka, name: "5a", node_count: 1 },
  { ...txn, name: "6b", node_count: 2, nemesis },
  { ...txn, name: "6c", node_count: 2, nemesis, consistencyModels: ["read-committed"] },
  { ...txn, name: "6a", node_count: 1 }
]

/** The number of the challenge that a part belongs to: 3 for 3b. */
const numberOf = ({ name }: Challenge): string => name.charAt(0)

/** The names of all challenges and of their parts, in order. */
export const names: ReadonlyArray<string> = Arr.dedupe(
  challenges.flatMap((one) => [numberOf(one), one.name])
).toSorted()

/** The challenge with this name, or all its parts in order. Empty if there is no such challenge. */
export const named = (name: string): ReadonlyArray<Challenge> =>
  challenges
    .filter((one) => one.name === name || numberOf(one) === name)
    .toSorted((a, b) => a.name.localeCompare(b.name))

/** The run that `test` makes with the command of a challenge. `quietMs` is the quiet period of its workload. */
export const toScript = (challenge: Challenge, quietMs: number): Script =>
  fromScenario(challenge.workload, {
    ...Scenario.defaults,
    ...Struct.omit(challenge, ["name", "limits", "workload", "clientsPerNode", "consistencyModels"]),
    concurrency: challenge.clientsPerNode * challenge.node_count,
    quiet: quietMs
  })

/**
 * 3c is 3b with faults, and 6c is 6b with a stronger model. From each pair, this accepts only the challenge that
 * matches the script's faults or consistency models. 3e and 5c only repeat the commands of 3d and 5b.
 */
const fits = ({ name }: Challenge, { consistency_models = [], faults }: Script): boolean =>
  name !== "3e" &&
  name !== "5c" &&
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
