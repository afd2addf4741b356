/**
 * Searches for a run in which nodes fail a workload, and shrinks it to a small script.
 *
 * Each seed draws its own cluster size, load, latency and subset of the allowed faults. All runs are simulated in this thread,
 * and the same options always give the same result.
 *
 * @module
 * @since 0.3.0
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as Scenario from "../drivers/Scenario.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import type { Operation } from "../history/History.ts"
import type { Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as Exploration from "./Exploration.ts"
import * as Lateness from "./Lateness.ts"
import * as Script from "./Script.ts"
import * as SearchText from "./SearchText.ts"
import * as Shrinker from "./Shrinker.ts"
import * as Swarm from "./Swarm.ts"
import { type Failure, isConfirmed, outcomeOf } from "./Trial.ts"
import * as Validation from "./Validation.ts"

export type { FullTally, Tally } from "./Exploration.ts"

/**
 * The nodes and the workload under test.
 *
 * @category models
 * @since 0.3.0
 */
export interface Subject<A, E, R, Op extends Operation> {
  /** The components and handlers of a node, the same layers as for `Node.run`. */
  readonly parts: Layer.Layer<A, E, R>
  readonly workload: Workload<Op>
}

/**
 * Options for a search.
 *
 * @category models
 * @since 0.3.0
 */
export interface Options<A, E, R, Op extends Operation> extends Subject<A, E, R, Op> {
  /** The kinds of fault that the nodes must survive. Default: none. */
  readonly nemesis?: ReadonlyArray<Scenario.FaultKind>
  /** How many runs to try. Default: 100. */
  readonly runs?: number
  /** The seed of the first run. Default: 1. */
  readonly seed?: number
  /** Settings that all runs share instead of drawing them, such as `{ node_count: 3 }`. Default: none. */
  readonly fixed?: Partial<Omit<typeof Scenario.Scenario.Type, "nemesis" | "seed">>
  /** The limit on the runs that shrinking takes. Default: 1,000. */
  readonly shrinkRuns?: number
}

/**
 * The nodes fail a run. The message describes it and contains its script, so a failing test prints both.
 *
 * @category errors
 * @since 0.3.0
 */
export class Counterexample extends Data.TaggedError("Counterexample")<{
  readonly message: string
  /** The kind of the run's first finding, such as `lost`. */
  readonly kind: string
  readonly script: Script.Script
}> {}

const counterexample = (heading: string, failure: Failure): Counterexample => {
  const { kind, script } = failure
  const lines = [heading, ...SearchText.formatFailure(failure), "Search.replay repeats it with this script:"]
  return new Counterexample({ kind, script, message: [...lines, Script.format(script)].join("\n") })
}

const unconfirmed = "went wrong in a way that a lack of time may explain, and no replay has settled that."

const trialOf = <A, E, R, Op extends Operation>({ parts, workload }: Subject<A, E, R, Op>) =>
  Effect.fnUntraced(function* (script: Script.Script) {
    const scenario = yield* Validation.toSimulated(script)
    return outcomeOf(yield* Simulation.simulate({ nodes: script.nodes, parts, scenario, workload }))
  })

/**
 * Searches for a failing run. Succeeds with what it has tried if no run went wrong, and otherwise fails with the shrunk run. A run
 * whose failure stays in doubt is not shrunk.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import { BroadcastWorkload, Gossip, Search } from "maelstrom-gossip"
 *
 * const program = Effect.gen(function* () {
 *   const tried = yield* Search.search({
 *     parts: Gossip.Gossip.layer,
 *     workload: BroadcastWorkload.broadcast,
 *     nemesis: ["partition", "loss", "crash"],
 *     runs: 5
 *   })
 *   assert.equal(tried.runs, 5)
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category running
 * @since 0.3.0
 */
export const search = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(options: Options<A, E, R, Op>) {
  const { fixed = {}, nemesis = [], runs = 100, seed = Scenario.defaults.seed, workload } = options
  if (!(Number.isInteger(runs) && runs > 0)) {
    return yield* new InvalidOptions({ message: `runs: is ${runs}; it must be an integer, at least 1` })
  }
  const trial = trialOf(options)
  const state = yield* Exploration.explore({
    run: (index, monitor) =>
      Lateness.runAndSettle(
        trial,
        Script.fromScenario(workload.name, Swarm.draw({ fixed, nemesis, seed }, index)),
        monitor
      ),
    budget: { runs, timeMs: Infinity },
    concurrency: 1
  })
  const found = state.failures.find(({ failure }) => isConfirmed(failure)) ?? state.failures[0]
  if (found === undefined) return Exploration.summarize(state, nemesis)
  if (!isConfirmed(found.failure)) return yield* counterexample(`Run ${found.index + 1} ${unconfirmed}`, found.failure)
  const shrunk = yield* Shrinker.shrink({
    failure: found.failure,
    trial,
    simplify: Shrinker.simplifierOf(workload),
    fixed,
    budget: { runs: options.shrinkRuns ?? Shrinker.defaultRuns, timeMs: Infinity }
  })
  return yield* counterexample(`Run ${found.index + 1} fails. ${SearchText.formatEnding(shrunk)}`, shrunk.smallest)
})

/**
 * Runs a script, and fails if the nodes do. With the script of a {@link Counterexample}, this is its regression test.
 *
 * @category running
 * @since 0.3.0
 */
export const replay = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  options: Subject<A, E, R, Op> & { readonly script: Script.Script }
) {
  yield* Validation.validate(options.script, options.workload)
  const trial = trialOf(options)
  const first = yield* trial(options.script)
  // The script's own `convergence_timeout` allows this.
  if (first.lateness?._tag === "CaughtUp") return
  const { failure } = yield* Lateness.settle(trial, options.script, first)
  if (failure === undefined) return
  return yield* counterexample(isConfirmed(failure) ? "The script fails." : `The run ${unconfirmed}`, failure)
})
