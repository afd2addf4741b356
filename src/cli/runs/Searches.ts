/**
 * Executes a search for `search` and `--shrink`. Its phases are in `search/`: it searches for a failing run, explains
 * the failure, shrinks the run, and reports. Each phase returns what it has learned to the next.
 */
import * as Clock from "effect/Clock"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import { Unsupported } from "../../harness/drivers/lockstep/Unsupported.ts"
import * as CauseText from "../../harness/search/CauseText.ts"
import type * as Conditions from "../../harness/search/Conditions.ts"
import * as Exploration from "../../harness/search/Exploration.ts"
import * as SearchText from "../../harness/search/SearchText.ts"
import type { Settings } from "../../harness/search/Swarm.ts"
import { number, plural } from "../../node/text/Words.ts"
import * as Progress from "./Progress.ts"
import * as Explaining from "./search/Explaining.ts"
import * as Reporting from "./search/Reporting.ts"
import type { Confirmed, Found, Observer, Phase, Result } from "./search/Result.ts"
import * as Searching from "./search/Searching.ts"
import * as Shrinking from "./search/Shrinking.ts"
import type { Options, Subject, Workers } from "./search/Subject.ts"

export type { Options, Subject, Workers } from "./search/Subject.ts"

/** The default time limit for searching. Shrinking has a separate limit of the same length. */
export const defaultBudgetMs = 120_000

const formatProgress = (phase: Phase, { found, state }: Result, elapsedMs: number): string => {
  if (phase === "explaining") return "trying the run under other conditions"
  if (phase === "shrinking" && found !== undefined)
    return `shrinking, run ${number(found.shrunk.runs)}: ${SearchText.formatSize(found.shrunk.smallest.script)}`
  const [failed] = state.failures
  return (
    `searching: ${plural(state.tally.runs, "run", "runs")} in ${number(elapsedMs / 1000)} s, ` +
    (failed === undefined ? "no failure so far" : `run ${number(failed.index + 1)} went wrong`)
  )
}

/** Makes the runs for explaining and shrinking. A run that virtual time does not support counts as inconclusive. */
const runnerOf = <E, R>({ guard, trial }: Workers<E, R>): Conditions.Runner<E | Unsupported, R> => ({
  isRealTime: guard !== undefined,
  trial: (script) =>
    Effect.catchIf(
      trial(script),
      (error) => guard === undefined && error instanceof Unsupported,
      () => Effect.succeed({ failure: undefined, isInconclusive: true })
    )
})

/** Runs the phases that need the workers: all but the report. */
const investigate = Effect.fnUntraced(function* <E, R>(
  { simplify }: Subject<E, R>,
  workers: Workers<E, R>,
  options: Options & { readonly concurrency: number; readonly startedAt: number },
  observer: Observer
) {
  const { budget, shrinkMs, startedAt } = options
  const remainingMs = Effect.map(Clock.currentTimeMillis, (now) => startedAt + budget.timeMs - now)
  const context = { ...options, observer, runner: runnerOf(workers), simplify }

  const searching = { ...options, budget: { ...budget, timeMs: yield* remainingMs } }
  const { hasDiverged, result } = yield* Searching.search(workers, searching, observer)
  const { found } = result

  observer.update("explaining", result)
  if (found === undefined) return yield* Explaining.explainUnconfirmed(context, result)
  const timeMs = shrinkMs + Math.max(0, Math.min(shrinkMs / 2, yield* remainingMs))
  // Find the cause before shrinking, so that it can be reported even if shrinking is interrupted.
  const cause = yield* Explaining.findCause(context, found)
  if (hasDiverged || !found.failure.hasRun) {
    const ending = hasDiverged ? "not-deterministic" : "cannot-run"
    const explanation = cause && CauseText.explainCause(cause, found.failure)
    return { ...result, found: { ...found, shrunk: { ...found.shrunk, ending } }, explanation } satisfies Confirmed
  }

  const withFound = (latest: Found): Confirmed => ({
    ...result,
    found: latest,
    explanation: Explaining.explainIfKept(cause, latest)
  })
  const shrunk = withFound(
    yield* Shrinking.shrink({ ...context, timeMs }, found, (partial) =>
      observer.update("shrinking", withFound(partial))
    )
  )

  observer.update("explaining", shrunk)
  return yield* Explaining.explainShrunk(context, shrunk, cause)
})

/** Runs a search. If a run has a failure, prints that run and fails. Otherwise returns the tally of the runs. */
export const execute = Effect.fnUntraced(function* <E, R>(subject: Subject<E, R>, options: Options) {
  const { budget, from = Exploration.initial, jobs, searchJobs = jobs } = options
  const startedAt = yield* Clock.currentTimeMillis
  const concurrency = Math.min(searchJobs, budget.runs)
  // Only the progress line and an interruption read this. The phases never do.
  let latest: readonly [Phase, Result] = ["searching", { state: from, isRealTime: false }]
  const result = yield* Effect.gen(function* () {
    const workers = yield* subject.start(concurrency, jobs)
    const line = yield* Progress.showOrLogLine(
      Effect.map(Clock.currentTimeMillis, (now) => formatProgress(...latest, now - startedAt))
    )
    const observer: Observer = {
      update: (...update) => void (latest = update),
      print: (text) => Effect.andThen(line.clear, Console.error(text))
    }
    const ended: Result = yield* investigate(subject, workers, { ...options, concurrency, startedAt }, observer)
    // Record the final result now, so that it is reported if the user interrupts while the workers shut down.
    observer.update("explaining", ended)
    return ended
  }).pipe(
    Effect.scoped,
    Effect.onInterrupt(() => Reporting.reportInterrupted({ ...options, subject }, latest[1]))
  )
  return yield* Reporting.report({ ...options, subject }, result)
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
  // If the user's run never reorders messages, shrinking must not introduce reordering: the nodes may rely on order.
  const fixed: Settings = reorders ? {} : { latency_dist }
  return execute(subject, {
    ...options,
    fixedOf: () => fixed,
    budget: { runs, timeMs: Infinity },
    shrinkMs: defaultBudgetMs
  }).pipe(
    // Ignore this error here. The caller then makes the same runs without shrinking, and reports the error.
    Effect.catchIf(
      (error) => error instanceof Unsupported,
      () => Effect.void
    )
  )
}
