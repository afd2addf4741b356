/**
 * The figures of `spread`: what each measures of one value, and how it sums up many values.
 */
import * as Result from "effect/Result"
import type { Column } from "../report/Figure.ts"
import { type Measure, statistics } from "../report/Statistics.ts"
import type { Field, Outcome } from "./Outcome.ts"

/** A figure, and how it sums up the values that have it. */
export interface Definition extends Column, Field {
  /** Default: the mean, with its standard error. */
  readonly measure?: (numbers: ReadonlyArray<number>) => Measure
}

const measureMean = (numbers: ReadonlyArray<number>): Measure => {
  const { length: runs } = numbers
  const plain = { ...statistics(numbers), runs }
  if (runs < 2) return plain
  const variance = numbers.reduce((sum, number) => sum + (number - plain.mean) ** 2, 0) / (runs - 1)
  return { ...plain, standardError: Math.sqrt(variance / runs) }
}

/**
 * The median, which stands in the fields `mean`, `min` and `max`. Of two middle numbers it takes the lower: if half of
 * the values die out, the mean of those two would describe no value.
 */
const measureMedian = (numbers: ReadonlyArray<number>): Measure => {
  const median = Float64Array.from(numbers).toSorted()[(numbers.length - 1) >> 1] ?? 0
  return { mean: median, min: median, max: median, runs: numbers.length }
}

const coverageOf = ({ live, reached }: Outcome): number => reached / live

/** Whether a value has reached all live nodes. */
export const isEverywhere = ({ live, reached }: Outcome): boolean => reached === live

/** All figures. */
export const definitions: ReadonlyArray<Definition> = [
  { key: "coverage", label: "coverage, mean", unit: "share", of: coverageOf },
  { key: "coverage_median", label: "coverage, median", unit: "share", of: coverageOf, measure: measureMedian },
  { key: "messages_per_node", label: "messages per node", unit: "ratio", of: ({ live, messages }) => messages / live },
  { key: "arrival_mean", label: "arrival, mean", unit: "ms", of: ({ mean_ms }) => mean_ms },
  { key: "arrival_last", label: "arrival, last", unit: "ms", of: ({ last_ms }) => last_ms },
  { key: "reached_all", label: "reached all, share", unit: "share", of: (outcome) => Number(isEverywhere(outcome)) },
  { key: "hops", label: "hops", unit: "ratio", of: ({ hops }) => hops },
  { key: "last_round", label: "last round", unit: "ratio", of: ({ last_round }) => last_round },
  { key: "to_50_ms", label: "time to 50 %", unit: "ms", of: ({ to_50_ms }) => to_50_ms },
  { key: "to_99_ms", label: "time to 99 %", unit: "ms", of: ({ to_99_ms }) => to_99_ms },
  { key: "to_99_9_ms", label: "time to 99.9 %", unit: "ms", of: ({ to_99_9_ms }) => to_99_9_ms }
]

const find = (key: string): Result.Result<Definition, string> => {
  const found = definitions.find((one) => one.key === key)
  if (found !== undefined) return Result.succeed(found)
  const keys = definitions.map((one) => one.key).join(", ")
  return Result.fail(`${JSON.stringify(key)} is no figure; the keys are ${keys}`)
}

/** The figures with these keys. Fails with the reason if a key is unknown. */
export const parse = (keys: ReadonlyArray<string>): Result.Result<ReadonlyArray<Definition>, string> =>
  Result.all([...new Set(keys)].map(find))

/** Sums up each figure over the values that have it, by key. A figure that no value has is left out. */
export const measure = (outcomes: ReadonlyArray<Outcome>): Readonly<Record<string, Measure>> =>
  Object.fromEntries(
    definitions.flatMap(({ key, measure: sumUp = measureMean, of }) => {
      const numbers = outcomes.map(of).filter((number) => number !== undefined)
      return numbers.length === 0 ? [] : [[key, sumUp(numbers)]]
    })
  )
