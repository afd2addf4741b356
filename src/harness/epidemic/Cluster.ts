/**
 * Assembles a run of `spread`, and runs it in slices, so that it can show its progress, and can be interrupted.
 */
import type * as Random from "effect/Random"
import type { Curve } from "../checker/propagation/Curve.ts"
import { FastRng } from "../world/Rng.ts"
import { Forward } from "./Forward.ts"
import { Frontier } from "./Frontier.ts"
import * as Graph from "./Graph.ts"
import { Infection } from "./Infection.ts"
import { type Mode, PeerChoice } from "./Mode.ts"
import { deadCountOf, type Resolved } from "./Resolved.ts"
import type { Outcome } from "./Outcome.ts"
import * as Reachable from "./Reachable.ts"
import { Rounds } from "./Rounds.ts"
import * as Sampler from "./Sampler.ts"
import { Tally } from "./Tally.ts"

/** What is known of all finished values of a run, besides their outcomes. */
export interface Totals {
  readonly curve: Curve
  /** How many values have ended only because a node may be active for `maxActiveRounds` at most. */
  readonly cappedCount: number
}

/** What one call of {@link Cluster.advance} has done. */
export interface Slice extends Totals {
  /** The values that it has finished. */
  readonly outcomes: ReadonlyArray<Outcome>
  /** The share of the run that is done. It is 1 only in the last slice. */
  readonly progress: number
}

/** Replaces the uniform choice of peers. Provided.ts makes an adapter of a user's `Peers` and `Forwarding`. */
export interface Adapter {
  /** Whether the nodes send only along the links of the graph. */
  readonly followsGraph: boolean
  readonly adapt: (
    uniform: Sampler.Sampler,
    graph: Graph.Graph | undefined,
    infection: Infection,
    random: Random.Random
  ) => Sampler.Sampler
}

/** A slice takes some hundredths of a second. */
const eventsPerSlice = 1_000_000

/** Bounds the rows that a slow reader still has to take after Ctrl-C. */
const valuesPerSlice = 2000

/**
 * About a second of work in a small cluster. With a frontier, a run draws fewer random numbers, so a lower limit would
 * change the results that a seed gives in ordinary runs.
 */
const eventsBeforeFrontierOf = ({ node_count }: Resolved): number => 100_000_000 + 100 * node_count

const makeMode = (
  options: Resolved,
  adapter: Adapter | undefined,
  tally: Tally,
  eventsBeforeFrontier: number
): Mode => {
  const { fanout, mode, node_count, rounds, seed, stop_after } = options
  const random = new FastRng(seed, "spread")
  const infection = new Infection(options, random, tally)
  const graph = Graph.of(options)
  const uniform = Sampler.uniform(node_count, graph, random)
  const sampler = adapter?.adapt(uniform, graph, infection, random) ?? uniform
  const choice = new PeerChoice(sampler, fanout === "all" ? node_count : fanout, random)
  if (mode === "forward") return new Forward(infection, choice)
  const hasStopRule = rounds !== undefined || stop_after !== undefined
  const links = adapter?.followsGraph === false ? undefined : graph
  // Every push may change a counter, and a user's `Peers` may change its state with every choice.
  const hasFrontier = stop_after === undefined && adapter === undefined
  return new Rounds(options, {
    infection,
    choice,
    reachable: hasStopRule ? undefined : Reachable.make(options, links, infection),
    makeFrontier: hasFrontier ? (statuses) => new Frontier(options, graph, infection, statuses) : undefined,
    eventsBeforeFrontier
  })
}

/** The cluster of a run. It is mutable, because it has up to ten million nodes. */
export class Cluster {
  readonly #options: Resolved
  readonly #tally: Tally
  readonly #mode: Mode
  #finishedCount = 0

  constructor(options: Resolved, adapter?: Adapter, eventsBeforeFrontier = eventsBeforeFrontierOf(options)) {
    this.#options = options
    this.#tally = new Tally(options.node_count - deadCountOf(options))
    this.#mode = makeMode(options, adapter, this.#tally, eventsBeforeFrontier)
    this.#mode.begin()
  }

  /** Runs the next slice. Throws on a defect of the user's policy or `Peers`. */
  advance(): Slice {
    const { node_count, values } = this.#options
    const mode = this.#mode
    const outcomes: Array<Outcome> = []
    let eventsLeft = eventsPerSlice
    while (eventsLeft > 0 && outcomes.length < valuesPerSlice && this.#finishedCount < values) {
      eventsLeft -= mode.advance(eventsLeft)
      if (!mode.hasEnded()) continue
      outcomes.push(mode.finish())
      this.#finishedCount++
      if (this.#finishedCount < values) mode.begin()
    }
    const progress = (this.#finishedCount + this.#tally.reached / (node_count + 1)) / values
    return { outcomes, curve: this.#tally.toCurve(), cappedCount: mode.cappedCount, progress }
  }
}
