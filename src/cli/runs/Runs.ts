/**
 * The runs of a command. This module prints them in the order of their seeds, and sums them up if there are several.
 */
import * as Console from "effect/Console"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Runtime from "effect/Runtime"
import * as Stream from "effect/Stream"
import * as RunTable from "../../harness/report/RunTable.ts"
import { type Outline, summarise } from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import { describeScenario } from "../../harness/report/page/Page.ts"
import * as Folder from "../output/Folder.ts"
import type { Done, Plan, Watch } from "./Job.ts"
import * as Process from "../Process.ts"
import * as Progress from "./Progress.ts"
import * as RunFiles from "../output/RunFiles.ts"

/** A run, or several, broke the rules of the workload or left some nodes behind. */
export class RunFailed extends Data.TaggedError("RunFailed")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  /** It has been told already. */
  override readonly [Runtime.errorReported] = false
}

/** The nodes could not be run: exit code 3. */
class NotRun extends Data.TaggedError("NotRun")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 3
  override readonly [Runtime.errorReported] = false
}

/** A run that was printed. */
interface Told {
  readonly outline: Outline
  /** The command that repeats it. */
  readonly command: string
  readonly files: ReadonlyArray<Folder.Written>
  /** The run, told to a person; undefined in virtual time, where the command shows it again. */
  readonly account: ReadonlyArray<string> | undefined
}

const isFailed = ({ outline: { complete, valid } }: Told): boolean => valid !== true || !complete

/** Says which runs failed, and fails if any did. */
const conclude = Effect.fnUntraced(function* (told: ReadonlyArray<Told>, isOnly: boolean, time: Progress.Time) {
  const failed = told.filter(isFailed)
  const [first] = failed
  if (first === undefined) return
  const which = isOnly ? "the run is" : `${failed.length} of ${told.length} runs are`
  const again = time === "virtual" ? `repeats ${isOnly ? "it" : "the first"}` : "tries again"
  const message = `${which} not valid and complete; this ${again}:\n  ${first.command}`
  yield* Console.error(message)
  const hasRun = told.every(({ outline: { failures = [] } }) => failures.every((failure) => failure.hasRun))
  return yield* hasRun ? new RunFailed({ message }) : new NotRun({ message })
})

/** How the runs are made and printed. */
export interface Options<Run extends Plan, E, R> {
  readonly runs: number
  /** Gets ready to make so many runs side by side. Returns what makes one. */
  readonly start: (count: number) => Effect.Effect<(run: Run, watch: Watch) => Effect.Effect<Done, E, R>, never, R>
  /** How many runs are made side by side. */
  readonly threads: number
  /** Whose time passes in them. */
  readonly time: Progress.Time
  /** What is said before the first run. */
  readonly note: ReadonlyArray<string>
  /** Whether they are printed as JSON: an object for each, and one for their summary. */
  readonly isJson: boolean
  /** Where the threads write the files of the runs; undefined if nowhere. */
  readonly folder: string | undefined
  /** The command that repeats all runs. */
  readonly command: string
}

/** What is printed of runs: of a single one an account, of several a table. */
const printer = (
  { folder, isJson, note, runs }: Pick<Options<Plan, never, never>, "folder" | "isJson" | "note" | "runs">,
  { scenario: given, workload }: Plan
) => {
  const scenario = Terminal.entry(`${workload}: `, describeScenario(given))
  const print = (lines: ReadonlyArray<string>) => (lines.length === 0 ? Effect.void : Console.log(lines.join("\n")))
  const json = (value: unknown) => print([JSON.stringify(value)])
  return {
    /** Tells a run; `isFirst` says whether it is the first one. */
    run: ({ account, outline }: Done, isFirst: boolean) => {
      if (isJson) return json(outline)
      if (runs === 1) return print([...note, ...account])
      return print([...(isFirst ? [...note, ...scenario, "", ...RunTable.header(outline)] : []), RunTable.row(outline)])
    },
    explanation: (lines: ReadonlyArray<string>) => {
      if (lines.length === 0) return Effect.void
      // Rows of the table may follow.
      return (isJson ? Console.error : Console.log)(["", ...lines, ...(runs === 1 ? [] : [""])].join("\n"))
    },
    /** Sums up what was told, if several runs were asked for. */
    summary: (told: ReadonlyArray<Told>) => {
      const outlines = told.map(({ outline }) => outline)
      if (runs === 1 || told.length === 0) return Effect.void
      if (isJson) return json({ summary: summarise(outlines) })
      const account = told.find(isFailed)?.account
      return print([...RunTable.footer(outlines, runs), ...(account === undefined ? [] : ["", ...account])])
    },
    /** Says which files were written. */
    files: (told: ReadonlyArray<Told>) => {
      if (folder === undefined || told.length === 0) return Effect.void
      const written = told.map(({ files }) => files)
      return Console.error(Folder.report(folder, written, runs === 1).join("\n"))
    }
  }
}

/**
 * Makes runs and prints each; `jobOf` gives the job of each by its place, from 0 on. If somebody interrupts it, or nobody
 * reads standard output any more, it sums up the runs printed so far.
 */
export const execute = Effect.fnUntraced(function* <Run extends Plan, E, R>(
  jobOf: (place: number) => Run,
  options: Options<Run, E, R>
) {
  const { runs, start, threads } = options
  const print = printer(options, jobOf(0))
  const toldSoFar = yield* Ref.make<ReadonlyArray<Told>>([])
  /** Several runs have a page that shows them side by side. */
  const overview = Effect.fnUntraced(function* (told: ReadonlyArray<Told>) {
    const { command, folder } = options
    if (folder === undefined || runs === 1 || told.length === 0) return
    const outlines = told.map(({ outline }) => outline)
    yield* RunFiles.writeOverview(folder, outlines, jobOf(0).scenario, command).pipe(
      Effect.mapError((error) => Folder.refusal(folder, error))
    )
  })
  const summary = Effect.flatMap(Ref.get(toldSoFar), (told) =>
    Effect.all([print.summary(told), overview(told), print.files(told)], { discard: true })
  )
  const tell = Effect.fnUntraced(function* (done: Done, command: string) {
    yield* print.run(done, (yield* Ref.get(toldSoFar)).length === 0)
    yield* print.explanation(done.explanation)
    const { account, files, outline } = done
    const one: Told = { outline, command, files, account: options.time === "virtual" ? undefined : account }
    yield* Ref.update(toldSoFar, (told) => [...told, one])
  })
  const begun = yield* Ref.make(0)
  const discardUnfinished = Effect.gen(function* () {
    const { length: from } = yield* Ref.get(toldSoFar)
    const to = yield* Ref.get(begun)
    for (const { folder } of Array.from({ length: to - from }, (_, place) => jobOf(from + place))) {
      // It fails where nothing has been written yet.
      if (folder !== undefined) yield* Effect.ignore(RunFiles.discardUnfinished(folder, runs === 1))
    }
  })
  yield* Effect.gen(function* () {
    // First, so that it happens last: a thread writes until it has ended.
    yield* Effect.addFinalizer(() => discardUnfinished)
    const make = yield* start(Math.min(threads, runs))
    const progress = yield* Progress.make(runs, jobOf(0).scenario, options.time)
    yield* Stream.range(0, runs - 1).pipe(
      Stream.mapEffect(
        Effect.fnUntraced(function* (place) {
          const job = jobOf(place)
          yield* Ref.set(begun, place + 1)
          const done = yield* make(job, (now) => progress.advance(place, now))
          yield* progress.finish(place)
          return { done, command: job.command }
        }),
        { concurrency: threads }
      ),
      Stream.runForEach(({ command, done }) => Effect.andThen(progress.clear, tell(done, command)))
    )
  }).pipe(
    Effect.scoped,
    Effect.raceFirst(Process.outputClosed),
    Effect.onInterrupt(() => summary)
  )
  yield* summary
  yield* conclude(yield* Ref.get(toldSoFar), runs === 1, options.time)
})
