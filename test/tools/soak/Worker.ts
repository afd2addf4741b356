/**
 * A soak worker: runs its seeds of every configuration, and reports each finding at once.
 */
import { parentPort, workerData } from "node:worker_threads"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import * as Finding from "./Finding.ts"
import type { Config } from "./Configs.ts"

/** The work assigned to a worker. */
interface Assignment {
  readonly configs: ReadonlyArray<Config>
  readonly seeds: ReadonlyArray<number>
}

/** A finding, as a worker reports it. */
export interface Report {
  /** The index of the configuration in the assignment. */
  readonly configIndex: number
  readonly finding: Finding.Finding
}

const { seeds, configs }: Assignment = workerData

// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a worker's port has no origin
const post = (report: Report) => Effect.sync(() => parentPort?.postMessage(report))

const work = Effect.forEach(
  configs.flatMap((config, index) => seeds.map((seed) => ({ config, index, seed }))),
  ({ index, seed, config }) =>
    Effect.flatMap(Finding.find(config, seed), (finding) => post({ configIndex: index, finding })),
  { discard: true }
)

NodeRuntime.runMain(work)
