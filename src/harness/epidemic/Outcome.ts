/**
 * The outcome of one value of `spread`, and its line in the CSV.
 */
import type * as Csv from "../comparison/Csv.ts"
import type { Variant } from "../comparison/Variant.ts"

/**
 * How far one value got, and at what cost.
 *
 * @category models
 * @since 0.12.0
 */
export interface Outcome {
  /** The values are 0, 1, 2, … */
  readonly value: number
  /** How many nodes were alive. */
  readonly live: number
  /** How many nodes got the value, the first node included. */
  readonly reached: number
  /** How many messages were sent, including those that were lost or went to a dead node. */
  readonly messages: number
  /** The mean time of arrival among the nodes that were reached. The first node has the time 0. */
  readonly mean_ms: number
  /** The last time of arrival. */
  readonly last_ms: number
  /** The largest hop at which a node got the value. The first node has hop 0. */
  readonly hops: number
  /**
   * The largest round from which a node is active. The mode `forward` has none.
   *
   * @since 0.13.0
   */
  readonly last_round?: number
  /**
   * The time of arrival number ⌈0.5 × `live`⌉. Absent if the value reached fewer nodes.
   *
   * @since 0.13.0
   */
  readonly to_50_ms?: number
  /**
   * The same for 99 % of the live nodes.
   *
   * @since 0.13.0
   */
  readonly to_99_ms?: number
  /**
   * The same for 99.9 % of the live nodes.
   *
   * @since 0.13.0
   */
  readonly to_99_9_ms?: number
}

/** A number that a value may have. */
export interface Field {
  readonly key: string
  readonly of: (outcome: Outcome) => number | undefined
}

const names: ReadonlyArray<keyof Outcome> = [
  "live",
  "reached",
  "messages",
  "mean_ms",
  "last_ms",
  "hops",
  "last_round",
  "to_50_ms",
  "to_99_ms",
  "to_99_9_ms"
]

const ownFields: ReadonlyArray<Field> = names.map((key) => ({ key, of: (outcome) => outcome[key] }))

/** The header of the CSV. */
export const headerLine = (variant: Variant, fields = ownFields): Csv.Line => [
  ...Object.keys(variant),
  "value",
  ...fields.map(({ key }) => key)
]

/** The lines of the CSV for these values. */
export const toLines = (
  variant: Variant,
  outcomes: ReadonlyArray<Outcome>,
  fields = ownFields
): ReadonlyArray<Csv.Line> =>
  outcomes.map((outcome) => [...Object.values(variant), outcome.value, ...fields.map(({ of }) => of(outcome))])
