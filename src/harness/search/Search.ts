/**
 * Searches for a run in which nodes fail a workload, and shrinks that run to a small script that repeats the failure.
 *
 * For each run, the search chooses a cluster size, a load, a latency and some of the allowed faults at random. All runs
 * are simulated in the calling thread, and the same options always give the same result.
 *
 * @module
 * @since 0.3.0
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import { NodeInspectSymbol } from "effect/Inspectable"
import type * as Layer from "effect/Layer"
import type { Report } from "../checker/Report.ts"
import * as Scenario from "../drivers/Scenario.ts"
import type { NodeError, Requirements } from "../drivers/Signatures.ts"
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
import * as Zones from "../history/Zones.ts"

export type { Tally } from "./Exploration.ts"

/**
 * The nodes and the workload under test.
 *
 * @category models
 * @since 0.3.0
 */
export interface Subject<A, E, R, Op extends Operation> {
  /** The components and handlers of a node, the same layers as for `Node.run`. */
  readonly parts: Layer.Layer<A, E, R>
  /** The requests that clients make, and the checker that judges the replies. */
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
  /** The seed of the first run. Each further run takes the next integer. Default: 1. */
  readonly seed?: number
  /** Settings that are the same in all runs, and not chosen at random, such as `{ node_count: 3 }`. Default: none. */
  readonly fixed?: Partial<Omit<typeof Scenario.Scenario.Type, "nemesis" | "seed" | "zones" | "zone_latency">>
  /** The limit on the number of runs that are made to shrink a failing run. Default: 1,000. */
  readonly shrinkRuns?: number
}

/**
 * The error for a run in which the nodes fail. Its message describes the run and contains the script of the run, so a
 * failing test prints both. For a defect, the message also has the stack and the states of the nodes.
 *
 * @category errors
 * @since 0.3.0
 */
export class Counterexample extends Data.TaggedError("Counterexample")<{
  readonly message: string
  /** The kind of the finding that failed the run, such as `lost`. */
  readonly kind: string
  /** The failing run. Give it to {@link replay} to repeat the failure. */
  readonly script: Script.Script
}> {
  // Private, because a test runner prints all fields of an error, and a run may have thousands of messages.
  readonly #run: Report<Scenario.Scenario>

  constructor(fields: Pick<Counterexample, "kind" | "message" | "script">, run: Report<Scenario.Scenario>) {
    super(fields)
    this.#run = run
  }

  /**
   * The run of the `script`, as `Simulation.simulate` returns it. Give it to `RunPage.page` or `Account.account`.
   *
   * @since 0.11.0
   */
  get run(): Report<Scenario.Scenario> {
    return this.#run
  }

  /**
   * Effect prints an error as an object, so `node --test` would quote each line of the script.
   *
   * @internal
   */
  override [NodeInspectSymbol](): string {
    return this.stack ?? this.message
  }
}

/**
 * The error of a search in which no run could be judged, for example because the nodes refused every request. Its
 * message says why the first run could not.
 *
 * @category errors
 * @since 0.12.0
 */
export class Inconclusive extends Data.TaggedError("Inconclusive")<{ readonly message: string }> {}

const simulateScript = Effect.fnUntraced(function* <A, E, R, Op extends Operation>(
  { parts, workload }: Subject<A, E, R, Op>,
  script: Script.Script
) {
  const scenario = yield* Validation.toSimulated(script)
  return yield* Simulation.simulate({ nodes: script.nodes, parts, scenario, workload })
})

/** Fails with a counterexample. A search keeps only a summary of each run, so the script is simulated once more. */
const failWith = <A, E, R, Op extends Operation>(subject: Subject<A, E, R, Op>, heading: string, failure: Failure) => {
  const { kind, script } = failure
  const lines = [heading, ...SearchText.formatFailure(failure), "Search.replay repeats it with this script:"]
  const message = [...lines, Script.format(script)].join("\n")
  return Effect.flatMap(simulateScript(subject, script), (run) => new Counterexample({ kind, script, message }, run))
}

const unconfirmed = "went wrong in a way that a lack of time may explain, and no replay has settled that."

const trialOf =
  <A, E, R, Op extends Operation>(subject: Subject<A, E, R, Op>) =>
  (script: Script.Script) =>
    Effect.map(simulateScript(subject, script), (run) => outcomeOf(run))

/**
 * Searches for a run in which the nodes fail.
 *
 * - If all runs pass, it succeeds with a tally of the runs, requests and faults that it has tried.
 * - If no run can be judged, or no request succeeds, it fails with {@link Inconclusive}.
 * - If a run fails, it shrinks that run, and fails with a {@link Counterexample} that has the shrunk run.
 * - If a run has a suspected failure that a lack of time may explain, and no replay confirms or rules out that failure,
 *   it also fails with a `Counterexample`. The message says that the failure is unconfirmed, and the run is not shrunk.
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
export const search: <A, E, R, Op extends Operation>(
  options: Options<A, E, R, Op>
) => Effect.Effect<Exploration.Tally, NodeError<E> | Counterexample | Inconclusive | InvalidOptions, Requirements<R>> =
  Effect.fnUntraced(function* <A, E, R, Op extends Operation>(options: Options<A, E, R, Op>) {
    const { fixed = {}, nemesis = [], runs = 100, seed = Scenario.defaults.seed, workload } = options
    if (!(Number.isInteger(runs) && runs > 0)) {
      return yield* new InvalidOptions({ message: `runs: is ${runs}; it must be an integer, at least 1` })
    }
    if (Zones.settingNames.some((name) => name in fixed)) {
      const message = "fixed: a search has no zones, because it chooses the latencies itself; use Simulation.simulate"
      return yield* new InvalidOptions({ message })
    }
    const trial = trialOf(options)
    const space = { fixed, nemesis, seed, workload: workload.name }
    const scriptOf = (index: number) => Script.fromScenario(workload.name, Swarm.draw(space, index))
    const state = yield* Exploration.explore({
      run: (index, monitor) => Lateness.runAndSettle(trial, scriptOf(index), monitor),
      budget: { runs, timeMs: Infinity },
      concurrency: 1
    })
    const found = state.failures.find(({ failure }) => isConfirmed(failure)) ?? state.failures[0]
    if (found === undefined) {
      const { inconclusive, succeeded } = state.tally
      if (succeeded > 0 && inconclusive < runs) return Exploration.summarize(state, nemesis)
      const { verdict } = yield* simulateScript(options, { ...scriptOf(0), allow_inconclusive: false })
      return yield* new Inconclusive({ message: SearchText.formatInconclusive(state, verdict.problems) })
    }
    if (!isConfirmed(found.failure))
      return yield* failWith(options, `Run ${found.index + 1} ${unconfirmed}`, found.failure)
    const shrunk = yield* Shrinker.shrink({
      failure: found.failure,
      trial,
      simplify: Shrinker.simplifierOf(workload),
      fixed,
      budget: { runs: options.shrinkRuns ?? Shrinker.defaultRuns, timeMs: Infinity }
    })
    return yield* failWith(options, `Run ${found.index + 1} fails. ${SearchText.formatEnding(shrunk)}`, shrunk.smallest)
  })

/**
 * Runs a script, and fails with a {@link Counterexample} if the nodes fail that run. To write a regression test for a
 * failure that {@link search} has found, call this function with the script of its `Counterexample`.
 *
 * @category running
 * @since 0.3.0
 */
export const replay: <A, E, R, Op extends Operation>(
  options: Subject<A, E, R, Op> & { readonly script: Script.Script }
) => Effect.Effect<undefined, NodeError<E> | Counterexample | InvalidOptions, Requirements<R>> = Effect.fnUntraced(
  function* <A, E, R, Op extends Operation>(options: Subject<A, E, R, Op> & { readonly script: Script.Script }) {
    yield* Validation.validate(options.script, options.workload)
    const trial = trialOf(options)
    const first = yield* trial(options.script)
    // The final reads became right within the script's own `convergence_timeout`, so the script passes.
    if (first.lateness?._tag === "CaughtUp") return
    const { failure } = yield* Lateness.settle(trial, options.script, first)
    if (failure === undefined) return
    return yield* failWith(options, isConfirmed(failure) ? "The script fails." : `The run ${unconfirmed}`, failure)
  }
)
