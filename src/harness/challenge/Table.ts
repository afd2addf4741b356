/**
 * The challenges of Gossip Glomers as data: the command with which each tests a node, and its limits.
 */
import * as Arr from "effect/Array"
import * as Struct from "effect/Struct"
import type * as Models from "../checker/txn/Models.ts"
import * as Scenario from "../drivers/Scenario.ts"
import type * as Column from "../report/Column.ts"
import * as Workloads from "../workload/Workloads.ts"

/**
 * A figure that must be below a number, which is in the figure's unit.
 *
 * @category models
 * @since 0.14.0
 */
export interface Limit {
  readonly label: Column.Label
  readonly below: number
}

/** The settings that a search chooses at random, and that the command of a challenge fixes. */
export interface Values extends Pick<
  Scenario.Scenario,
  "latency" | "latency_dist" | "node_count" | "rate" | "time_limit" | "topology"
> {
  readonly clientsPerNode: number
}

/**
 * A challenge: the settings of its run, and its limits.
 *
 * @category models
 * @since 0.14.0
 */
export interface Challenge extends Values, Pick<Scenario.Scenario, "availability"> {
  /** Its number, such as `3b`. */
  readonly name: string
  readonly workload: Workloads.Name
  readonly nemesis: ReadonlyArray<"partition">
  readonly consistencyModels?: ReadonlyArray<Models.Name>
  readonly limits: ReadonlyArray<Limit>
  /** Whether the nodes must also pass a second run, under partitions and without the limits. Default: false. */
  readonly hasSecondRun?: boolean
}

const usual = {
  availability: 0,
  clientsPerNode: 1,
  latency: 0,
  latency_dist: "constant",
  limits: [],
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

/**
 * All challenges. For each workload, the main challenge comes first.
 *
 * @category constants
 * @since 0.14.0
 */
export const challenges: ReadonlyArray<Challenge> = [
  { ...usual, name: "1", workload: "echo", node_count: 1, rate: 5, time_limit: 10_000 },
  { ...uniqueIds, name: "2", node_count: 3, nemesis },
  { ...broadcast, name: "3b", node_count: 5 },
  { ...broadcast, name: "3c", node_count: 5, nemesis },
  { ...broadcast, name: "3a", node_count: 1 },
  { ...efficient, name: "3d", limits: limitsOf(30, 400, 600), hasSecondRun: true },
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

/** The second run of a challenge; undefined if it has none, or if it is that run. */
export const secondRunOf = (challenge: Challenge): Challenge | undefined =>
  challenge.hasSecondRun === true && !isSecondRun(challenge) ? { ...challenge, nemesis, limits: [] } : undefined

/** Whether this is the second run of its challenge. */
export const isSecondRun = (challenge: Challenge): boolean =>
  challenge.hasSecondRun === true && challenge.nemesis.length > 0

/**
 * The scenario of a challenge, with the default seed.
 *
 * @category conversions
 * @since 0.14.0
 */
export const scenarioOf = (challenge: Challenge): Scenario.Scenario => ({
  ...Scenario.defaults,
  ...Struct.omit(challenge, ["name", "workload", "clientsPerNode", "consistencyModels", "limits", "hasSecondRun"]),
  concurrency: challenge.clientsPerNode * challenge.node_count,
  quiet: Workloads.asksLast(challenge.workload) ? Scenario.defaults.quiet : 0,
  forbid_sharing: true
})
