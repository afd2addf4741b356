/**
 * Follows values through a large cluster, by forwarding or in rounds, as the command `spread` does.
 *
 * There are no clients, meetings, repair or verdict. A node chooses its peers uniformly at random, unless you provide a
 * `Peers`, which gets the graph through `withTopology`. You may also provide a `Forwarding` policy, and `Settings` for
 * K. The same options always give the same result.
 *
 * @module
 * @since 0.12.0
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as EngineCheck from "../../node/runtime/setup/EngineCheck.ts"
import type { Curve } from "../checker/propagation/Curve.ts"
import * as Rows from "../comparison/Rows.ts"
import * as Variant from "../comparison/Variant.ts"
import type { Measure } from "../report/Statistics.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import type { Slice } from "./Cluster.ts"
import * as Figures from "./Figures.ts"
import * as Memory from "./Memory.ts"
import type { Options } from "./Options.ts"
import { headerLine, type Outcome, toLines } from "./Outcome.ts"
import * as Provided from "./Provided.ts"
import { run } from "./Run.ts"
import * as Summary from "./Summary.ts"
import { resolve } from "./Validation.ts"

export { csv, page, table } from "../comparison/Comparison.ts"
export type { Options, OwnGraph } from "./Options.ts"
export type { Outcome } from "./Outcome.ts"

/**
 * The result of a run.
 *
 * @category models
 * @since 0.12.0
 */
export interface Result {
  /** One for each value. */
  readonly outcomes: ReadonlyArray<Outcome>
  /**
   * The figures over all values: `coverage`, `coverage_median`, `reached_all`, `messages_per_node`, `arrival_mean`,
   * `arrival_last`, `hops`, `last_round`, `to_50_ms`, `to_99_ms` and `to_99_9_ms`. A figure that no value has is
   * absent. `coverage_median` is one number, which stands in its `mean`, `min` and `max`.
   */
  readonly figures: Readonly<Record<string, Measure>>
  readonly curve: Curve
  /**
   * How many values have ended only because, without the option `rounds`, a node is active for 1,000 rounds at most.
   *
   * @since 0.13.0
   */
  readonly cappedCount: number
}

const plan = Effect.fnUntraced(function* (given: Options) {
  const provided = yield* Provided.find
  return { options: yield* resolve(given, provided), provided }
})

const collect = Effect.fnUntraced(function* ({ options, provided }: Memory.Run) {
  yield* EngineCheck.check
  const slices: Array<ReadonlyArray<Outcome>> = []
  const keep = ({ outcomes }: Slice): Effect.Effect<void> => Effect.sync(() => void slices.push(outcomes))
  const { cappedCount, curve } = yield* run(options, keep, Provided.toAdapter(options, provided))
  return { outcomes: slices.flat(), curve, cappedCount }
})

/**
 * Sends values through a cluster, one after another, each from a random live node. A value that dies out is a result,
 * and no error. It fails if an option is invalid, if the run cannot fit the heap, or if a mode with rounds gets a
 * `Forwarding` policy. If the policy throws, the run dies with that exception.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schema from "effect/Schema"
 * import { Epidemic, Forwarding } from "maelstrom-gossip"
 *
 * const TwoHops = Forwarding.Forwarding.layer({
 *   header: Schema.Int,
 *   forward: ({ fanout, header: hops = 0 }) => ({ peers: hops < 2 ? fanout : 0, header: hops + 1 })
 * })
 *
 * const { outcomes } = await Effect.runPromise(
 *   Epidemic.spread({ node_count: 100_000, values: 5, fanout: 3 }).pipe(Effect.provide(TwoHops))
 * )
 * assert.equal(outcomes[0]?.reached, 1 + 3 + 9)
 * ```
 *
 * @category running
 * @since 0.12.0
 */
export const spread: (options?: Options) => Effect.Effect<Result, InvalidOptions> = Effect.fnUntraced(function* (
  options: Options = {}
) {
  const planned = yield* plan(options)
  yield* Memory.check([planned], { concurrentRunCount: 1 })
  const { cappedCount, curve, outcomes } = yield* collect(planned)
  return { outcomes, figures: Figures.measure(outcomes), curve, cappedCount }
})

/**
 * The options of a comparison: those of a run, and the alternatives.
 *
 * @category models
 * @since 0.12.0
 */
export interface CompareOptions<E, R> extends Options {
  /** Layers of `Forwarding`, `Peers` or `Settings`, by name. `Layer.empty` stands for plain fanout. */
  readonly layers: Readonly<Record<string, Layer.Layer<never, E, R>>>
  /**
   * The keys of the figures that the table and the CSV show, such as `to_99_9_ms`. Default: the usual figures.
   *
   * @since 0.13.0
   */
  readonly show?: ReadonlyArray<string>
}

/**
 * Runs {@link spread} with each layer, on the same seed and the same graph. A layer is built just before its run, and
 * released after it. `table`, `csv` and `page` show the result.
 *
 * @category running
 * @since 0.12.0
 */
export const compare: <E = never, R = never>(
  options: CompareOptions<E, R>
) => Effect.Effect<Rows.Detailed, E | InvalidOptions, R> = Effect.fnUntraced(function* <E, R>({
  layers,
  show,
  ...given
}: CompareOptions<E, R>) {
  const chosen =
    show &&
    (yield* Effect.mapError(
      Effect.fromResult(Figures.parse(show)),
      (reason) => new InvalidOptions({ message: `show: ${reason}` })
    ))
  const variants = Variant.grid([Variant.named("layer", layers ?? {})]).flatMap(({ texts, variant }) => {
    const layer = layers[texts.get("layer") ?? ""]
    return layer === undefined ? [] : [{ layer, variant }]
  })
  if (variants[0] === undefined) {
    return yield* new InvalidOptions({ message: "layers: name the layers to compare, as in layers: { plain, mine }" })
  }
  // An invalid option is refused before any layer is built.
  yield* resolve(given)
  const runVariant = Effect.fnUntraced(function* (variant: Variant.Variant) {
    const planned = yield* plan(given)
    // The values of all variants are kept until the end.
    yield* Memory.check(Arr.replicate(planned, variants.length), { concurrentRunCount: variants.length })
    const { outcomes, ...totals } = yield* collect(planned)
    return {
      options: planned.options,
      summary: Summary.make(variant, outcomes, totals),
      lines: toLines(variant, outcomes, chosen)
    }
  })
  const results = yield* Effect.forEach(variants, ({ layer, variant }) => Effect.provide(runVariant(variant), layer))
  const comparison = {
    ...Summary.toComparison(
      results.map(({ options }) => options),
      results.map(({ summary }) => summary),
      chosen
    ),
    lines: [headerLine(variants[0].variant, chosen), ...results.flatMap(({ lines }) => lines)]
  }
  return Rows.withWarnings(comparison, Rows.findIneffective(comparison))
})
