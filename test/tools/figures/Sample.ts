/**
 * Runs one configuration under many seeds, and summarizes it. The tables and charts are made from these samples.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import { mean } from "../../../src/harness/checker/propagation/Spread.ts"
import { Gossip } from "../../../src/node/api/Gossip.ts"
import { Peers } from "../../../src/node/gossip/Peers.ts"
import { type Changes, type Profile, Settings } from "../../../src/node/api/Settings.ts"
import type * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import * as Simulation from "../../../src/harness/drivers/simulation/Simulation.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"

/** A configuration and its seeds. */
export interface Plan {
  readonly profile?: Profile
  /** Overrides of the profile's settings. */
  readonly settings?: Changes
  /** Overrides of the standard scenario. */
  readonly scenario?: Partial<Scenario.Scenario>
  /** The seeds; a number n stands for 1 to n. */
  readonly seeds: number | ReadonlyArray<number>
}

/** Maps each run of a plan through `of`, seed by seed. The full results are not kept, because they can be large. */
export const measure = <A>({ profile, scenario, seeds, settings }: Plan, of: (result: Simulation.Result) => A) =>
  Effect.forEach(typeof seeds === "number" ? Array.from({ length: seeds }, (_, index) => index + 1) : seeds, (seed) =>
    Simulation.simulate({
      scenario: { ...standard, ...scenario, seed },
      parts: Gossip.layerNoDeps.pipe(Layer.provide([Peers.layer, Settings.layer(settings, profile)]))
    }).pipe(Effect.map(of))
  )

/** Mean and worst of a figure. */
export interface Figure {
  readonly mean: number
  readonly worst: number
}

/** The cost and latency of one run. Times are in ms. */
export interface Run {
  /** The number of client requests. */
  readonly requests: number
  /** Messages between nodes per client request. */
  readonly messages: number
  /** The median of the stable latencies. */
  readonly median: number
  /** The maximum of the stable latencies. */
  readonly slowest: number
  /** Messages between nodes from 3 s after the last broadcast. */
  readonly quiet: number
  /** Bytes between nodes per client request. */
  readonly bytes: number
  /** Whether the run was valid and complete. */
  readonly flawless: boolean
}

const bare = `{"src": "n10", "dest": "n11", "body": {"type": "gossip", "messages": [], "msg_id": 100}}\n`

/**
 * A lower bound on the bytes: n copies of every value, in as many messages as carried values, with no other content. Of
 * the n copies, one goes to the host and n − 1 come from it.
 */
const leastBytes = ({ courses, history }: Simulation.Result): number => {
  const copies = [...courses.byKey.keys()].reduce((sum, value) => sum + Buffer.byteLength(value) + ", ".length, 0)
  return courses.carriers * bare.length + history.nodes.length * copies
}

/** The figures of one run. */
export const run = ({ verdict }: Simulation.Result): Run => ({
  requests: verdict.ops,
  messages: verdict.net.servers.msgs_per_op,
  median: verdict.set.stable_latencies?.["0.5"] ?? Infinity,
  slowest: verdict.set.stable_latencies?.["1"] ?? Infinity,
  quiet: verdict.quiet.server_messages,
  bytes: verdict.net.servers.bytes / verdict.ops,
  flawless: verdict.valid === true && verdict.complete
})

/** The figures of one run, with its redundancy. */
const runWithCopies = (result: Simulation.Result) => ({
  ...run(result),
  rmr: result.spread?.rmr ?? NaN,
  overhead: result.verdict.net.servers.bytes / leastBytes(result)
})

/** The mean and the worst of several measurements. */
export const figure = (numbers: ReadonlyArray<number>): Figure => ({ mean: mean(numbers), worst: Math.max(...numbers) })

/** The mean and the worst of each figure of {@link Run}, and whether all runs were valid and complete. */
export type Sample = { readonly [Name in Exclude<keyof Run, "flawless">]: Figure } & { readonly flawless: boolean }

/** Summarizes runs. */
export const of = (runs: ReadonlyArray<Run>): Sample => ({
  requests: figure(runs.map(({ requests }) => requests)),
  messages: figure(runs.map(({ messages }) => messages)),
  median: figure(runs.map(({ median }) => median)),
  slowest: figure(runs.map(({ slowest }) => slowest)),
  quiet: figure(runs.map(({ quiet }) => quiet)),
  bytes: figure(runs.map(({ bytes }) => bytes)),
  flawless: runs.every(({ flawless }) => flawless)
})

/** Runs a plan. */
export const take = (plan: Plan) => Effect.map(measure(plan, run), of)

/** A sample with redundancy figures. */
export type SampleWithCopies = Sample & {
  /** Relative message redundancy. */
  readonly rmr: Figure
  /** Bytes between nodes, as a multiple of {@link leastBytes}. */
  readonly overhead: Figure
}

/** Runs a plan and traces the propagation of its values, which takes longer. */
export const takeWithCopies = (plan: Plan) =>
  Effect.map(measure(plan, runWithCopies), (runs): SampleWithCopies => ({
    ...of(runs),
    rmr: figure(runs.map(({ rmr }) => rmr)),
    overhead: figure(runs.map(({ overhead }) => overhead))
  }))
