/**
 * Executes a search for `search` and `--shrink`: finds a failing run, shrinks it, writes its files, and prints it.
 */
import * as Arr from "effect/Array"
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Path from "effect/Path"
import type * as Scope from "effect/Scope"
import { Unsupported } from "../../harness/drivers/lockstep/Unsupported.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as CauseText from "../../harness/search/CauseText.ts"
import type { Challenge } from "../../harness/search/Challenges.ts"
import * as Conditions from "../../harness/search/Conditions.ts"
import * as Exploration from "../../harness/search/Exploration.ts"
import * as Lateness from "../../harness/search/Lateness.ts"
import type { Guard } from "../../harness/search/LoadGuard.ts"
import * as Preference from "../../harness/search/Preference.ts"
import * as Script from "../../harness/search/Script.ts"
import * as SearchText from "../../harness/search/SearchText.ts"
import * as Shrinker from "../../harness/search/Shrinker.ts"
import type { Settings } from "../../harness/search/Swarm.ts"
import {
  dependsOnSize,
  isConfirmed,
  isSame,
  type Monitor,
  type Outcome,
  type Trial
} from "../../harness/search/Trial.ts"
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

/** Makes the runs of a search. They fail with `Unsupported` if virtual time turns out not to suit the nodes. */
export interface Workers<E, R> {
  readonly trial: Trial<E | Unsupported, R>
  /** Runs a script twice, to check that the nodes are deterministic. Default: that is not checked. */
  readonly runTwice?: (script: Script.Script, monitor?: Monitor) => Effect.Effect<Repeated, E | Unsupported, R>
  /** Present if the runs are in real time. */
  readonly guard?: Guard<E, R>
}

/** The nodes under test: simulated ones, or a program. */
export interface Subject<E, R> {
  /** Prepares `count` parallel workers for the search. Shrinking in real time makes up to `jobs` runs at once. */
  readonly start: (count: number, jobs: number) => Effect.Effect<Workers<E, R>, never, R | Scope.Scope>
  /** Runs the command of a challenge as `test` does; undefined if it cannot. Default: no challenge is cited. */
  readonly runChallenge?: (challenge: Challenge) => Effect.Effect<Outcome | undefined, never, R>
  readonly simplify: Shrinker.Simplify
  /** A hint for nodes that do not start, if there is one. */
  readonly adviseOnStart?: Effect.Effect<string | undefined, never, R>
  /** Writes the files of a script's run into a folder. */
  readonly writeRun: (script: Script.Script, folder: string, command: string) => Effect.Effect<unknown, E, R>
  /** The command that replays the script in this file, often enough for a failure that repeats so often. */
  readonly replayCommand: (file: string, repeats?: Shrinker.Shrunk["repeats"]) => string
}

/** What to try, and where the result goes. */
export interface Options {
  readonly scriptOf: (index: number) => Script.Script
  /** The settings that the shrinking of a script must keep. */
  readonly fixedOf: (script: Script.Script) => Settings
  /** How the run with this index is drawn under other conditions. Default: the user has chosen them all. */
  readonly conditions?: (index: number) => Pick<Conditions.Options<never, never>, "draw" | "fixed">
  /** The kinds of fault that the search is to test. Default: none. */
  readonly nemesis?: ReadonlyArray<string>
  readonly budget: Exploration.Budget
  /** The limit on the time of shrinking. What the search has left of its budget is added: up to half as much. */
  readonly shrinkMs: number
  /** The most runs at a time. */
  readonly jobs: number
  /** The most runs at a time before one has failed. Default: `jobs`. */
  readonly searchJobs?: number
  /** The output folder, which must have been prepared. Default: a new temporary one, for the script alone. */
  readonly folder: string | undefined
  readonly isJson: boolean
  /** The state of an earlier search of the same runs, to continue it. Default: none. */
  readonly from?: Exploration.State | undefined
  /** Called whenever a run of the search has ended. */
  readonly onProgress?: (state: Exploration.State) => void
  /** Prints what was tried, if the search ends or is interrupted without a confirmed failure. Default: nothing. */
  readonly printTally?: (state: Exploration.State) => Effect.Effect<void>
}

/** The default limit on the time of a search, and on that of a shrink. */
export const defaultBudgetMs = 120_000

/** In virtual time, no single run may take more of the budget. In real time it takes as long as its script says. */
const maxBudgetShare = 1 / 8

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
interface Found extends Preference.FailedRun {
  readonly shrunk: Shrinker.Shrunk
  readonly explanation?: CauseText.Explanation | undefined
  /** What the command of the challenge has shown, for JSON. Default: nothing. */
  readonly challengeNotes?: ReadonlyArray<string>
  /** Whether the smallest script has failed again when it was replayed. Default: false. */
  readonly hasRepeated?: boolean
}

const formatFound = (found: Found, command: string, isJson: boolean): string => {
  const { challengeNotes = [], explanation, failure, hasRepeated = false, index, shrunk } = found
  const { ending, repeats, runs, smallest } = shrunk
  const { seed } = failure.script
  if (isJson) {
    const { evidence, kind, script } = smallest
    return JSON.stringify({
      found: true,
      run: index + 1,
      seed,
      kind,
      cause: explanation && [explanation.text, ...challengeNotes].join(" "),
      evidence,
      shrink_runs: runs,
      ending,
      repeats,
      command,
      script
    })
  }
  const origin = `Run ${number(index + 1)} (seed ${seed}) fails: ${SearchText.formatSize(failure.script)}.`
  return [
    ...CauseText.formatWhy(smallest, explanation),
    "",
    ...Terminal.wrap(`${origin} ${SearchText.formatEnding(shrunk)}`, Terminal.terminalWidth),
    ...SearchText.formatRun(smallest),
    "",
    `This ${hasRepeated ? "repeats it" : "tries again"}:`,
    `  ${command}`
  ].join("\n")
}

const formatDoubted = ({ failure, index }: Preference.FailedRun, command: string): string =>
  [
    `run ${number(index + 1)} (seed ${failure.script.seed}) went wrong in a way that a lack of time may explain, and no ` +
      "replay has confirmed it. Raise --budget, or search on an idle machine.",
    ...SearchText.formatRun(failure),
    "This tries it again:",
    `  ${command}`
  ].join("\n")

const formatOther = ({ failure, index }: Preference.FailedRun): string =>
  [
    "",
    `Run ${number(index + 1)} (seed ${failure.script.seed}) shows a further failure, ` +
      (isConfirmed(failure) ? "which is not shrunk:" : "which a lack of time may explain:"),
    ...failure.evidence
  ].join("\n")

const noTimeForConditions = "Time ran out while trying the run under other conditions. Raise --budget for that."

const explaining = "trying the run under other conditions"

const formatSearching = (runs: number, failed: Preference.FailedRun | undefined, elapsedMs: number): string =>
  `searching: ${plural(runs, "run", "runs")} in ${number(elapsedMs / 1000)} s, ` +
  (failed === undefined ? "no failure so far" : `run ${number(failed.index + 1)} went wrong`)

const formatShrinking = ({ shrunk: { runs, smallest } }: Found): string =>
  `shrinking, run ${number(runs)}: ${SearchText.formatSize(smallest.script)}`

/** Makes the runs that follow the search. One that virtual time cannot make shows nothing. */
const runnerOf = <E, R>({ guard, trial }: Workers<E, R>): Conditions.Runner<E | Unsupported, R> => ({
  isRealTime: guard !== undefined,
  trial: (script) =>
    Effect.catchIf(
      trial(script),
      (error) => guard === undefined && error instanceof Unsupported,
      () => Effect.succeed({ failure: undefined, isInconclusive: true })
    )
})

/** Searches. Fails after printing the run that went wrong if there is one, and otherwise returns what was tried. */
export const execute = Effect.fnUntraced(function* <E, R>(subject: Subject<E, R>, options: Options) {
  const { budget, conditions, fixedOf, folder, from = Exploration.initial, isJson, jobs, scriptOf, shrinkMs } = options
  const startedAt = yield* Clock.currentTimeMillis
  const remainingMs = Effect.map(Clock.currentTimeMillis, (now) => startedAt + budget.timeMs - now)
  let state = from
  let found: Found | undefined
  let others: ReadonlyArray<Preference.FailedRun> = []
  let explanationOfDoubted: CauseText.Explanation | undefined
  let isRealTime = false
  const current = (): Found | undefined => found

  const endWithoutFinding = Effect.gen(function* () {
    const [doubted] = state.failures
    if (doubted !== undefined)
      yield* Console.error([...CauseText.formatWhy(doubted.failure, explanationOfDoubted), ""].join("\n"))
    for (const warning of SearchText.formatWarnings(state, options.nemesis ?? [])) yield* Console.error(warning)
    yield* options.printTally?.(state) ?? Effect.void
    if (doubted === undefined) return
    const command = subject.replayCommand(yield* writeScript(doubted.failure.script, folder), undefined)
    return yield* new Process.NoResult({ message: formatDoubted(doubted, command) })
  })

  const findAndShrink = Effect.gen(function* () {
    const concurrency = Math.min(options.searchJobs ?? jobs, budget.runs)
    const workers = yield* subject.start(concurrency, jobs)
    const { guard, runTwice, trial } = workers
    let phase: "searching" | "explaining" | "shrinking" = "searching"
    const line = yield* Progress.showOrLogLine(
      Effect.map(Clock.currentTimeMillis, (now) =>
        phase === "explaining"
          ? explaining
          : phase === "shrinking" && found !== undefined
            ? formatShrinking(found)
            : formatSearching(state.tally.runs, state.failures[0], now - startedAt)
      )
    )
    let hasDiverged = false
    const trialOfFirst = Effect.fnUntraced(function* (script: Script.Script, monitor?: Monitor) {
      if (runTwice === undefined) return yield* trial(script, monitor)
      const { outcome, warning } = yield* runTwice(script, monitor)
      if (warning.length > 0 && !hasDiverged) yield* Effect.andThen(line.clear, Console.error(warning.join("\n")))
      hasDiverged ||= warning.length > 0
      return outcome
    })
    yield* Exploration.explore({
      run: (index, monitor) =>
        Lateness.runAndSettle(index === 0 ? trialOfFirst : trial, scriptOf(index), monitor, {
          isRealTime: guard !== undefined
        }),
      ...(guard === undefined
        ? { preference: Preference.earliest, maxBudgetShare }
        : {
            preference: Preference.mostFrequent,
            // A recheck replays the recorded requests. But if the failure is that too few succeeded, load may have kept the clients
            // from making enough, and a replay would fail for the same reason. Such a run is drawn from its seed again.
            recheck: ({ failure, index }) =>
              guard.recheck(dependsOnSize(failure) ? scriptOf(index) : failure.script, failure)
          }),
      budget: { ...budget, timeMs: yield* remainingMs },
      concurrency,
      from,
      onProgress: (latest) => {
        options.onProgress?.(latest)
        state = latest
        // In virtual time the next search finds the other failures again. In real time a race may not come back.
        others = guard === undefined ? [] : state.failures
        const best = state.failures.find(({ failure }) => isConfirmed(failure))
        found = best && { ...best, shrunk: { smallest: best.failure, runs: 0, ending: "interrupted" } }
      }
    }).pipe(
      // A failure that was found stands, even if virtual time cannot make another run.
      Effect.catchIf(
        (error) => error instanceof Unsupported && found !== undefined,
        () => Effect.void
      )
    )
    phase = "explaining"
    const runner = runnerOf(workers)
    isRealTime = runner.isRealTime
    const findCause = ({ failure, index }: Preference.FailedRun, shrunk?: Script.Script) =>
      // Of the nodes that do not start, only one that exits may have been told something that it did not expect.
      conditions === undefined || (!failure.hasRun && failure.cause !== "exit")
        ? Effect.undefined
        : Effect.timeoutOrElse(Conditions.findCause({ ...runner, ...conditions(index), failure }, shrunk), {
            duration: shrinkMs,
            orElse: () => line.clear.pipe(Effect.andThen(Console.error(noTimeForConditions)), Effect.as(undefined))
          })
    const first = current()
    if (first === undefined) {
      // A run that is slow under some condition takes long to confirm, so it is often still in doubt by now.
      const [doubted] = state.failures
      if (doubted === undefined) return
      const cause = yield* findCause(doubted)
      explanationOfDoubted = cause && CauseText.explainCause(cause, doubted.failure)
      return
    }
    const { failure } = first
    const timeMs = shrinkMs + Math.max(0, Math.min(shrinkMs / 2, yield* remainingMs))
    // This comes first, so that it is known even if shrinking is interrupted.
    const cause = yield* findCause(first)
    if (hasDiverged || !failure.hasRun) {
      const ending = hasDiverged ? "not-deterministic" : "cannot-run"
      found = {
        ...first,
        explanation: cause && CauseText.explainCause(cause, failure),
        shrunk: { ...first.shrunk, ending }
      }
      return
    }
    const explain = (shrunk: Shrinker.Shrunk): Found => ({
      ...first,
      shrunk,
      explanation:
        cause && Conditions.isIn(cause, shrunk.smallest.script) ? CauseText.explainCause(cause, failure) : undefined
    })
    found = explain(first.shrunk)
    phase = "shrinking"
    const shrunk = yield* Shrinker.shrink({
      failure,
      trial: runner.trial,
      simplify: subject.simplify,
      fixed: fixedOf(failure.script),
      budget: { runs: Shrinker.defaultRuns, timeMs },
      realTimeJobs: runner.isRealTime ? jobs : undefined,
      onProgress: (partial) => (found = explain({ ...partial, ending: "interrupted" }))
    })
    const { ending, repeats, smallest } = shrunk
    found = {
      ...explain(shrunk),
      hasRepeated: runner.isRealTime ? repeats !== undefined : ending !== "not-deterministic"
    }
    phase = "explaining"
    const remaining =
      cause && (Conditions.isIn(cause, smallest.script) ? cause : yield* findCause(first, smallest.script))
    if (remaining !== undefined) {
      found = { ...found, explanation: CauseText.explainCause(remaining, failure) }
      return
    }
    const longerMs = yield* Exploration.within(shrinkMs, Conditions.findSufficientQuiet(runner, shrunk))
    if (longerMs !== undefined) found = { ...found, explanation: CauseText.explainSlowness(smallest, longerMs) }
  }).pipe(Effect.scoped)

  const print = Effect.fnUntraced(function* (result: Found) {
    const { repeats, smallest } = result.shrunk
    const command = subject.replayCommand(yield* writeScript(smallest.script, folder), repeats)
    yield* Console.log(formatFound(result, command, isJson))
    for (const other of Arr.dedupeWith([result, ...others], (a, b) => isSame(a.failure, b.failure)).slice(1))
      yield* Console.error(formatOther(other))
    return command
  })
  const printPartial = () => {
    const partial = current()
    const printError = ({ message }: Error) => Console.error(message)
    if (partial === undefined) return Effect.catch(endWithoutFinding, printError)
    return Effect.andThen(Process.markFailed, Effect.catch(print(partial), printError))
  }

  /** The sentences on a run of a challenge's command. That may take minutes, so only JSON waits for it. */
  const tryChallenge = Effect.fnUntraced(function* (challenge: Challenge | undefined) {
    if (challenge === undefined || subject.runChallenge === undefined) return []
    yield* Progress.showOrLogLine(Effect.succeed("running the command of the challenge"))
    const outcome = yield* Exploration.within(shrinkMs, subject.runChallenge(challenge))
    return outcome === undefined ? [] : CauseText.formatChallenge(challenge, { ...outcome, isRealTime })
  }, Effect.scoped)
  const printChallenge = Effect.fnUntraced(function* (challenge: Challenge | undefined, log: typeof Console.log) {
    for (const text of yield* tryChallenge(challenge))
      yield* log(["", ...Terminal.wrap(text, Terminal.terminalWidth)].join("\n"))
  })
  /** An error is printed only when the command ends. So if a challenge is still to run, the details go ahead of it. */
  const endWithoutResult = Effect.fnUntraced(function* (summary: string, details: string, challenge?: Challenge) {
    if (challenge === undefined) return yield* new Process.NoResult({ message: details })
    yield* Console.error(details)
    yield* printChallenge(challenge, Console.error)
    return yield* new Process.NoResult({ message: summary })
  })

  yield* Effect.onInterrupt(findAndShrink, printPartial)
  const result = current()
  if (result === undefined) {
    yield* Effect.catchTag(endWithoutFinding, "NoResult", ({ message }) =>
      endWithoutResult("a run stays in doubt", message, explanationOfDoubted?.challenge)
    )
    return state.tally
  }
  const challenge = result.explanation?.challenge
  // If even the first run cannot be made, the program is the cause, and no script would help.
  if (!result.failure.hasRun && (result.index === 0 || state.tally.requests === 0)) {
    const hint = yield* subject.adviseOnStart ?? Effect.undefined
    const why = CauseText.formatWhy(result.failure, result.explanation)
    const details = [...why, ...(hint === undefined ? [] : [`hint: ${hint}`])].join("\n")
    return yield* endWithoutResult("a node does not start", details, challenge)
  }
  const challengeNotes = isJson ? yield* Effect.onInterrupt(tryChallenge(challenge), printPartial) : []
  const command = yield* print({ ...result, challengeNotes })
  if (folder !== undefined) {
    const { script } = result.shrunk.smallest
    yield* subject.writeRun(script, folder, command)
    // The run has written its own recording, which may spell out defaults.
    yield* writeScript(script, folder)
    yield* Console.error(`The page of the run: ${folder}/index.html`)
  }
  if (!isJson) yield* Effect.onInterrupt(printChallenge(challenge, Console.log), () => Process.markFailed)
  if (!result.failure.hasRun) return yield* new Process.NoResult({ message: "a node does not start" })
  return yield* new RunFailed({ message: "a run fails" })
})

/** `--shrink`: shrinks the first of these runs that fails. Succeeds, and prints nothing, if none does. */
export const shrinkFirstFailure = <E, R>(
  subject: Subject<E, R>,
  {
    runs,
    ...options
  }: Pick<Options, "folder" | "isJson" | "jobs" | "scriptOf" | "searchJobs"> & { readonly runs: number }
) => {
  const { faults, latency_dist = "constant", nemesis = [] } = options.scriptOf(0)
  const reorders =
    latency_dist !== "constant" || nemesis.includes("reorder") || faults.some(({ fault }) => fault._tag === "Reorder")
  // The nodes may depend on links that keep the order of messages.
  const fixed: Settings = reorders ? {} : { latency_dist }
  return execute(subject, {
    ...options,
    fixedOf: () => fixed,
    budget: { runs, timeMs: Infinity },
    shrinkMs: defaultBudgetMs
  }).pipe(
    // The caller makes the runs again, and reports this.
    Effect.catchIf(
      (error) => error instanceof Unsupported,
      () => Effect.void
    )
  )
}
