/**
 * The phase of a search that shrinks its failing run.
 */
import * as Effect from "effect/Effect"
import type { Runner } from "../../../harness/search/Conditions.ts"
import * as Shrinker from "../../../harness/search/Shrinker.ts"
import type { Found } from "./Result.ts"
import type { Options } from "./Subject.ts"

/** What this phase works with. */
export interface Context<E, R> extends Pick<Options, "fixedOf" | "jobs"> {
  readonly runner: Runner<E, R>
  readonly simplify: Shrinker.Simplify
  readonly timeMs: number
}

/** Shrinks a failing run. `onProgress` gets the smallest run so far, which is reported if the user interrupts. */
export const shrink = Effect.fnUntraced(function* <E, R>(
  { fixedOf, jobs, runner, simplify, timeMs }: Context<E, R>,
  found: Found,
  onProgress: (partial: Found) => void
) {
  const { failure } = found
  onProgress(found)
  const shrunk = yield* Shrinker.shrink({
    failure,
    trial: runner.trial,
    simplify,
    fixed: fixedOf(failure.script),
    budget: { runs: Shrinker.defaultRuns, timeMs },
    realTimeJobs: runner.isRealTime ? jobs : undefined,
    onProgress: (partial) => onProgress({ ...found, shrunk: { ...partial, ending: "interrupted" } })
  })
  const hasRepeated = runner.isRealTime ? shrunk.repeats !== undefined : shrunk.ending !== "not-deterministic"
  return { ...found, shrunk, hasRepeated } satisfies Found
})
