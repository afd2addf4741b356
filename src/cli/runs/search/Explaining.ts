/**
 * The phase of a search that makes further runs to explain a failure: it finds the setting that the failure needs, or
 * shows that the nodes are only slow.
 */
import * as Effect from "effect/Effect"
import * as CauseText from "../../../harness/search/CauseText.ts"
import * as Conditions from "../../../harness/search/Conditions.ts"
import { within } from "../../../harness/search/Exploration.ts"
import type { FailedRun } from "../../../harness/search/Preference.ts"
import type { Script } from "../../../harness/search/Script.ts"
import type { Confirmed, Found, Observer, Result } from "./Result.ts"
import type { Options } from "./Subject.ts"

/** What this phase works with. */
export interface Context<E, R> extends Pick<Options, "conditions" | "shrinkMs"> {
  readonly runner: Conditions.Runner<E, R>
  readonly observer: Observer
}

const noTimeForConditions = "Time ran out while trying the run under other conditions. Raise --budget for that."

/** Finds the condition that a failure needs. If `shrunk` is given, that script must still have the condition. */
export const findCause = <E, R>(
  { conditions, observer, runner, shrinkMs }: Context<E, R>,
  { failure, index }: FailedRun,
  shrunk?: Script
): Effect.Effect<Conditions.Cause | undefined, E, R> =>
  // If a node does not start, a setting can be the reason only if the node exited, for example because `init` listed an
  // unexpected number of nodes.
  conditions === undefined || (!failure.hasRun && failure.cause !== "exit")
    ? Effect.undefined
    : Effect.timeoutOrElse(Conditions.findCause({ ...runner, ...conditions(index), failure }, shrunk), {
        duration: shrinkMs,
        orElse: () => Effect.as(observer.print(noTimeForConditions), undefined)
      })

/** Explains the first unconfirmed failure, if there is one. */
export const explainUnconfirmed = Effect.fnUntraced(function* <E, R>(context: Context<E, R>, result: Result) {
  // If a setting makes the nodes slow, confirming the failure takes long. So such a failure is often still unconfirmed.
  const [doubted] = result.state.failures
  if (doubted === undefined) return result
  const cause = yield* findCause(context, doubted)
  return { ...result, explanation: cause && CauseText.explainCause(cause, doubted.failure) }
})

/** Explains a failure by its cause, unless shrinking has removed that condition from the script. Makes no run. */
export const explainIfKept = (
  cause: Conditions.Cause | undefined,
  { failure, shrunk }: Found
): CauseText.Explanation | undefined =>
  cause && Conditions.isIn(cause, shrunk.smallest.script)
    ? CauseText.explainCause(cause, failure, shrunk.smallest)
    : undefined

/** Explains a shrunk failure that has no explanation yet. `cause` is what was found before shrinking. */
export const explainShrunk = Effect.fnUntraced(function* <E, R>(
  context: Context<E, R>,
  confirmed: Confirmed,
  cause: Conditions.Cause | undefined
) {
  if (confirmed.explanation !== undefined) return confirmed
  const { found } = confirmed
  const { failure, shrunk } = found
  const remaining = cause && (yield* findCause(context, found, shrunk.smallest.script))
  if (remaining !== undefined)
    return { ...confirmed, explanation: CauseText.explainCause(remaining, failure, shrunk.smallest) }
  const longerMs = yield* within(context.shrinkMs, Conditions.findSufficientQuiet(context.runner, shrunk))
  return longerMs === undefined
    ? confirmed
    : { ...confirmed, explanation: CauseText.explainSlowness(shrunk.smallest, longerMs) }
})
