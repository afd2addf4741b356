/**
 * Executes the variants of `spread`, and prints their values in order, as soon as they are finished.
 */
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Latch from "effect/Latch"
import * as Num from "effect/Number"
import * as Csv from "../../harness/comparison/Csv.ts"
import * as Rows from "../../harness/comparison/Rows.ts"
import type { Variant } from "../../harness/comparison/Variant.ts"
import type { Totals } from "../../harness/epidemic/Cluster.ts"
import type { Definition } from "../../harness/epidemic/Figures.ts"
import type { Resolved } from "../../harness/epidemic/Resolved.ts"
import * as Outcome from "../../harness/epidemic/Outcome.ts"
import * as Summary from "../../harness/epidemic/Summary.ts"
import { number } from "../../node/text/Words.ts"
import type { Format } from "../flags/OutputFlags.ts"
import type * as Vary from "../flags/Vary.ts"
import * as Folder from "../output/Folder.ts"
import * as PacedOutput from "../output/PacedOutput.ts"
import * as RunFiles from "../output/RunFiles.ts"
import * as Process from "../Process.ts"
import { Simulator } from "./Job.ts"
import * as Printer from "./Printer.ts"
import * as Progress from "./Progress.ts"

/** A variant to run. */
export interface Planned {
  readonly options: Resolved
  /** Undefined unless the command has `--vary`. */
  readonly variant: Variant | undefined
}

/** How the variants are executed and printed. */
export interface Options {
  readonly jobs: number
  readonly format: Format
  /** The figures of `--show`; undefined for the usual ones. */
  readonly show: ReadonlyArray<Definition> | undefined
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
  readonly origin: Vary.Origin
  /** The warnings about the command line, which are printed with those about the results. */
  readonly warnings: ReadonlyArray<string>
}

/** A variant with its slices. Once all of them are printed, only their `summary` is kept. */
interface Running extends Planned {
  readonly slices: Array<ReadonlyArray<Outcome.Outcome>>
  /** The totals of the latest slice. Earlier curves are not kept, because the check of the heap does not count them. */
  totals?: Totals
  printedCount: number
  progress: number
  summary?: Summary.Summary
  /** Opens when the variant is printed, so that the next one may print. */
  readonly printed: Latch.Latch
}

/** Formats values as CSV, with the header if they are the first of the command. */
const toCsv = (
  variant: Variant,
  outcomes: ReadonlyArray<Outcome.Outcome>,
  isFirst: boolean,
  fields?: ReadonlyArray<Outcome.Field>
): string =>
  Csv.format([...(isFirst ? [Outcome.headerLine(variant, fields)] : []), ...Outcome.toLines(variant, outcomes, fields)])

/** Prints or writes a line for each of these values. */
const writeLines = Effect.fnUntraced(function* (
  { folder, format, show }: Options,
  variant: Variant | undefined,
  outcomes: ReadonlyArray<Outcome.Outcome>,
  isFirst: boolean
) {
  if (format === "json") yield* Printer.print(outcomes.map((outcome) => JSON.stringify({ variant, ...outcome })))
  if (format === "csv") yield* Console.log(toCsv(variant ?? {}, outcomes, isFirst, show).slice(0, -1))
  if (folder === undefined) return
  const fs = yield* FileSystem.FileSystem
  const csv = toCsv(variant ?? {}, outcomes, isFirst)
  yield* Effect.mapError(
    fs.writeFileString(`${folder}/${RunFiles.spreadFile}`, csv, { flag: isFirst ? "w" : "a" }),
    (error) => Folder.notWritten(folder, error)
  )
})

/** Prints the slices of a variant that are not printed yet. After each, it runs `pause`. */
const printSlices = Effect.fnUntraced(function* (
  options: Options,
  all: ReadonlyArray<Running>,
  running: Running,
  pause: Effect.Effect<void>
) {
  for (const outcomes of running.slices.slice(running.printedCount)) {
    const isFirst = all.every(({ printedCount }) => printedCount === 0)
    const count = Effect.sync(() => void running.printedCount++)
    yield* Effect.uninterruptible(Effect.andThen(writeLines(options, running.variant, outcomes, isFirst), count))
    yield* pause
  }
})

/** Replaces the slices of a variant by their summary. */
const sumUp = (running: Running): void => {
  const outcomes = running.slices.splice(0).flat()
  if (outcomes.length === 0 || running.totals === undefined) return
  running.summary = Summary.make(running.variant ?? {}, outcomes, running.totals)
}

const printSummaries = Effect.fnUntraced(function* (options: Options, all: ReadonlyArray<Running>) {
  const { folder, format, origin, show, warnings } = options
  const summaries = all.flatMap(({ summary }) => summary ?? [])
  if (summaries.length === 0) return yield* Console.error("interrupted before the first value had finished")
  const planned = all.map((running) => running.options)
  const valueCount = Num.sumAll(planned.map(({ values }) => values))
  const compared = Rows.withWarnings(Summary.toComparison(planned, summaries, show), warnings)
  const comparison = Printer.addWarnings(compared, origin, valueCount)
  if (format === "json") {
    const toLine = ({ summary, variant }: Running): ReadonlyArray<string> =>
      summary === undefined ? [] : [JSON.stringify({ variant, summary: Summary.toJson(summary) })]
    yield* Printer.print(all.flatMap(toLine))
  }
  yield* Printer.printComparison(format, comparison)
  if (folder === undefined) return
  const written = yield* Effect.mapError(RunFiles.writeComparison(folder, comparison, origin), (error) =>
    Folder.notWritten(folder, error)
  )
  yield* Console.error(`written to ${folder}: ${[...written, RunFiles.spreadFile].join(", ")}`)
})

/** The share of all work that is done. A variant's work grows with its nodes and its values. */
const shareDone = (all: ReadonlyArray<Running>): number => {
  const workOf = ({ options }: Running): number => options.node_count * options.values
  return Num.sumAll(all.map((one) => one.progress * workOf(one))) / Num.sumAll(all.map(workOf))
}

/**
 * Runs and prints the variants. A variant keeps its place among the `jobs` until it is printed, so at most `jobs`
 * variants have their values in memory.
 */
const runAll = Effect.fnUntraced(function* (options: Options, all: ReadonlyArray<Running>) {
  const { spread } = yield* Simulator
  const startedMs = yield* Clock.currentTimeMillis
  const { clear } = yield* Progress.showLine(
    Effect.map(Clock.currentTimeMillis, (nowMs) => {
      const share = shareDone(all)
      return `${number(100 * share)} % done${Progress.formatTimeLeft(nowMs - startedMs, share)}`
    })
  )
  const makeRoom = options.format === "text" ? Effect.void : clear
  const runOne = Effect.fnUntraced(function* (running: Running, index: number) {
    const turn = all[index - 1]?.printed ?? Latch.makeUnsafe(true)
    const print = Effect.andThen(makeRoom, printSlices(options, all, running, PacedOutput.awaitReader))
    yield* spread(running.options, ({ outcomes, progress, ...totals }) =>
      Effect.suspend(() => {
        running.progress = progress
        if (outcomes.length === 0) return Effect.void
        running.slices.push(outcomes)
        running.totals = totals
        return turn.isOpen() ? print : Effect.void
      })
    )
    yield* turn.await
    yield* print
    sumUp(running)
    yield* running.printed.open
  })
  yield* Effect.forEach(all, runOne, { concurrency: options.jobs, discard: true })
}, Effect.scoped)

/** Executes and prints the variants. On an interrupt, it sums up the finished values. */
export const execute = Effect.fnUntraced(function* (planned: ReadonlyArray<Planned>, options: Options) {
  const all = planned.map((one): Running => ({
    ...one,
    slices: [],
    printedCount: 0,
    progress: 0,
    printed: Latch.makeUnsafe()
  }))
  const finish = Effect.gen(function* () {
    for (const running of all) {
      yield* printSlices(options, all, running, Effect.void)
      sumUp(running)
    }
    yield* printSummaries(options, all)
  })
  // A closed pipe, as after `| head`, ends the run, unless its files are still wanted.
  const outputUnwanted = options.folder === undefined ? Process.outputClosed : Effect.never
  const isWanted = yield* Effect.raceFirst(
    Effect.as(runAll(options, all), true),
    Effect.as(outputUnwanted, false)
  ).pipe(Effect.onInterrupt(() => finish))
  if (isWanted) yield* finish
}, PacedOutput.provide)
