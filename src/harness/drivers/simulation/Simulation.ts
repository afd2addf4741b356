/**
 * A run: a cluster of real nodes under a scenario, from the first `init` to the last requests.
 *
 * Everything happens in virtual time. So a run takes only as long as it takes to handle its messages, and the same scenario
 * always gives the same run.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Report from "../../checker/Report.ts"
import type { Judgement } from "../../checker/Verdict.ts"
import type * as Message from "../../../protocol/Message.ts"
import { broadcast } from "../../workload/Broadcast.ts"
import type * as Workload from "../../workload/Workload.ts"
import type { Operation } from "../../history/History.ts"
import * as Run from "./Run.ts"
import type * as Scenario from "../Scenario.ts"
import * as Script from "../Script.ts"

/**
 * What to run. The workload is broadcast unless another is given.
 *
 * @category models
 * @since 0.1.0
 */
export interface Options<A, E, R> {
  readonly scenario: Scenario.Scenario
  /** The components and handlers of each node, the same layers as for `Node.run`. Built anew for every node. */
  readonly parts: Layer.Layer<A, E, R>
  /** The names of the nodes, as many as the scenario has nodes. They are n0, n1, … unless you give others. */
  readonly nodes?: ReadonlyArray<Message.NodeId>
  /**
   * What the message `topology` tells each node: who neighbours whom, as in Maelstrom, or only its own neighbours. In a cluster of
   * thousands the whole takes gigabytes. Left out: the whole.
   *
   * @since 0.2.0
   */
  readonly topology?: "whole" | "own"
  /**
   * Whether nodes have disks: what they know after a crash is what has reached those by then. Left out: they do if the scenario lets them
   * crash. Without disks, they know after a crash whatever they knew before.
   *
   * @since 0.2.0
   */
  readonly disks?: boolean
  /**
   * Is called again and again with how far the run is. It cannot change the run, because it happens outside of virtual time.
   */
  readonly progress?: (progress: Progress) => Effect.Effect<void>
}

/**
 * How far a run is.
 *
 * @category models
 * @since 0.1.0
 */
export type Progress = Run.Progress

/**
 * What to run, with any workload.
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

type Played<A, E, R, Op extends Operation> = ReturnType<typeof play<A, E, R, Op>>

/**
 * Runs a scenario with the workload broadcast, and returns what happened. Fails only if the nodes cannot start, or if an
 * option is impossible.
 *
 * @category running
 * @since 0.1.0
 */
export function run<A, E, R>(
  options: Options<A, E, R> & { readonly workload?: never }
): Played<A, E, R, Report.BroadcastOperation>
/**
 * Runs a scenario with this workload, and returns what happened. Fails only if the nodes cannot start, or if an option is
 * impossible.
 *
 * @category running
 * @since 0.1.0
 */
export function run<A, E, R, Op extends Operation>(
  options: WorkloadOptions<A, E, R, Op, Judgement>
): Played<A, E, R, Op>
export function run<A, E, R, Op extends Operation>(
  options: Options<A, E, R> & { readonly workload?: Workload.Workload<Op> }
) {
  const { workload } = options
  return workload === undefined ? play({ ...options, workload: broadcast }) : play({ ...options, workload })
}

/**
 * A simulated run of the broadcast workload, its verdict, and how its values spread.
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
 * Runs a scenario with the workload broadcast as {@link run} does, and judges what happened. The result also tells how values
 * spread, and how the cluster recovered from partitions.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { Gossip, Scenario, Simulation } from "maelstrom-gossip"
 *
 * const scenario: Scenario.Scenario = { ...Scenario.defaults, latency: 50, nemesis: ["partition"], nemesis_interval: 3000 }
 *
 * const program = Effect.gen(function* () {
 *   const { spread, verdict } = yield* Simulation.simulate({ scenario, parts: Gossip.Gossip.layer })
 *   assert.equal(verdict.valid, true)
 *   assert.equal(spread.coverage, 1)
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category running
 * @since 0.1.0
 */
export function simulate<A, E, R>(
  options: Options<A, E, R> & { readonly workload?: never }
): ReturnType<typeof assessedBroadcast<A, E, R>>
/**
 * Runs a scenario with this workload as {@link run} does, and judges what happened by the rules of the workload.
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
): ReturnType<typeof assessed<A, E, R, Op, Judged>>
export function simulate<A, E, R, Op extends Operation, Judged extends Judgement>(
  options: Options<A, E, R> & { readonly workload?: Workload.Workload<Op, Judged> }
) {
  const { workload } = options
  return workload === undefined ? assessedBroadcast(options) : assessed({ ...options, workload })
}
