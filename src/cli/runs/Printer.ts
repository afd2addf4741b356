/**
 * Shows the runs of a command, as text or as JSON: the report of a single run, a table of several runs, or a comparison
 * of variants. With `--out`, it also writes the pages that sum up several runs.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as StormWarning from "../../harness/checker/storm/StormWarning.ts"
import * as Rows from "../../harness/comparison/Rows.ts"
import { table } from "../../harness/comparison/Table.ts"
import * as Variant from "../../harness/comparison/Variant.ts"
import * as RunTable from "../../harness/report/RunTable.ts"
import { describeScenario } from "../../harness/report/ScenarioText.ts"
import { type Outline, summarise } from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as SetupLog from "../../node/runtime/diagnostics/SetupLog.ts"
import * as Words from "../../node/text/Words.ts"
import * as Folder from "../output/Folder.ts"
import * as RunFiles from "../output/RunFiles.ts"
import type { Result, Spec } from "./Job.ts"

/** The runs of one command line, or of one of its variants: they differ only in their seeds. */
export interface Series<Run extends Spec> {
  /** The run with this index, from 0. */
  readonly jobOf: (index: number) => Run
  /** The command that reproduces all these runs. */
  readonly command: string
  /** The folder for these runs; undefined if no files are wanted. */
  readonly folder: string | undefined
  /** Absent unless the command has `--vary`. */
  readonly variant?: Variant.Variant
}

/** A run that was printed. */
export interface PrintedRun extends RunTable.Run {
  /** The command that reproduces it. */
  readonly command: string
  readonly files: ReadonlyArray<Folder.Written>
  /** The text report; undefined if it is not to follow the table. */
  readonly report: ReadonlyArray<string> | undefined
  readonly hasDiverged: boolean
}

/** Whether a run is not valid, or not complete. */
export const isFailed = ({ outline: { complete, valid } }: RunTable.Run): boolean => valid !== true || !complete

/** How the runs are printed. */
export interface Options {
  /** The number of runs in each series. */
  readonly runs: number
  /** Lines to print before the first run. */
  readonly note: ReadonlyArray<string>
  /** Whether to print JSON: one object per run, and one for each summary. */
  readonly isJson: boolean
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
  /** With `--vary`: the command that reproduces all variants. */
  readonly comparisonCommand: string | undefined
}

/** Whether the command has a single run, and no `--vary`. That run gets a report instead of a row in a table. */
export const isOnlyRun = ({ runs }: Options, variant: Variant.Variant | undefined): boolean =>
  runs === 1 && variant === undefined

const print = (lines: ReadonlyArray<string>): Effect.Effect<void> =>
  lines.length === 0 ? Effect.void : Console.log(lines.join("\n"))

const printJson = (value: unknown): Effect.Effect<void> => print([JSON.stringify(value)])

/**
 * A table has no room for the warning of a storm, so the first such warning is logged. If a run on this thread has
 * already logged one, `SetupLog` skips this one. The worker threads of `simulate` log theirs separately.
 */
const warnOfStorm = ({ findings, seed }: Outline, variant: Variant.Variant | undefined): Effect.Effect<void> => {
  const text = StormWarning.textIn(findings)
  const prefix = variant === undefined ? "" : `${Variant.format(variant)}, `
  return text === undefined ? Effect.void : SetupLog.warn(`${prefix}seed ${seed}: ${text}`, StormWarning.kind)
}

/** The lines above the table of a series. */
const formatHeader = ({ scenario, workload }: Spec, outline: Outline): ReadonlyArray<string> => [
  ...Terminal.entry(`${workload}: `, describeScenario(scenario)),
  "",
  ...RunTable.header(outline)
]

/** Prints one run, and what explains it. The first run also gets the note and the table header. */
export const run = Effect.fnUntraced(function* (
  options: Options,
  { jobOf, variant }: Series<Spec>,
  { explanation, figures, outline, report }: Result,
  isFirst: boolean
) {
  const { isJson, note } = options
  const isOnly = isOnlyRun(options, variant)
  if (isJson) yield* printJson({ variant, ...outline })
  else if (isOnly) yield* print([...note, ...report])
  else {
    // The widths of a comparison's columns are known only at the end.
    if (variant === undefined) {
      const header = isFirst ? [...note, ...formatHeader(jobOf(0), outline)] : []
      yield* print([...header, RunTable.row({ outline, figures })])
    }
    yield* warnOfStorm(outline, variant)
  }
  if (explanation.length === 0) return
  const title = variant === undefined ? [] : Terminal.paragraph(`${Variant.format(variant)}, seed ${outline.seed}:`)
  // End with a blank line if table rows may follow.
  yield* (isJson ? Console.error : Console.log)(["", ...title, ...explanation, ...(isOnly ? [] : [""])].join("\n"))
})

/** A series, with those of its runs that have finished. */
interface Finished extends Series<Spec> {
  readonly printed: ReadonlyArray<PrintedRun>
}

const printSummaryAsJson = ({ printed, variant }: Finished): Effect.Effect<void> =>
  printJson({ variant, summary: summarise(printed.map(({ outline }) => outline)) })

const writeOverview = ({ runs }: Options, { command, folder, jobOf, printed }: Finished) =>
  folder === undefined || runs === 1 ? Effect.void : RunFiles.writeOverview(folder, printed, jobOf(0).scenario, command)

const summarizeSeries = Effect.fnUntraced(function* (options: Options, series: Finished) {
  const { isJson, runs } = options
  if (runs === 1) return
  const failed = series.printed.find(isFailed)
  if (isJson) yield* printSummaryAsJson(series)
  else if (failed?.report === undefined) yield* print(RunTable.footer(series.printed, runs))
  else yield* print([...RunTable.footer(series.printed, runs, failed.outline), "", ...failed.report])
  yield* writeOverview(options, series)
})

/** The report of the first failed run, if it is to follow the table. */
const formatFirstFailure = (all: ReadonlyArray<Finished>): ReadonlyArray<string> => {
  const { printed = [], variant = {} } = all.find((series) => series.printed.some(isFailed)) ?? {}
  const report = printed.find(isFailed)?.report
  return report === undefined
    ? []
    : ["", ...Terminal.paragraph(`The first failure, with ${Variant.format(variant)}:`), ...report]
}

const compareSeries = Effect.fnUntraced(function* (
  options: Options,
  all: Arr.NonEmptyReadonlyArray<Finished>,
  totalRuns: number
) {
  const { comparisonCommand: command = "", folder, isJson, note } = options
  const comparison = Rows.summarize(
    all[0].jobOf(0).workload,
    all.map(({ jobOf, printed, variant = {} }) => ({ variant, scenario: jobOf(0).scenario, runs: printed }))
  )
  const { length } = all.flatMap(({ printed }) => printed)
  const ending =
    length < totalRuns ? [`interrupted after ${Words.number(length)} of ${Words.number(totalRuns)} runs`] : []
  if (isJson) yield* Effect.forEach(all, printSummaryAsJson)
  else yield* print([...note, ...table(comparison), ...ending, ...formatFirstFailure(all)])
  yield* Effect.forEach(all, (series) => writeOverview(options, series))
  if (folder !== undefined) yield* RunFiles.writeComparison(folder, comparison, command)
})

/** Sums up the runs that have finished, which are in the order of their series, and says which files were written. */
export const summary = Effect.fnUntraced(function* (
  options: Options,
  all: ReadonlyArray<Series<Spec>>,
  printed: ReadonlyArray<PrintedRun>
) {
  const { folder, runs } = options
  const finished = Arr.zipWith(all, Arr.chunksOf(printed, runs), (series, some): Finished => ({
    ...series,
    printed: some
  }))
  if (!Arr.isArrayNonEmpty(finished)) return
  const [{ variant }] = finished
  yield* (
    variant !== undefined ? compareSeries(options, finished, all.length * runs) : summarizeSeries(options, finished[0])
  ).pipe(Effect.mapError((error) => Folder.notWritten(folder ?? "", error)))
  if (folder === undefined) return
  const written = printed.map(({ files }) => files)
  yield* Console.error(Folder.summarize(folder, written, isOnlyRun(options, variant)).join("\n"))
})
