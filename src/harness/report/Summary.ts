/**
 * The JSON output of a run (its outline), and the summary of several runs: mean, minimum and maximum of every figure.
 *
 * {@link countsFor} decides which runs count for a figure, for every table, page and JSON summary.
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import { isPassed } from "../checker/Judgement.ts"
import type { Curve } from "../checker/propagation/Curve.ts"
import * as Reach from "../checker/propagation/Reach.ts"
import type { Spread } from "../checker/propagation/Spread.ts"
import * as Report from "../checker/Report.ts"
import type * as Challenge from "./ChallengeText.ts"
import type { Figure } from "./Figure.ts"
import * as Figures from "./Figures.ts"
import { type Measure, type Statistics, statistics } from "./Statistics.ts"
import * as Traced from "./Traced.ts"

const generalOutline = (report: Report.Report) => {
  const {
    history: { crashes = {}, overload, storm },
    scenario,
    verdict,
    workload
  } = report
  const messages_per_broadcast = Figures.messagesPerBroadcast(report)
  const why_untraceable = Report.isBroadcast(report) ? report.whyUntraceable : undefined
  return {
    seed: scenario.seed,
    workload,
    ...verdict,
    ...(messages_per_broadcast === undefined ? {} : { messages_per_broadcast }),
    ...(why_untraceable === undefined ? {} : { why_untraceable }),
    ...(Object.keys(crashes).length === 0 ? {} : { crashes }),
    ...(overload === undefined ? {} : { overload }),
    ...(storm === undefined ? {} : { storm })
  }
}

const broadcastOutline = (report: Traced.TracedReport) => {
  const { forgotten, healing, spread, verdict } = report
  return {
    ...generalOutline(report),
    set: { ...verdict.set, forgotten_count: forgotten.length, forgotten },
    spread,
    healing
  }
}

/** The fields of a run's JSON output that all workloads have, `spread` if its values can be traced, and `challenge`. */
export type Outline = ReturnType<typeof generalOutline> & {
  readonly spread?: Spread
  readonly challenge?: Challenge.Outcome
}

/** The JSON output of a run: its report without the history, and without the figures of a trace that failed. */
export const outline = (report: Report.Report): Outline => {
  const tracedReport = Traced.ifTraceable(report)
  return tracedReport === undefined ? generalOutline(report) : broadcastOutline(tracedReport)
}

/** What a summary needs of a run. It is plain data, so a worker thread can send it. */
export interface Run {
  readonly outline: Outline
  readonly figures: ReadonlyArray<Figure>
  /** Undefined unless the run has a coverage. */
  readonly curve?: Curve | undefined
}

/** Reduces the report of a run to what a summary needs. */
export const runOf = (report: Report.Report): Run => {
  const traced = Traced.ifMeasurable(report)
  const curve = traced && Reach.toCurve(Reach.ofSurvivors(traced.courses, traced.history))
  return { outline: outline(report), figures: Figures.of(report), curve }
}

/** The figures of the verdict, and those of the checkers that count anomalies. More time would not have undone them. */
const provenByAborted = new Set([
  "valid",
  "complete",
  "challenge.passed",
  "defect_count",
  "anomalies",
  "duplicated",
  "lost",
  "wrong"
])

/**
 * Whether a run counts for a figure in a summary. `name` is the figure's key, such as `checker.lost`, or its path in
 * JSON, such as `set.lost_count`.
 *
 * - Stable latency counts only the values that arrived, so the more values a run loses, the better it would look.
 * - An aborted run stops early, so it would look cheap and quick.
 * - A figure on the workload does not count if the run's own report leaves it out.
 */
export const countsFor = (run: Outline, name: string): boolean => {
  if (/^(set\.)?stable_latenc/.test(name)) return isPassed(run)
  const { messages_per_broadcast, spread } = run
  if (
    name.startsWith("spread.") &&
    spread &&
    Figures.hadNothingToSpread(spread, messages_per_broadcast !== undefined)
  ) {
    return false
  }
  const [, ofWorkload] = /^(?:checker|figures|set|ids|counter|spread)\.(.+?)(?:_count)?$/.exec(name) ?? []
  if (ofWorkload !== undefined && (run.storm !== undefined || Figures.unproven(run).includes(ofWorkload))) return false
  return run.failures === undefined || provenByAborted.has(ofWorkload ?? name)
}

/** The figures of a run for which it counts. */
export const countedFigures = (run: Run): ReadonlyArray<Figure> =>
  run.figures.filter(({ key }) => countsFor(run.outline, key))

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

/** All figures over several runs, by their paths in JSON. A figure is missing if no run counts for it. */
export type Summary = { readonly [Path in FigurePath]?: Statistics }

const numbersIn = (value: unknown, path: ReadonlyArray<string> = []): ReadonlyArray<readonly [string, number]> => {
  if (typeof value === "number") return [[path.join("."), value]]
  if (typeof value === "boolean") return [[path.join("."), value ? 1 : 0]]
  if (!Predicate.isObject(value) || Array.isArray(value)) return []
  return Object.entries(value).flatMap(([name, member]) => numbersIn(member, [...path, name]))
}

/** Sums up each figure over the runs that count for it, by key. */
export const measures = (runs: ReadonlyArray<Run>): Readonly<Record<string, Measure>> =>
  Record.map(
    Arr.groupBy(runs.flatMap(countedFigures), ({ key }) => key),
    (same) => ({
      ...statistics(same.map(({ value }) => value)),
      runs: same.length,
      ...(same.some(({ isOfSomeValues }) => isOfSomeValues) && { isOfSomeValues: true })
    })
  )

/** Like {@link measures}, for every number of the JSON output; true counts as 1 and false as 0. */
export const summarise = (outlines: ReadonlyArray<Outline>): Summary => {
  // A run that sent no message of some type counts as 0 there, not as a run that lacks the figure.
  const none = Object.fromEntries(outlines.flatMap(({ by_type }) => Object.keys(by_type)).map((type) => [type, 0]))
  const columns = new Map<string, Array<number>>()
  for (const run of outlines) {
    const { by_type, convergence_checked: _isChecked, seed: _seed, ...rest } = run
    for (const [path, number] of numbersIn({ ...rest, by_type: { ...none, ...by_type } })) {
      if (countsFor(run, path)) columns.getOrInsert(path, []).push(number)
    }
  }
  return Object.fromEntries([...columns].map(([path, numbers]) => [path, statistics(numbers)]))
}
