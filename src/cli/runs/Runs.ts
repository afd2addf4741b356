/**
 * Executes the runs of a command, prints them in seed order, and summarizes them if there are several.
 */
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Runtime from "effect/Runtime"
import * as Stream from "effect/Stream"
import * as StormWarning from "../../harness/checker/storm/StormWarning.ts"
import * as RunTable from "../../harness/report/RunTable.ts"
import { type Outline, summarise } from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import { describeScenario } from "../../harness/report/ScenarioText.ts"
import * as SetupLog from "../../node/runtime/diagnostics/SetupLog.ts"
import * as Folder from "../output/Folder.ts"
import type { Result, Spec, OnProgress } from "./Job.ts"
import * as Process from "../Process.ts"
import * as Progress from "./Progress.ts"
import * as RunFiles from "../output/RunFiles.ts"

/** At least one run was invalid or incomplete. */
export class RunFailed extends Data.TaggedError("RunFailed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  /** The message has already been printed. */
  override readonly [Runtime.errorReported] = false
}

/** The nodes could not be run: exit code 3. */
class NotRun extends Data.TaggedError("NotRun")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** A run that was printed. */
interface PrintedRun extends RunTable.Run {
  /** The command that reproduces it. */
  readonly command: string
  readonly files: ReadonlyArray<Folder.Written>
  /** The text report; undefined if it is not to follow the table. */
  readonly report: ReadonlyArray<string> | undefined
  readonly hasDiverged: boolean
}

const isFailed = ({ outline: { complete, valid } }: PrintedRun): boolean => valid !== true || !complete

/** Reports the failed runs, and fails if there are any. */
const conclude = Effect.fnUntraced(function* (
  printed: ReadonlyArray<PrintedRun>,
  isOnly: boolean,
  time: Progress.Time
) {
  const failed = printed.filter(isFailed)
  const [first] = failed
  if (first === undefined) return
  const which = isOnly ? "the run is" : `${failed.length} of ${printed.length} runs are`
  const isRepeatable = time === "virtual" && !printed.some(({ hasDiverged }) => hasDiverged)
  const again = isRepeatable ? `repeats ${isOnly ? "it" : "the first"}` : "tries again"
  const message = `${which} not valid and complete; this ${again}:\n  ${first.command}`
  yield* Console.error(message)
  const hasRun = printed.every(({ outline: { failures = [] } }) => failures.every((failure) => failure.hasRun))
  return yield* hasRun ? new RunFailed({ message }) : new NotRun({ message })
})

/** How the runs are executed and printed. */
export interface Options<Run extends Spec, E, R> {
  readonly runs: number
  /** Prepares `count` parallel workers. Returns a function that executes one run. */
  readonly start: (
    count: number
  ) => Effect.Effect<(run: Run, onProgress: OnProgress) => Effect.Effect<Result, E, R>, never, R>
  /** The number of runs to execute in parallel. */
  readonly threads: number
  /** Whether the runs use virtual or real time. */
  readonly time: Progress.Time
  /** Whether the report of the first failed run follows the table of several runs. Default: false. */
  readonly showsFirstFailure?: boolean
  /** Lines to print before the first run. */
  readonly note: ReadonlyArray<string>
  /** Whether to print JSON: one object per run, and one for the summary. */
  readonly isJson: boolean
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
  /** The command that reproduces all runs. */
  readonly command: string
}

/**
 * A table has no room for the warning of a storm, so the first such warning is logged. If a run on this thread has
 * already logged one, `SetupLog` skips this one. The worker threads of `simulate` log theirs separately.
 */
const warnOfStorm = ({ findings, seed }: Outline): Effect.Effect<void> => {
  const text = StormWarning.textIn(findings)
  return text === undefined ? Effect.void : SetupLog.warn(`seed ${seed}: ${text}`, StormWarning.kind)
}

/** Prints a full report for a single run, and a table for several. */
const printer = (
  { folder, isJson, note, runs }: Pick<Options<Spec, never, never>, "folder" | "isJson" | "note" | "runs">,
  { scenario: given, workload }: Spec
) => {
  const scenario = Terminal.entry(`${workload}: `, describeScenario(given))
  const print = (lines: ReadonlyArray<string>) => (lines.length === 0 ? Effect.void : Console.log(lines.join("\n")))
  const json = (value: unknown) => print([JSON.stringify(value)])
  return {
    /** Prints one run. The first one also gets the note and the table header. */
    run: ({ figures, outline, report }: Result, isFirst: boolean) => {
      if (isJson) return json(outline)
      if (runs === 1) return print([...note, ...report])
      const header = isFirst ? [...note, ...scenario, "", ...RunTable.header(outline)] : []
      return Effect.andThen(print([...header, RunTable.row({ outline, figures })]), warnOfStorm(outline))
    },
    explanation: (lines: ReadonlyArray<string>) => {
      if (lines.length === 0) return Effect.void
      // End with a blank line if table rows may follow.
      return (isJson ? Console.error : Console.log)(["", ...lines, ...(runs === 1 ? [] : [""])].join("\n"))
    },
    /** Prints the summary of the finished runs, if several were requested. */
    summary: (printed: ReadonlyArray<PrintedRun>) => {
      const outlines = printed.map(({ outline }) => outline)
      if (runs === 1 || printed.length === 0) return Effect.void
      if (isJson) return json({ summary: summarise(outlines) })
      const failed = printed.find(isFailed)
      if (failed?.report === undefined) return print(RunTable.footer(printed, runs))
      return print([...RunTable.footer(printed, runs, failed.outline), "", ...failed.report])
    },
    /** Prints which files were written. */
    files: (printed: ReadonlyArray<PrintedRun>) => {
      if (folder === undefined || printed.length === 0) return Effect.void
      const written = printed.map(({ files }) => files)
      return Console.error(Folder.summarize(folder, written, runs === 1).join("\n"))
    }
  }
}

/**
 * Executes and prints the runs; `jobOf` gives the job for each index, from 0. On an interrupt, or when stdout is
 * closed, it summarizes the runs printed so far.
 */
export const execute = Effect.fnUntraced(function* <Run extends Spec, E, R>(
  jobOf: (index: number) => Run,
  options: Options<Run, E, R>
) {
  const { runs, start, threads } = options
  const print = printer(options, jobOf(0))
  const printedSoFar = yield* Ref.make<ReadonlyArray<PrintedRun>>([])
  /** Writes the overview page, if there are several runs. */
  const overview = Effect.fnUntraced(function* (printed: ReadonlyArray<PrintedRun>) {
    const { command, folder } = options
    if (folder === undefined || runs === 1 || printed.length === 0) return
    yield* RunFiles.writeOverview(folder, printed, jobOf(0).scenario, command).pipe(
      Effect.mapError((error) => Folder.notWritten(folder, error))
    )
  })
  const summary = Effect.flatMap(Ref.get(printedSoFar), (printed) =>
    Effect.all([print.summary(printed), overview(printed), print.files(printed)], { discard: true })
  )
  const printRun = Effect.fnUntraced(function* (done: Result, command: string) {
    yield* print.run(done, (yield* Ref.get(printedSoFar)).length === 0)
    yield* print.explanation(done.explanation)
    const { figures, files, hasDiverged = false, outline } = done
    const report = options.showsFirstFailure === true ? done.report : undefined
    const one: PrintedRun = { outline, figures, command, files, hasDiverged, report }
    yield* Ref.update(printedSoFar, (printed) => [...printed, one])
  })
  const startedCount = yield* Ref.make(0)
  const discardUnfinished = Effect.gen(function* () {
    const { length: from } = yield* Ref.get(printedSoFar)
    const to = yield* Ref.get(startedCount)
    for (const { folder } of Array.from({ length: to - from }, (_, index) => jobOf(from + index))) {
      // This fails if the run has not written anything yet.
      if (folder !== undefined) yield* Effect.ignore(RunFiles.discardUnfinished(folder, runs === 1))
    }
  })
  yield* Effect.gen(function* () {
    // Registered first so that it runs last: a worker keeps writing until it is terminated.
    yield* Effect.addFinalizer(() => discardUnfinished)
    const make = yield* start(Math.min(threads, runs))
    const progress = yield* Progress.make(runs, jobOf(0).scenario, options.time)
    yield* Stream.range(0, runs - 1).pipe(
      Stream.mapEffect(
        Effect.fnUntraced(function* (index) {
          const job = jobOf(index)
          yield* Ref.set(startedCount, index + 1)
          const done = yield* make(job, (now) => progress.advance(index, now))
          yield* progress.finish(index)
          return { done, command: job.command }
        }),
        { concurrency: threads }
      ),
      Stream.runForEach(({ command, done }) => Effect.andThen(progress.clear, printRun(done, command)))
    )
  }).pipe(
    Effect.scoped,
    Effect.raceFirst(Process.outputClosed),
    Effect.onInterrupt(() => summary)
  )
  yield* summary
  yield* conclude(yield* Ref.get(printedSoFar), runs === 1, options.time)
})
