/**
 * Compares variants of a node, or of a scenario, on the same seeds. It gives the table and the page of `--vary`.
 *
 * @module
 * @since 0.11.0
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import type * as Node from "../../node/runtime/loop/Node.ts"
import type { Report } from "../checker/Report.ts"
import type { Scenario } from "../drivers/Scenario.ts"
import * as Simulation from "../drivers/simulation/Simulation.ts"
import type { Operation } from "../history/History.ts"
import * as RunTable from "../report/RunTable.ts"
import type { Workload } from "../workload/Workload.ts"
import { InvalidOptions } from "../world/ClusterError.ts"
import * as Page from "./Page.ts"
import * as Rows from "./Rows.ts"
import * as Variant from "./Variant.ts"

export type { Column, Comparison, Measure, Row } from "./Rows.ts"
export { table } from "./Table.ts"
export type { Variant } from "./Variant.ts"

/**
 * Options for a comparison. They are those of a simulation, but `parts`, `scenario` or both are records of named
 * alternatives. Every combination is a variant, such as `{ parts: "coin", scenario: "lossy" }`.
 *
 * @category models
 * @since 0.11.0
 */
export interface Options<E, R, Op extends Operation> {
  readonly parts: Node.Parts<E, R> | Readonly<Record<string, Node.Parts<E, R>>>
  readonly scenario: Scenario | Readonly<Record<string, Scenario>>
  /** Default: broadcast. */
  readonly workload?: Workload<Op>
  /** How many runs each variant gets, with consecutive seeds from the seed of its scenario. Default: 1. */
  readonly runs?: number
}

/** The alternatives of one option by name. An option that is not varied has one alternative, without a name. */
type Alternatives<A> = ReadonlyMap<string | undefined, A>

const parameterOf = (name: string, alternatives: Alternatives<unknown>): ReadonlyArray<Variant.Parameter> =>
  alternatives.has(undefined) ? [] : [{ name, values: [...alternatives.keys()].map(String) }]

const isScenario = (given: Scenario | Readonly<Record<string, Scenario>>): given is Scenario =>
  typeof given.node_count === "number"

const isParts = <E, R>(given: Options<E, R, never>["parts"]): given is Node.Parts<E, R> => Layer.isLayer(given)

/**
 * Simulates every variant, and sums up its runs. A run that is not valid is a result, and no error.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Comparison, Gossip, Scenario, Settings } from "maelstrom-gossip"
 *
 * const withFanout = (fanout: number) =>
 *   Layer.provide(Gossip.Gossip.layer, Settings.Settings.layer({ fanout, meeting_ms: 0, repair_interval_ms: 0 }))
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
) => Simulation.Simulated<Rows.Comparison, E, R | Node.Provided> = Effect.fnUntraced(function* <
  E,
  R,
  Op extends Operation
>({ runs = 1, workload, ...given }: Options<E, R, Op>) {
  if (!(Number.isInteger(runs) && runs > 0)) {
    return yield* new InvalidOptions({ message: `runs: is ${runs}; it must be an integer, at least 1` })
  }
  const allParts: Alternatives<Node.Parts<E, R>> = isParts(given.parts)
    ? new Map([[undefined, given.parts]])
    : new Map(Object.entries(given.parts))
  const scenarios: Alternatives<Scenario> = isScenario(given.scenario)
    ? new Map([[undefined, given.scenario]])
    : new Map(Object.entries(given.scenario))
  const parameters = [...parameterOf("parts", allParts), ...parameterOf("scenario", scenarios)]
  const variants = Variant.grid(parameters).flatMap(({ texts, variant }) => {
    const [parts, scenario] = [allParts.get(texts.get("parts")), scenarios.get(texts.get("scenario"))]
    return parts === undefined || scenario === undefined ? [] : [{ parts, scenario, variant }]
  })
  if (parameters.length === 0 || variants.length === 0) {
    const message = "parts or scenario must be a record of the alternatives to compare, as in parts: { plain, mine }"
    return yield* new InvalidOptions({ message })
  }
  const simulate = (parts: Node.Parts<E, R>, scenario: Scenario): Simulation.Simulated<Report, E, R | Node.Provided> =>
    workload === undefined
      ? Simulation.simulate({ parts, scenario })
      : Simulation.simulate({ parts, scenario, workload })
  const results = yield* Effect.forEach(variants, ({ parts, scenario, variant }) =>
    Effect.forEach(Array.from({ length: runs }), (_, index) =>
      Effect.map(simulate(parts, { ...scenario, seed: scenario.seed + index }), RunTable.runOf)
    ).pipe(Effect.map((done): Rows.Results => ({ variant, scenario, runs: done })))
  )
  return Rows.summarize(workload?.name ?? "broadcast", results)
})

/**
 * Renders a comparison as one self-contained HTML file, with a table and a chart of every figure.
 *
 * @category formatting
 * @since 0.11.0
 */
export const page = (comparison: Rows.Comparison): string => Page.render(comparison)
