/**
 * Executes the variants of `spread`, and prints them in order.
 */
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Num from "effect/Number"
import type { PlatformError } from "effect/PlatformError"
import * as Stream from "effect/Stream"
import * as Csv from "../../harness/comparison/Csv.ts"
import * as Page from "../../harness/comparison/Page.ts"
import type * as Rows from "../../harness/comparison/Rows.ts"
import type { Variant } from "../../harness/comparison/Variant.ts"
import type { Slice } from "../../harness/epidemic/Cluster.ts"
import type { Resolved } from "../../harness/epidemic/Options.ts"
import * as Outcome from "../../harness/epidemic/Outcome.ts"
import { number } from "../../node/text/Words.ts"
import type { Format } from "../flags/OutputFlags.ts"
import type * as Vary from "../flags/Vary.ts"
import * as Folder from "../output/Folder.ts"
import * as RunFiles from "../output/RunFiles.ts"
import * as Process from "../Process.ts"
import { Simulator } from "./Job.ts"
import * as Printer from "./Printer.ts"
import * as Progress from "./Progress.ts"

/** The CSV in the folder of `--out`. */
export const csvFile = "spread.csv"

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
  /** The output folder; undefined if no files are wanted. */
  readonly folder: string | undefined
  readonly origin: Vary.Origin
}

/** A variant, with the slices that have not been printed yet. Once they are printed, only their `row` is kept. */
interface Running extends Planned {
  readonly slices: Array<Slice>
  progress: number
  row?: Rows.Row
}

/** Lines are formatted in chunks, because the text of a million values would take more memory than the values. */
const linesPerChunk = 10_000

/** Prints or writes a line for each of these values. */
const writeLines = Effect.fnUntraced(function* (
  { folder, format }: Options,
  variant: Variant | undefined,
  outcomes: ReadonlyArray<Outcome.Outcome>,
  isFirst: boolean
) {
  if (format === "json") yield* Printer.print(outcomes.map((outcome) => JSON.stringify({ variant, ...outcome })))
  if (format !== "csv" && folder === undefined) return
  const header = isFirst ? [Outcome.headerLine(variant ?? {})] : []
  const csv = Csv.format([...header, ...Outcome.toLines(variant ?? {}, outcomes)])
  if (format === "csv") yield* Console.log(csv.slice(0, -1))
  if (folder === undefined) return
  yield* FileSystem.FileSystem.use((fs) =>
    fs.writeFileString(`${folder}/${csvFile}`, csv, { flag: isFirst ? "w" : "a" })
  )
})

/** Sums up the finished values of a variant, and prints or writes them. */
const flush = Effect.fnUntraced(function* (options: Options, running: Running, isFirst: boolean) {
  const { variant } = running
  const slices = running.slices.splice(0).filter(({ outcomes }) => outcomes.length > 0)
  if (!Arr.isArrayNonEmpty(slices)) return
  const outcomes = slices.flatMap((slice) => slice.outcomes)
  running.row = Outcome.toRow(variant ?? {}, outcomes, Arr.lastNonEmpty(slices).curve)
  yield* Effect.forEach(Arr.chunksOf(outcomes, linesPerChunk), (chunk, index) =>
    writeLines(options, variant, chunk, isFirst && index === 0)
  )
}, Effect.uninterruptible)

const summarize = Effect.fnUntraced(function* ({ folder, format, origin }: Options, all: ReadonlyArray<Running>) {
  const rows = all.flatMap(({ row }) => row ?? [])
  if (rows.length === 0) return yield* Console.error("interrupted before the first value had finished")
  const planned = all.map(({ options }) => options)
  const valueCount = Num.sumAll(planned.map(({ values }) => values))
  const comparison = Printer.addWarnings(Outcome.toComparison(planned, rows), origin, valueCount)
  if (format === "json") {
    yield* Printer.print(
      all.flatMap(({ row, variant }) => (row ? JSON.stringify({ variant, summary: Outcome.toJsonSummary(row) }) : []))
    )
  }
  yield* Printer.printComparison(format, comparison)
  if (folder === undefined) return
  yield* RunFiles.writeIndex(folder, Page.render(comparison, origin))
  yield* Console.error(`written to ${folder}: index.html, ${csvFile}`)
})

/** The share of all work that is done. A variant's work grows with its nodes and its values. */
const shareDone = (all: ReadonlyArray<Running>): number => {
  const workOf = ({ options }: Running): number => options.node_count * options.values
  return Num.sumAll(all.map((one) => one.progress * workOf(one))) / Num.sumAll(all.map(workOf))
}

/** Executes and prints the variants. On an interrupt, or when stdout is closed, it sums up the finished values. */
export const execute = Effect.fnUntraced(function* (planned: ReadonlyArray<Planned>, options: Options) {
  const { spread } = yield* Simulator
  const all = planned.map((one): Running => ({ ...one, slices: [], progress: 0 }))
  const toNotWritten = Effect.mapError((error: PlatformError) => Folder.notWritten(options.folder ?? "", error))
  const print = (running: Running) =>
    Effect.suspend(() => toNotWritten(flush(options, running, !all.some(({ row }) => row !== undefined))))
  const finish = Effect.andThen(Effect.forEach(all, print), toNotWritten(summarize(options, all)))
  const startedMs = yield* Clock.currentTimeMillis
  const line = Effect.map(Clock.currentTimeMillis, (nowMs) => {
    const share = shareDone(all)
    return `${number(100 * share)} % done${Progress.formatTimeLeft(nowMs - startedMs, share)}`
  })
  const run = (running: Running) =>
    spread(running.options, (slice) =>
      Effect.sync(() => {
        running.slices.push(slice)
        running.progress = slice.progress
      })
    ).pipe(Effect.as(running))
  yield* Effect.flatMap(Progress.showLine(line), ({ clear }) =>
    Stream.fromIterable(all).pipe(
      Stream.mapEffect(run, { concurrency: options.jobs }),
      Stream.runForEach((running) => Effect.andThen(clear, print(running)))
    )
  ).pipe(
    Effect.scoped,
    Effect.raceFirst(Process.outputClosed),
    Effect.onInterrupt(() => finish)
  )
  yield* finish
})
