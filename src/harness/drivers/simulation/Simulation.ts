/**
 * Deterministic simulation of a cluster of real nodes under a scenario, from the first `init` to the final requests.
 *
 * It runs in virtual time, so it takes only as long as handling its messages does. The same scenario always gives the
 * same run.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Report from "../../checker/Report.ts"
import type { Judgement } from "../../checker/Verdict.ts"
import type * as Message from "../../../node/protocol/Message.ts"
import { broadcast } from "../../workload/Broadcast.ts"
import type * as Workload from "../../workload/Workload.ts"
import type { History, Operation } from "../../history/History.ts"
import type { InvalidOptions } from "../../world/ClusterError.ts"
import * as Run from "./Run.ts"
import type * as Scenario from "../Scenario.ts"
import * as Script from "../Script.ts"

/**
 * Options for a simulation. The default workload is broadcast.
 *
 * @category models
 * @since 0.1.0
 */
export interface Options<A, E, R> {
  readonly scenario: Scenario.Scenario
  /**
   * The components and handlers of a node, the same layers as for `Node.run`. They are built separately for each node.
   */
  readonly parts: Layer.Layer<A, E, R>
  /** The node names; there must be `scenario.node_count` of them. Default: n0, n1, … */
  readonly nodes?: ReadonlyArray<Message.NodeId>
  /**
   * What the `topology` message contains: the full topology, as in Maelstrom (`"whole"`), or only the receiver's own
   * neighbours (`"own"`). With thousands of nodes, the full topology takes gigabytes. Default: "whole".
   *
   * @since 0.2.0
   */
  readonly topology?: "whole" | "own"
  /**
   * Gives each node a simulated disk, so that a crash can lose unsynced writes. Without disks, a component's `recover`
   * decides about its persistent state too. Default: true if the scenario has a crash, restore or leave fault.
   *
   * @since 0.2.0
   */
  readonly disks?: boolean
  /** Called periodically with the progress of the run. It runs outside virtual time, so it cannot affect the run. */
  readonly progress?: (progress: Progress) => Effect.Effect<void>
}

/**
 * The progress of a run.
 *
 * @category models
 * @since 0.1.0
 */
export type Progress = Run.Progress

/**
 * Options for a simulation of any workload.
 *
 * @category models
 * @since 0.1.0
 */
export interface WorkloadOptions<A, E, R, Op extends Operation, Judged extends Judgement> extends Options<A, E, R> {
  readonly workload: Workload.Workload<Op, Judged>
}

const play = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  options: WorkloadOptions<A, E, R, Op, Judgement>
) {
  const run = yield* Run.start(options, options.progress)
  return yield* Script.play(run, options.scenario)
}, Effect.scoped)

/**
 * A simulation that gives an `Out`, for parts that may fail with `E` and need `R`.
 *
 * @category models
 * @since 0.8.11
 */
export type Simulated<Out, E, R> = Effect.Effect<Out, Run.NodeError<E> | InvalidOptions, Run.Requirements<R>>

/**
 * Runs a scenario with the broadcast workload, and returns the history. Fails only if the nodes cannot start, or if an
 * option is invalid.
 *
 * @category running
 * @since 0.1.0
 */
export function run<A, E, R>(
  options: Options<A, E, R> & { readonly workload?: never }
): Simulated<History<Report.BroadcastOperation>, E, R>
/**
 * Runs a scenario with the given workload, and returns the history. Fails only if the nodes cannot start, or if an
 * option is invalid.
 *
 * @category running
 * @since 0.1.0
 */
export function run<A, E, R, Op extends Operation>(
  options: WorkloadOptions<A, E, R, Op, Judgement>
): Simulated<History<Op>, E, R>
export function run<A, E, R, Op extends Operation>(
  options: Options<A, E, R> & { readonly workload?: Workload.Workload<Op> }
) {
  const { workload } = options
  return workload === undefined ? play({ ...options, workload: broadcast }) : play({ ...options, workload })
}

/**
 * The report on a simulated broadcast run: its history, its verdict, and how values propagated.
 *
 * `courses`, `spread`, `healing` and `forgotten` are right only if the nodes send one value in the field `message`, or
 * a list of values in `messages`. `verdict.set.stable_latencies` is right for any node.
 *
 * @category models
 * @since 0.1.0
 */
export type Result = Report.BroadcastReport<Scenario.Scenario>

const assessed = Effect.fnUntraced(function* <A, E, R, Op extends Operation, Judged extends Judgement>(
  options: WorkloadOptions<A, E, R, Op, Judged>
) {
  return Report.assess(options.scenario, options.workload, yield* play(options))
})

const assessedBroadcast = Effect.fnUntraced(function* <A, E, R>(options: Options<A, E, R>) {
  return Report.assessBroadcast(options.scenario, broadcast, yield* play({ ...options, workload: broadcast }))
})

/**
 * Runs a scenario with the broadcast workload as {@link run} does, and checks the history. The result also describes
 * how values propagated, and how the cluster recovered from partitions.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Gossip, Scenario, Simulation } from "maelstrom-gossip"
 *
 * const scenario: Scenario.Scenario = {
 *   ...Scenario.defaults,
 *   latency: 50,
 *   nemesis: ["partition"],
 *   nemesis_interval: 3000
 * }
 *
 * const program = Effect.gen(function* () {
 *   const { spread, verdict } = yield* Simulation.simulate({ scenario, parts: Gossip.Gossip.layer })
 *   assert.equal(verdict.valid, true)
 *   assert.equal(spread?.coverage, 1)
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export function simulate<A, E, R>(options: Options<A, E, R> & { readonly workload?: never }): Simulated<Result, E, R>
/**
 * Runs a scenario with the given workload as {@link run} does, and checks the history with the workload's checker.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Echo, Handler, Scenario, Simulation } from "maelstrom-gossip"
 *
 * const parts = Handler.layer({
 *   request: Echo.Echo,
 *   sends: [Echo.EchoOk],
 *   handle: ({ echo }, { reply }) => Effect.succeed([reply({ type: "echo_ok", echo })])
 * })
 *
 * const program = Effect.gen(function* () {
 *   const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts, workload: Echo.echo })
 *   assert.equal(verdict.valid, true)
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export function simulate<A, E, R, Op extends Operation, Judged extends Judgement>(
  options: WorkloadOptions<A, E, R, Op, Judged>
): Simulated<Report.Report<Scenario.Scenario, Judged, Op>, E, R>
export function simulate<A, E, R, Op extends Operation, Judged extends Judgement>(
  options: Options<A, E, R> & { readonly workload?: Workload.Workload<Op, Judged> }
) {
  const { workload } = options
  return workload === undefined ? assessedBroadcast(options) : assessed({ ...options, workload })
}
