/**
 * The JSON output of a run (its outline), and the summary of several runs: mean, minimum and maximum of every figure.
 */
import * as Predicate from "effect/Predicate"
import type * as Report from "../checker/Report.ts"
import { mean } from "../checker/propagation/Spread.ts"
import * as Traced from "./Traced.ts"

const generalOutline = ({
  history: { crashes = {}, overload, storm },
  scenario,
  verdict,
  workload
}: Report.Report) => ({
  seed: scenario.seed,
  workload,
  ...verdict,
  ...(Object.keys(crashes).length === 0 ? {} : { crashes }),
  ...(overload === undefined ? {} : { overload }),
  ...(storm === undefined ? {} : { storm })
})

const broadcastOutline = (report: Traced.TracedReport) => {
  const { forgotten, healing, spread, verdict } = report
  return {
    ...generalOutline(report),
    set: { ...verdict.set, forgotten_count: forgotten.length, forgotten },
    spread,
    healing
  }
}

/** The fields of a run's JSON output that all workloads have. */
export type Outline = ReturnType<typeof generalOutline>

/** The JSON output of a run: its report without the history, and without the figures of a trace that failed. */
export const outline = (report: Report.Report): Outline => {
  const tracedReport = Traced.ifTraceable(report)
  return tracedReport === undefined ? generalOutline(report) : broadcastOutline(tracedReport)
}

/** The dotted paths of all numbers and booleans in `A`, skipping arrays. */
type PathIn<A> = {
  [Name in keyof A & string]: NonNullable<A[Name]> extends ReadonlyArray<unknown>
    ? never
    : NonNullable<A[Name]> extends object
      ? `${Name}.${PathIn<NonNullable<A[Name]>>}`
      : Name
}[keyof A & string]

/** The path of a figure in the JSON output of a broadcast run, such as `net.servers.msgs_per_op`. */
export type FigurePath = PathIn<Omit<ReturnType<typeof broadcastOutline>, "seed" | "workload">>

/** One figure over several runs. */
export interface Statistics {
  readonly mean: number
  readonly min: number
  readonly max: number
}

/**
 * All figures over several runs. A figure is missing if no run has it, such as the latency of stable values when there
 * were none.
 */
export type Summary = { readonly [Path in FigurePath]?: Statistics }

const numbersIn = (value: unknown, path: ReadonlyArray<string> = []): ReadonlyArray<readonly [string, number]> => {
  if (typeof value === "number") return [[path.join("."), value]]
  if (typeof value === "boolean") return [[path.join("."), value ? 1 : 0]]
  if (!Predicate.isObject(value) || Array.isArray(value)) return []
  return Object.entries(value).flatMap(([name, member]) => numbersIn(member, [...path, name]))
}

/** Sums up the numbers of some runs. With `reduce`, because there may be more than `Math.min` accepts arguments. */
export const statistics = (numbers: ReadonlyArray<number>): Statistics => ({
  mean: mean(numbers),
  min: numbers.reduce((least, number) => Math.min(least, number), Infinity),
  max: numbers.reduce((most, number) => Math.max(most, number), -Infinity)
})

/** Removes the coverage of a run that was aborted early. It only shows how far the values happened to get. */
const withoutEarlyCoverage = (run: Outline): Outline => {
  if (run.convergence_checked !== false || !("spread" in run) || !Predicate.isObject(run.spread)) return run
  const changed = { ...run, spread: { ...run.spread, coverage: undefined } }
  return changed
}

/** Mean, minimum and maximum of each figure over the runs that have it; true counts as 1 and false as 0. */
export const summarise = (outlines: ReadonlyArray<Outline>): Summary => {
  // A run that sent no message of some type counts as 0 there, not as a run that lacks the figure.
  const none = Object.fromEntries(outlines.flatMap(({ by_type }) => Object.keys(by_type)).map((type) => [type, 0]))
  const columns = new Map<string, Array<number>>()
  // If all runs were aborted early, their coverage stays, so that the JSON output keeps this field.
  const hasWholeRun = outlines.some(({ convergence_checked }) => convergence_checked !== false)
  const counted = hasWholeRun ? outlines.map(withoutEarlyCoverage) : outlines
  for (const { by_type, convergence_checked: _isChecked, seed: _seed, ...rest } of counted) {
    for (const [path, number] of numbersIn({ ...rest, by_type: { ...none, ...by_type } })) {
      const column = columns.get(path)
      if (column === undefined) columns.set(path, [number])
      else column.push(number)
    }
  }
  return Object.fromEntries([...columns].map(([path, numbers]) => [path, statistics(numbers)]))
}
