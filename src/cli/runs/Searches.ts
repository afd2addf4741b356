/**
 * Executes a search for `search` and `--shrink`: finds a failing run, shrinks it, writes its files, and prints it.
 */
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type * as Scope from "effect/Scope"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Exploration from "../../harness/search/Exploration.ts"
import * as Script from "../../harness/search/Script.ts"
import * as SearchText from "../../harness/search/SearchText.ts"
import * as Shrinker from "../../harness/search/Shrinker.ts"
import type { Settings } from "../../harness/search/Swarm.ts"
import type { Failure, Outcome, Trial } from "../../harness/search/Trial.ts"
import { number, plural } from "../../node/text/Words.ts"
import * as Folder from "../output/Folder.ts"
import * as RunFiles from "../output/RunFiles.ts"
import * as Process from "../Process.ts"
import * as Progress from "./Progress.ts"
import { RunFailed } from "./Runs.ts"

/** The outcome of a run that was made twice. */
export interface Repeated {
  readonly outcome: Outcome
  /** The lines of a warning, if the two runs differ. */
  readonly warning: ReadonlyArray<string>
}

/** The nodes under test: simulated ones, or a program in virtual time. */
export interface Subject<E, R> {
  /** Prepares `count` parallel workers. */
  readonly start: (count: number) => Effect.Effect<Trial<E, R>, never, R | Scope.Scope>
  readonly simplify: Shrinker.Simplify
  /** Runs a script twice, to check that the nodes are deterministic. Default: they are. */
  readonly runTwice?: (script: Script.Script) => Effect.Effect<Repeated, E, R>
  /** Runs a script, and writes the files of the run into a folder. */
  readonly writeRun: (script: Script.Script, folder: string, command: string) => Effect.Effect<unknown, E, R>
  /** The command that replays the script in this file. */
  readonly replayCommand: (file: string) => string
}

/** What to try, and where the result goes. */
export interface Options {
  readonly scriptOf: (index: number) => Script.Script
  /** The settings that shrinking must keep. Default: none. */
  readonly fixed?: Settings
  readonly budget: Exploration.Budget
  /** The limit on the time of shrinking. */
  readonly shrinkMs: number
  readonly jobs: number
  /** The output folder, which must have been prepared. Default: a new temporary one, for the script alone. */
  readonly folder: string | undefined
  readonly isJson: boolean
  /** Prints what was tried, if the search is interrupted before it finds a failure. Default: nothing. */
  readonly onInterrupt?: (tally: Exploration.Tally) => Effect.Effect<void>
}

/** The default limit on the time of a search, and on that of a shrink. */
export const defaultBudgetMs = 120_000

const writeScript = Effect.fnUntraced(
  function* (script: Script.Script, out: string | undefined) {
    const fs = yield* FileSystem.FileSystem
    const folder = out ?? (yield* fs.makeTempDirectory({ prefix: "maelstrom-gossip-search-" }))
    const file = (yield* Path.Path).join(folder, RunFiles.scriptFile)
    yield* fs.writeFileString(file, Script.format(script))
    return file
  },
  (effect, _script, out) => Effect.mapError(effect, (error) => Folder.notWritten(out ?? "", error))
)

/** A failing run, before and after shrinking. */
interface Found {
  readonly index: number
  readonly failure: Failure
  readonly shrunk: Shrinker.Shrunk
}

const formatFound = ({ failure, index, shrunk }: Found, command: string, isJson: boolean): string => {
  const { ending, runs, smallest } = shrunk
  const { seed } = failure.script
  if (isJson) {
    const { evidence, kind, script } = smallest
    return JSON.stringify({
      found: true,
      run: index + 1,
      seed,
      kind,
      evidence,
      shrink_runs: runs,
      ending,
      command,
      script
    })
  }
  const origin = `Run ${number(index + 1)} (seed ${seed}) fails: ${SearchText.formatSize(failure.script)}.`
  return [
    ...Terminal.wrap(`${origin} ${SearchText.formatEnding(shrunk)}`, Terminal.terminalWidth),
    "",
    ...SearchText.formatFailure(smallest),
    "",
    `This ${ending === "not-deterministic" ? "tries again" : "repeats it"}:`,
    `  ${command}`
  ].join("\n")
}

const formatProgress = (runs: number, shrinking: Found | undefined, elapsedMs: number): string =>
  shrinking === undefined
    ? `searching: ${plural(runs, "run", "runs")} in ${number(elapsedMs / 1000)} s, no failure`
    : `shrinking, run ${number(shrinking.shrunk.runs)}: ${SearchText.formatSize(shrinking.shrunk.smallest.script)}`

/** Searches. Fails after printing the failing run if there is one, and otherwise returns what was tried. */
export const execute = Effect.fnUntraced(function* <E, R>(subject: Subject<E, R>, options: Options) {
  const { budget, fixed = {}, folder, isJson, scriptOf } = options
  const startedAt = yield* Clock.currentTimeMillis
  let tally = Exploration.emptyTally
  let found: Found | undefined
  const current = (): Found | undefined => found

  const findAndShrink = Effect.gen(function* () {
    const concurrency = Math.min(options.jobs, budget.runs)
    const trial = yield* subject.start(concurrency)
    const line = yield* Progress.showLine(
      Effect.map(Clock.currentTimeMillis, (now) => formatProgress(tally.runs, found, now - startedAt))
    )
    let hasDiverged = false
    const run = Effect.fnUntraced(function* (index: number) {
      if (index > 0 || subject.runTwice === undefined) return yield* trial(scriptOf(index))
      const { outcome, warning } = yield* subject.runTwice(scriptOf(index))
      hasDiverged = warning.length > 0
      if (hasDiverged) yield* Effect.andThen(line.clear, Console.error(warning.join("\n")))
      return outcome
    })
    const { found: first } = yield* Exploration.explore({
      run,
      budget: { ...budget, timeMs: budget.timeMs - ((yield* Clock.currentTimeMillis) - startedAt) },
      concurrency,
      onProgress: (state) => {
        tally = state.tally
        found = state.found && {
          ...state.found,
          shrunk: { smallest: state.found.failure, runs: 0, ending: "interrupted" }
        }
      }
    })
    if (first === undefined) return
    const { failure, index } = first
    // If even the first run cannot be made, the program is the cause, and no script would help.
    if (!failure.hasRun && index === 0) return yield* new Process.NoResult({ message: failure.evidence.join("\n") })
    const shrunk: Shrinker.Shrunk =
      hasDiverged || !failure.hasRun
        ? { smallest: failure, runs: 0, ending: hasDiverged ? "not-deterministic" : "cannot-run" }
        : yield* Shrinker.shrink({
            failure,
            trial,
            simplify: subject.simplify,
            fixed,
            budget: { runs: Shrinker.defaultRuns, timeMs: options.shrinkMs },
            onProgress: (state) => (found = { ...first, shrunk: { ...state, ending: "interrupted" } })
          })
    found = { ...first, shrunk }
  }).pipe(Effect.scoped)

  const print = Effect.fnUntraced(function* (result: Found) {
    const command = subject.replayCommand(yield* writeScript(result.shrunk.smallest.script, folder))
    yield* Console.log(formatFound(result, command, isJson))
    return command
  })
  yield* Effect.onInterrupt(findAndShrink, () => {
    const soFar = current()
    if (soFar === undefined) return options.onInterrupt?.(tally) ?? Effect.void
    return Effect.andThen(
      Process.markFailed,
      Effect.catch(print(soFar), ({ message }) => Console.error(message))
    )
  })

  const result = current()
  if (result === undefined) return tally
  const command = yield* print(result)
  if (folder !== undefined) {
    const { script } = result.shrunk.smallest
    yield* subject.writeRun(script, folder, command)
    // The run has written its own recording, which may spell out defaults.
    yield* writeScript(script, folder)
    yield* Console.error(`The page of the run: ${folder}/index.html`)
  }
  if (!result.failure.hasRun) return yield* new Process.NoResult({ message: "a node hangs or does not start" })
  return yield* new RunFailed({ message: "a run fails" })
})

/** `--shrink`: shrinks the first of these runs that fails. Succeeds, and prints nothing, if none does. */
export const shrinkFirstFailure = <E, R>(
  subject: Subject<E, R>,
  { runs, ...options }: Pick<Options, "folder" | "isJson" | "jobs" | "scriptOf"> & { readonly runs: number }
) => {
  const { faults, latency_dist = "constant", nemesis = [] } = options.scriptOf(0)
  const reorders =
    latency_dist !== "constant" || nemesis.includes("reorder") || faults.some(({ fault }) => fault._tag === "Reorder")
  // The nodes may depend on links that keep the order of messages.
  const fixed: Settings = reorders ? {} : { latency_dist }
  return execute(subject, { ...options, fixed, budget: { runs, timeMs: Infinity }, shrinkMs: defaultBudgetMs })
}
