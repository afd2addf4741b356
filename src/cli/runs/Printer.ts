/**
 * Shows the runs of a command, as text, JSON or CSV: the report of a single run, a table of several runs, or a
 * comparison of variants. With `--out`, it also writes the pages that sum up several runs.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as StormWarning from "../../harness/checker/storm/StormWarning.ts"
import * as Csv from "../../harness/comparison/Csv.ts"
import * as Rows from "../../harness/comparison/Rows.ts"
import * as Compared from "../../harness/comparison/Runs.ts"
import { table } from "../../harness/comparison/Table.ts"
import * as Variant from "../../harness/comparison/Variant.ts"
import { hasPassed } from "../../harness/report/ChallengeText.ts"
import type { Column } from "../../harness/report/Figure.ts"
import type { Parent } from "../../harness/report/page/Html.ts"
import { overview } from "../../harness/report/page/Overview.ts"
import * as RunTable from "../../harness/report/RunTable.ts"
import { clausesOf, describeCommon, type Subject } from "../../harness/report/ScenarioText.ts"
import { type Outline, type Run, summarise } from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as SetupLog from "../../node/runtime/diagnostics/SetupLog.ts"
import * as Words from "../../node/text/Words.ts"
import type { Format } from "../flags/OutputFlags.ts"
import type * as Vary from "../flags/Vary.ts"
import * as Folder from "../output/Folder.ts"
import * as RunFiles from "../output/RunFiles.ts"
import type { Result, Spec } from "./Job.ts"

/** The runs of one command line, or of one of its variants: they differ only in their seeds. */
export interface Series<Job extends Spec> {
  /** The run with this index, from 0. */
  readonly jobOf: (index: number) => Job
  /** The command that reproduces all these runs. */
  readonly command: string
  /** What their heading says about the nodes. */
  readonly subject: Subject
  /** The folder for these runs; undefined if no files are wanted. */
  readonly folder: string | undefined
  /** Undefined unless the command has `--vary`. */
  readonly variant?: Variant.Variant | undefined
}

/** A run that was printed. */
export interface PrintedRun extends Run {
  /** The command that reproduces it. */
  readonly command: string
  readonly files: ReadonlyArray<Folder.Written>
  /** The text report; undefined if it is not to follow the table. */
  readonly report: ReadonlyArray<string> | undefined
  readonly hasDiverged: boolean
}

/** Whether a run is not valid, is not complete, or has missed a limit of its challenge. */
export const isFailed = ({ outline }: Run): boolean => !hasPassed(outline)

/** How the runs are printed. */
export interface Options {
  /** The number of runs in each series. */
  readonly runs: number
  /** Lines to print before the first run. */
  readonly note: ReadonlyArray<string>
  readonly format: Format
  /** The columns of `--show`; undefined for those of the workload. */
  readonly show: ReadonlyArray<Column> | undefined
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
  readonly origin: Vary.Origin
}

/** Whether the command has a single run, and no `--vary`. That run gets a report instead of a row in a table. */
export const isOnlyRun = ({ runs }: Options, variant: Variant.Variant | undefined): boolean =>
  runs === 1 && variant === undefined

/** The link from a variant's page to the comparison, which lies `depth` folders above it. */
export const parentOf = (variant: Variant.Variant | undefined, depth: number): Parent | undefined =>
  variant && { variant: Variant.format(variant), href: `${"../".repeat(depth)}index.html` }

/** Prints lines to standard output. */
export const print = (lines: ReadonlyArray<string>): Effect.Effect<void> =>
  lines.length === 0 ? Effect.void : Console.log(lines.join("\n"))

const printJson = (value: unknown): Effect.Effect<void> => print([JSON.stringify(value)])

/** Warns of flags without effect, and of an interruption if the rows have fewer runs or values than were planned. */
export const addWarnings = (
  comparison: Rows.Comparison,
  origin: Vary.Origin,
  plannedCount: number
): Rows.Comparison => {
  const count = Rows.countRuns(comparison)
  const { of = "runs" } = comparison
  const interruption = `interrupted after ${Words.number(count)} of ${Words.number(plannedCount)} ${of}`
  return Rows.withWarnings(comparison, [
    ...Rows.findIneffective(comparison, origin),
    ...(count < plannedCount ? [interruption] : [])
  ])
}

const printWarnings = (warnings: ReadonlyArray<string>): Effect.Effect<void> =>
  Effect.forEach(warnings, (text) => Console.error(Terminal.entry("warning: ", text).join("\n")), { discard: true })

/** Prints the table of a comparison. JSON and CSV have no table, so its warnings go to standard error. */
export const printComparison = (format: Format, comparison: Rows.Comparison): Effect.Effect<void> =>
  format === "text" ? print(table(comparison)) : printWarnings(comparison.warnings)

/**
 * A table has no room for the warning of a storm, so the first such warning is logged. If a run on this thread has
 * already logged one, `SetupLog` skips this one. The worker threads of `simulate` log theirs separately.
 */
const warnOfStorm = ({ findings, seed }: Outline, variant: Variant.Variant | undefined): Effect.Effect<void> => {
  const text = StormWarning.textIn(findings)
  const prefix = variant === undefined ? "" : `${Variant.format(variant)}, `
  return text === undefined ? Effect.void : SetupLog.warn(`${prefix}seed ${seed}: ${text}`, StormWarning.kind)
}

const headingOf = ({ jobOf, subject }: Series<Spec>): string => describeCommon([clausesOf(jobOf(0).scenario, subject)])

/** Prints one run, and what explains it. The first run also gets the note and the table header. */
export const run = Effect.fnUntraced(function* (
  options: Options,
  series: Series<Spec>,
  done: Result,
  isFirst: boolean
) {
  const { format, note, show } = options
  const { explanation, outline, report } = done
  const { variant } = series
  const isOnly = isOnlyRun(options, variant)
  if (format === "json") yield* printJson({ variant, ...outline })
  else if (format === "text" && isOnly) yield* print([...note, ...report])
  else {
    // The columns of CSV, and the widths of a comparison's columns, are known only at the end.
    if (format === "text" && variant === undefined) {
      const columns = RunTable.columnsOf(outline, show)
      const heading = Terminal.entry(`${outline.workload}: `, headingOf(series))
      const header = isFirst ? [...note, ...heading, "", ...RunTable.header(outline, columns)] : []
      yield* print([...header, RunTable.row(done, columns)])
    }
    yield* warnOfStorm(outline, variant)
  }
  if (explanation.length === 0) return
  const title = variant === undefined ? [] : Terminal.paragraph(`${Variant.format(variant)}, seed ${outline.seed}:`)
  // End with a blank line if table rows may follow.
  const lines = ["", ...title, ...explanation, ...(isOnly ? [] : [""])]
  yield* (format === "text" ? Console.log : Console.error)(lines.join("\n"))
})

/** A series, with those of its runs that have finished. */
interface Finished extends Series<Spec> {
  readonly printed: Arr.NonEmptyReadonlyArray<PrintedRun>
}

const printFooter = ({ runs, show }: Options, { printed }: Finished): Effect.Effect<void> => {
  const { outline, report } = printed.find(isFailed) ?? {}
  const columns = RunTable.columnsOf(printed[0].outline, show)
  return print([
    ...RunTable.footer(printed, runs, { columns, shown: report && outline }),
    ...(report ? ["", ...report] : [])
  ])
}

/** The report of the first failed run, if it is to follow the table. */
const formatFirstFailure = (all: ReadonlyArray<Finished>): ReadonlyArray<string> => {
  const { printed = [], variant = {} } = all.find((series) => series.printed.some(isFailed)) ?? {}
  const report = printed.find(isFailed)?.report
  return report === undefined
    ? []
    : ["", ...Terminal.paragraph(`The first failure, with ${Variant.format(variant)}:`), ...report]
}

const resultsOf = (all: ReadonlyArray<Finished>): ReadonlyArray<Compared.Results> => {
  const mayUseTopology = all.some(({ subject }) => subject.mayUseTopology)
  return all.map(({ jobOf, printed, subject, variant = {} }) => ({
    variant,
    clauses: clausesOf(jobOf(0).scenario, { ...subject, mayUseTopology }),
    runs: printed
  }))
}

const printSummary = Effect.fnUntraced(function* (
  options: Options,
  all: Arr.NonEmptyReadonlyArray<Finished>,
  comparison: Rows.Comparison
) {
  const { format, note, origin, show } = options
  const { variant } = all[0]
  if (format === "csv") yield* Console.log(Csv.format(Compared.toLines(resultsOf(all), show)).slice(0, -1))
  else if (isOnlyRun(options, variant)) return
  else if (format === "json") {
    for (const series of all) {
      yield* printJson({ variant: series.variant, summary: summarise(series.printed.map(({ outline }) => outline)) })
    }
    // The objects of the runs have all other warnings.
    return yield* printWarnings(Rows.findIneffective(comparison, origin))
  } else if (variant === undefined) return yield* printFooter(options, all[0])
  else yield* print(note)
  yield* printComparison(format, comparison)
  if (format === "text") yield* print(formatFirstFailure(all))
})

const writeOverview = ({ runs, show }: Options, series: Finished) => {
  const { command, folder, printed, variant } = series
  if (folder === undefined || runs === 1) return Effect.void
  const html = overview({
    heading: headingOf(series),
    command,
    columns: RunTable.columnsOf(printed[0].outline, show),
    runs: printed,
    pageOf: (seed) => `${Folder.nameOfRun(seed)}/index.html`,
    parent: parentOf(variant, 1)
  })
  return RunFiles.writeIndex(folder, html)
}

const writePages = Effect.fnUntraced(function* (
  options: Options,
  folder: string,
  all: Arr.NonEmptyReadonlyArray<Finished>,
  comparison: Rows.Comparison
) {
  yield* Effect.forEach(all, (series) => writeOverview(options, series))
  if (all[0].variant === undefined) return
  const pageOf = (index: number): string => `${Folder.nameOfVariant(index)}/index.html`
  yield* RunFiles.writeComparison(folder, comparison, { ...options.origin, pageOf })
})

/** Sums up the runs that have finished, which are in the order of their series, and says which files were written. */
export const summary = Effect.fnUntraced(function* (
  options: Options,
  all: ReadonlyArray<Series<Spec>>,
  printed: ReadonlyArray<PrintedRun>
) {
  const { folder, origin, runs, show } = options
  const finished = Arr.zipWith(all, Arr.chunksOf(printed, runs), (series, some): Finished => ({
    ...series,
    printed: some
  }))
  if (!Arr.isArrayNonEmpty(finished)) return
  const [{ variant }] = finished
  // The challenges of a list may differ in their workloads.
  const workloads = Arr.dedupe(finished.map(({ jobOf }) => jobOf(0).workload))
  const compared = Compared.toComparison(Words.list(workloads), resultsOf(finished), show)
  const comparison = addWarnings(compared, origin, all.length * runs)
  yield* printSummary(options, finished, comparison)
  if (folder === undefined) return
  yield* Effect.mapError(writePages(options, folder, finished, comparison), (error) => Folder.notWritten(folder, error))
  const written = printed.map(({ files }) => files)
  yield* Console.error(Folder.summarize(folder, written, isOnlyRun(options, variant)).join("\n"))
})
