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

/** In virtual time, no single run may take more of the budget. In real time it takes as long as its script says. */
const maxBudgetShare = 1 / 8

const resultOf = (state: Exploration.State, isRealTime: boolean): Result => {
  const best = state.failures.find(({ failure }) => isConfirmed(failure))
  const found: Result["found"] = best && { ...best, shrunk: { smallest: best.failure, runs: 0, ending: "interrupted" } }
  return { state, isRealTime, found }
}

/** It names no run, because the report may prefer a run that is still in progress. */
const formatConfirmed = ({ failure }: Preference.FailedRun): string =>
  `confirmed a failure: ${nameOf(failure)}. Details follow; Ctrl-C shows them now.`

/** Searches. `hasDiverged` says that the first run did not repeat, so that the nodes are not deterministic. */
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
  // Other runs may be awaited for a minute after this, and explaining and shrinking take longer still.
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
          // A recheck replays the recorded requests. But if the failure is that too few succeeded, load may have kept
          // the clients from making enough, and a replay would fail for the same reason. Such a run is drawn from its
          // seed again.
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
    // A failure that was found stands, even if virtual time cannot make another run.
    Effect.catchIf(
      (error) => error instanceof Unsupported && result.found !== undefined,
      () => Effect.void
    )
  )
  yield* result.found?.failure.hasRun === true ? Fiber.join(announcing) : Fiber.interrupt(announcing)
  return { result, hasDiverged }
})
