/**
 * The first phase of a search: makes runs until one has a confirmed failure, or the budget is spent.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Fiber from "effect/Fiber"
import { nameOf } from "../../../harness/checker/Finding.ts"
import { Unsupported } from "../../../harness/drivers/lockstep/Unsupported.ts"
import * as Exploration from "../../../harness/search/Exploration.ts"
import * as Lateness from "../../../harness/search/Lateness.ts"
import * as Preference from "../../../harness/search/Preference.ts"
import type { Script } from "../../../harness/search/Script.ts"
import { dependsOnSize, isConfirmed, type Monitor } from "../../../harness/search/Trial.ts"
import type { Observer, Result } from "./Result.ts"
import type { Options, Workers } from "./Subject.ts"

/** The share of the budget that one run in virtual time may take. A run in real time takes as long as its script. */
const maxBudgetShare = 1 / 8

const resultOf = (state: Exploration.State, isRealTime: boolean): Result => {
  const best = state.failures.find(({ failure }) => isConfirmed(failure))
  const found: Result["found"] = best && { ...best, shrunk: { smallest: best.failure, runs: 0, ending: "interrupted" } }
  return { state, isRealTime, found }
}

/** Announces a confirmed failure. It gives no run number, because the report may choose a run that is still going. */
const formatConfirmed = ({ failure }: Preference.FailedRun): string =>
  `confirmed a failure: ${nameOf(failure)}. Details follow; Ctrl-C shows them now.`

/** Runs this phase. In the result, `hasDiverged` is true if two runs of the first script differed. */
export const search = Effect.fnUntraced(function* <E, R>(
  { guard, runTwice, trial }: Workers<E, R>,
  options: Pick<Options, "budget" | "from" | "onProgress" | "scriptOf"> & { readonly concurrency: number },
  observer: Observer
) {
  const { budget, concurrency, from = Exploration.initial, scriptOf } = options
  const isRealTime = guard !== undefined
  let result: Result = { state: from, isRealTime }
  let hasDiverged = false
  const trialOfFirst = Effect.fnUntraced(function* (script: Script, monitor?: Monitor) {
    if (runTwice === undefined) return yield* trial(script, monitor)
    const { outcome, warning } = yield* runTwice(script, monitor)
    if (warning.length > 0 && !hasDiverged) yield* observer.print(warning.join("\n"))
    hasDiverged ||= warning.length > 0
    return outcome
  })
  // Announce the failure at once. Waiting for other runs may take a minute, and explaining and shrinking take longer.
  const firstConfirmed = yield* Deferred.make<Preference.FailedRun>()
  const announcing = yield* Effect.forkChild(
    Effect.flatMap(Deferred.await(firstConfirmed), (run) => observer.print(formatConfirmed(run)))
  )
  yield* Exploration.explore({
    run: (index, monitor) =>
      Lateness.runAndSettle(index === 0 ? trialOfFirst : trial, scriptOf(index), monitor, { isRealTime }),
    ...(guard === undefined
      ? { preference: Preference.earliest, maxBudgetShare }
      : {
          preference: Preference.mostFrequent,
          // A recheck normally replays the recorded requests. But suppose that the run failed because too few requests
          // succeeded. On a busy machine the clients may have sent too few, and a replay of those requests would fail
          // again. So such a run is generated from its seed instead.
          recheck: ({ failure, index }) =>
            guard.recheck(dependsOnSize(failure) ? scriptOf(index) : failure.script, failure)
        }),
    budget,
    concurrency,
    from,
    onProgress: (state) => {
      options.onProgress?.(state)
      result = resultOf(state, isRealTime)
      observer.update("searching", result)
      // A node that does not start makes the search inconclusive, so it is not announced as a failure.
      if (result.found?.failure.hasRun === true) Deferred.doneUnsafe(firstConfirmed, Effect.succeed(result.found))
    }
  }).pipe(
    // Keep a failure that was already found, even if another run does something that virtual time does not support.
    Effect.catchIf(
      (error) => error instanceof Unsupported && result.found !== undefined,
      () => Effect.void
    )
  )
  yield* result.found?.failure.hasRun === true ? Fiber.join(announcing) : Fiber.interrupt(announcing)
  return { result, hasDiverged }
})
