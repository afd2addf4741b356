/**
 * Follows values through a large cluster, by forwarding alone, as the command `spread` does.
 *
 * It runs the node's own `Peers` and `Forwarding`, and nothing else: there are no clients, meetings, repair or verdict.
 * Both services are optional. On a graph, the default is `Peers.layerTopology`, and a `Peers` gets the graph through
 * `withTopology`. The same options always give the same result.
 *
 * @module
 * @since 0.12.0
 */
import * as Effect from "effect/Effect"
import type * as Layer from "effect/Layer"
import * as EngineCheck from "../../node/runtime/setup/EngineCheck.ts"
import type { Curve } from "../checker/propagation/Curve.ts"
import * as Rows from "../comparison/Rows.ts"
import * as Variant from "../comparison/Variant.ts"
import type { Measure } from "../report/Statistics.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import type { Options, Resolved } from "./Options.ts"
import { headerLine, type Outcome, toComparison, toLines, toRow } from "./Outcome.ts"
import { run } from "./Run.ts"
import { resolve } from "./Validation.ts"

export { csv, page, table } from "../comparison/Comparison.ts"
export type { Options } from "./Options.ts"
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
   * `arrival_last` and `hops`. `coverage_median` is one number, which stands in its `mean`, `min` and `max`.
   */
  readonly figures: Readonly<Record<string, Measure>>
  readonly curve: Curve
}

const collect = Effect.fnUntraced(function* (options: Resolved) {
  yield* EngineCheck.check
  const slices: Array<ReadonlyArray<Outcome>> = []
  const curve = yield* run(options, ({ outcomes }) => Effect.sync(() => void slices.push(outcomes)))
  return { outcomes: slices.flat(), curve }
})

/**
 * Sends values through a cluster, one after another, each from a random live node. A value that dies out is a result,
 * and no error. It fails if an option is invalid, or if the cluster cannot fit the heap. If the policy throws, the run
 * dies with that exception.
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
  const { curve, outcomes } = yield* collect(yield* resolve(options))
  return { outcomes, figures: toRow({}, outcomes, curve).figures, curve }
})

/**
 * The options of a comparison: those of a run, and the alternatives.
 *
 * @category models
 * @since 0.12.0
 */
export interface CompareOptions<E, R> extends Options {
  /** Layers of `Forwarding`, `Peers` or both, by name. `Layer.empty` stands for plain fanout. */
  readonly layers: Readonly<Record<string, Layer.Layer<never, E, R>>>
}

/**
 * Runs {@link spread} with each layer, on the same seed and the same graph. `table`, `csv` and `page` show the result.
 *
 * @category running
 * @since 0.12.0
 */
export const compare: <E = never, R = never>(
  options: CompareOptions<E, R>
) => Effect.Effect<Rows.Detailed, E | InvalidOptions, R> = Effect.fnUntraced(function* <E, R>({
  layers,
  ...given
}: CompareOptions<E, R>) {
  const options = yield* resolve(given)
  const variants = Variant.grid([Variant.named("layer", layers ?? {})]).flatMap(({ texts, variant }) => {
    const layer = layers[texts.get("layer") ?? ""]
    return layer === undefined ? [] : [{ layer, variant }]
  })
  if (variants[0] === undefined) {
    return yield* new InvalidOptions({ message: "layers: name the layers to compare, as in layers: { plain, mine }" })
  }
  const results = yield* Effect.forEach(variants, ({ layer, variant }) =>
    Effect.map(Effect.provide(collect(options), layer), ({ curve, outcomes }) => ({
      row: toRow(variant, outcomes, curve),
      lines: toLines(variant, outcomes)
    }))
  )
  const comparison = {
    ...toComparison(
      [options],
      results.map(({ row }) => row)
    ),
    lines: [headerLine(variants[0].variant), ...results.flatMap(({ lines }) => lines)]
  }
  return Rows.withWarnings(comparison, Rows.findIneffective(comparison))
})
