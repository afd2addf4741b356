/**
 * Executes the runs of a command, and has them printed in order: variant by variant, and then by seed.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Runtime from "effect/Runtime"
import * as Stream from "effect/Stream"
import { isJudged } from "../../harness/report/ChallengeText.ts"
import * as PacedOutput from "../output/PacedOutput.ts"
import * as RunFiles from "../output/RunFiles.ts"
import * as Process from "../Process.ts"
import type { OnProgress, Result, Spec } from "./Job.ts"
import * as Printer from "./Printer.ts"
import * as Progress from "./Progress.ts"

/** A run did not pass, or `plan` has no settings that meet its limits: exit code 1. */
export class RunFailed extends Data.TaggedError("RunFailed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  /** The message has already been printed. */
  override readonly [Runtime.errorReported] = false
}

/** The nodes could not be run: exit code 3. */
export class NotRun extends Data.TaggedError("NotRun")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** Reports the failed runs, and fails if there are any. */
const conclude = Effect.fnUntraced(function* (
  printed: ReadonlyArray<Printer.PrintedRun>,
  isOnly: boolean,
  time: Progress.Time
) {
  const failed = printed.filter(Printer.isFailed)
  const [first] = failed
  if (first === undefined) return
  const which = isOnly ? "the run" : `${failed.length} of ${printed.length} runs`
  const fault = !isJudged(first.outline)
    ? `${isOnly ? "is" : "are"} not valid and complete`
    : "did not pass the challenge"
  const isRepeatable = time === "virtual" && !printed.some(({ hasDiverged }) => hasDiverged)
  const again = isRepeatable ? `repeats ${isOnly ? "it" : "the first"}` : "tries again"
  const message = `${which} ${fault}; this ${again}:\n  ${first.command}`
  yield* Console.error(message)
  const hasRun = printed.every(({ outline: { failures = [] } }) => failures.every((failure) => failure.hasRun))
  return yield* hasRun ? new RunFailed({ message }) : new NotRun({ message })
})

/** How the runs are executed and printed. */
export interface Options<Run extends Spec, E, R> extends Printer.Options {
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
}

/**
 * Executes and prints `options.runs` runs of each series. On an interrupt, or when stdout is closed, it summarizes the
 * runs printed so far.
 */
export const execute = Effect.fnUntraced(function* <Run extends Spec, E, R>(
  all: ReadonlyArray<Printer.Series<Run>>,
  options: Options<Run, E, R>
) {
  const { runs, start, threads } = options
  const total = all.length * runs
  const isOnly = Printer.isOnlyRun(options, all[0]?.variant)
  const seriesOf = (index: number) => Arr.getUnsafe(all, Math.floor(index / runs))
  const jobOf = (index: number): Run => {
    const series = seriesOf(index)
    return { ...series.jobOf(index % runs), parent: Printer.parentOf(series.variant, runs === 1 ? 1 : 2) }
  }
  const printedSoFar = yield* Ref.make<ReadonlyArray<Printer.PrintedRun>>([])
  const summary = Effect.flatMap(Ref.get(printedSoFar), (printed) => Printer.summary(options, all, printed))
  const printRun = Effect.fnUntraced(function* (done: Result, command: string, index: number) {
    yield* Printer.run(options, seriesOf(index), done, index === 0)
    const { curve, figures, files, hasDiverged = false, outline } = done
    const report = options.showsFirstFailure === true ? done.report : undefined
    const one: Printer.PrintedRun = { outline, figures, curve, command, files, hasDiverged, report }
    yield* Ref.update(printedSoFar, (printed) => [...printed, one])
    yield* PacedOutput.awaitReader
  })
  const startedCount = yield* Ref.make(0)
  const discardUnfinished = Effect.gen(function* () {
    const { length: from } = yield* Ref.get(printedSoFar)
    const to = yield* Ref.get(startedCount)
    for (const { folder } of Array.from({ length: to - from }, (_, index) => jobOf(from + index))) {
      // This fails if the run has not written anything yet.
      if (folder !== undefined) yield* Effect.ignore(RunFiles.discardUnfinished(folder, isOnly))
    }
  })
  yield* Effect.gen(function* () {
    // Registered first so that it runs last: a worker keeps writing until it is terminated.
    yield* Effect.addFinalizer(() => discardUnfinished)
    const make = yield* start(Math.min(threads, total))
    const progress = yield* Progress.make(total, (index) => jobOf(index).scenario, options.time)
    yield* Stream.range(0, total - 1).pipe(
      Stream.mapEffect(
        Effect.fnUntraced(function* (index) {
          yield* Ref.set(startedCount, index + 1)
          const job = jobOf(index)
          const done = yield* make(job, (now) => progress.advance(index, now))
          yield* progress.finish(index)
          return { done, command: job.command, index }
        }),
        { concurrency: threads }
      ),
      Stream.runForEach(({ command, done, index }) => Effect.andThen(progress.clear, printRun(done, command, index)))
    )
  }).pipe(
    Effect.scoped,
    Effect.raceFirst(Process.outputClosed),
    Effect.onInterrupt(() => summary)
  )
  yield* summary
  yield* conclude(yield* Ref.get(printedSoFar), isOnly, options.time)
}, PacedOutput.provide)
