/**
 * Compares variants of a node, or of a scenario, on the same seeds. It gives the table and the page of `--vary`.
 *
 * @module
 * @since 0.11.0
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Result from "effect/Result"
import type * as Node from "../../node/runtime/loop/Node.ts"
import type { Report } from "../checker/Report.ts"
import type { Scenario } from "../drivers/Scenario.ts"
import * as RunOptions from "../drivers/simulation/RunOptions.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import type { Operation } from "../history/History.ts"
import * as Column from "../report/Column.ts"
import { clausesOf } from "../report/ScenarioText.ts"
import * as Summary from "../report/Summary.ts"
import { broadcast } from "../workload/Broadcast.ts"
import type { Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as Csv from "./Csv.ts"
import * as Page from "./Page.ts"
import * as Rows from "./Rows.ts"
import * as Runs from "./Runs.ts"
import * as Variant from "./Variant.ts"

export type { Curve } from "../checker/propagation/Curve.ts"
export type { Column } from "../report/Figure.ts"
export type { Measure } from "../report/Statistics.ts"
export type { Comparison, Detailed, Row } from "./Rows.ts"
export { table } from "./Table.ts"
export type { Variant } from "./Variant.ts"

/**
 * Options for a comparison. They are those of a simulation, but `parts`, `scenario` or both are records of named
 * alternatives. Every combination is a variant, such as `{ parts: "coin", scenario: "lossy" }`.
 *
 * @category models
 * @since 0.11.0
 */
export interface Options<E, R, Op extends Operation> extends Omit<
  Simulation.Options<never, E, R>,
  "parts" | "scenario"
> {
  readonly parts: Node.Parts<E, R> | Readonly<Record<string, Node.Parts<E, R>>>
  readonly scenario: Scenario | Readonly<Record<string, Scenario>>
  /** Default: broadcast. */
  readonly workload?: Workload<Op>
  /** How many runs each variant gets, with consecutive seeds from the seed of its scenario. Default: 1. */
  readonly runs?: number
  /**
   * The keys of the figures that the table shows, such as `hops`. Default: the usual figures of the workload.
   *
   * @since 0.12.0
   */
  readonly show?: ReadonlyArray<string>
}

const isScenario = (given: Scenario | Readonly<Record<string, Scenario>>): given is Scenario =>
  typeof given.node_count === "number"

const isParts = <E, R>(given: Options<E, R, never>["parts"]): given is Node.Parts<E, R> => Layer.isLayer(given)

/** Every combination of the named parts and scenarios. */
const variantsOf = <E, R>({ parts, scenario }: Pick<Options<E, R, never>, "parts" | "scenario">) =>
  Variant.grid([
    ...(isParts(parts) ? [] : [Variant.named("parts", parts)]),
    ...(isScenario(scenario) ? [] : [Variant.named("scenario", scenario)])
  ]).flatMap(({ texts, variant }) => {
    const oneParts = isParts(parts) ? parts : parts[texts.get("parts") ?? ""]
    const oneScenario = isScenario(scenario) ? scenario : scenario[texts.get("scenario") ?? ""]
    return texts.size > 0 && oneParts && oneScenario ? [{ parts: oneParts, scenario: oneScenario, variant }] : []
  })

/**
 * Simulates every variant, and sums up its runs. A run that is not valid is a result, and no error. The options of all
 * variants are checked before the first run.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Comparison, Gossip, Scenario, Settings } from "maelstrom-gossip"
 *
 * const withFanout = (fanout: number) =>
 *   Layer.provide(Gossip.Gossip.layer, Settings.Settings.layer({ fanout }, "plain"))
 *
 * const comparison = await Effect.runPromise(
 *   Comparison.compare({ parts: { 1: withFanout(1), 4: withFanout(4) }, scenario: Scenario.defaults, runs: 3 })
 * )
 * assert.deepEqual(comparison.rows[1]?.variant, { parts: 4 })
 * assert.equal(comparison.rows[1]?.figures["coverage"]?.mean, 1)
 * ```
 *
 * @category running
 * @since 0.11.0
 */
export const compare: <E = never, R = never, Op extends Operation = Operation>(
  options: Options<E, R, Op>
) => Simulation.Simulated<Rows.Detailed, E, R | Node.Provided> = Effect.fnUntraced(function* <
  E,
  R,
  Op extends Operation
>({ runs = 1, show, workload, ...given }: Options<E, R, Op>) {
  if (!(Number.isInteger(runs) && runs > 0)) {
    return yield* new InvalidOptions({ message: `runs: is ${runs}; it must be an integer, at least 1` })
  }
  const chosen = show && Column.parse(show)
  if (chosen && Result.isFailure(chosen)) return yield* new InvalidOptions({ message: `show: ${chosen.failure}` })
  const variants = variantsOf<E, R>(given)
  if (variants.length === 0) {
    const message = "parts or scenario must be a record of the alternatives to compare, as in parts: { plain, mine }"
    return yield* new InvalidOptions({ message })
  }
  for (const { scenario, variant } of variants) {
    const options = { ...given, scenario }
    yield* Effect.mapError(
      workload === undefined ? RunOptions.resolve(options, broadcast) : RunOptions.resolve(options, workload),
      ({ message }) => new InvalidOptions({ message: Variant.prefix(variant) + message })
    )
  }
  const simulate = (parts: Node.Parts<E, R>, scenario: Scenario): Simulation.Simulated<Report, E, R | Node.Provided> =>
    workload === undefined
      ? Simulation.simulate({ ...given, parts, scenario })
      : Simulation.simulate({ ...given, parts, scenario, workload })
  const { name, topology: mayUseTopology } = workload ?? broadcast
  const results = yield* Effect.forEach(variants, ({ parts, scenario, variant }) =>
    Effect.forEach(Array.from({ length: runs }), (_, index) =>
      Effect.map(simulate(parts, { ...scenario, seed: scenario.seed + index }), Summary.runOf)
    ).pipe(
      Effect.map((done): Runs.Results => ({
        variant,
        clauses: clausesOf(scenario, { settings: [], mayUseTopology }),
        runs: done
      }))
    )
  )
  const comparison = { ...Runs.toComparison(name, results, chosen?.success), lines: Runs.toLines(results) }
  return Rows.withWarnings(comparison, Rows.findIneffective(comparison))
})

/**
 * Formats the single runs or values of a comparison as CSV, as `--csv` does. A text never becomes a formula.
 *
 * @category formatting
 * @since 0.12.0
 */
export const csv = ({ lines }: Rows.Detailed): string => Csv.format(lines)

/**
 * Renders a comparison as one self-contained HTML file, with a table, the infection curves, and a chart of every
 * figure.
 *
 * @category formatting
 * @since 0.11.0
 */
export const page = (comparison: Rows.Comparison): string => Page.render(comparison)
