/**
 * Ends a loop of the Promise API, such as `map.watch`, when its `AbortSignal` aborts.
 */
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Predicate from "effect/Predicate"
import * as Stream from "effect/Stream"
import { isSignal } from "./Options.ts"
import * as UnknownOption from "./UnknownOption.ts"

/**
 * The options of a loop.
 *
 * @category models
 * @since 0.11.0
 */
export interface LoopOptions {
  /** When it aborts, the loop throws an {@link AbortError}, and yields nothing more. Default: none. */
  readonly signal?: AbortSignal | undefined
}

/**
 * The signal of a loop has aborted. `cause` is the signal's reason, as in the `AbortError` of Node.js.
 *
 * @category errors
 * @since 0.11.0
 */
export class AbortError extends Data.TaggedError("AbortError")<{ readonly cause: unknown }> {
  override readonly message = "the loop was aborted by its signal"
}

/** Options that are ignored would leave a loop running for ever. */
const problemOf = (options: unknown): string | undefined => {
  if (!Predicate.isObject(options) || isSignal(options)) return "options: must be an object such as { signal }"
  const { signal } = options
  if (signal !== undefined && !isSignal(signal)) return "options.signal: must be an AbortSignal"
  return UnknownOption.find("options", options, ["signal"])
}

/** The stream, until the signal of `options` aborts. */
export const untilAborted = <A, E>(
  stream: Stream.Stream<A, E>,
  options: LoopOptions = {}
): Stream.Stream<A, AbortError | E | TypeError> => {
  const problem = problemOf(options)
  if (problem !== undefined) return Stream.fail(new TypeError(problem))
  const { signal } = options
  if (signal === undefined) return stream
  const check = Effect.suspend(() => (signal.aborted ? new AbortError({ cause: signal.reason }) : Effect.void))
  const awaitAbort = Effect.callback<void>((resume) => {
    const onAbort = () => resume(Effect.void)
    if (signal.aborted) return onAbort()
    signal.addEventListener("abort", onAbort, { once: true })
    return Effect.sync(() => signal.removeEventListener("abort", onAbort))
  })
  // The check before each element keeps the loop from yielding the rest of a chunk.
  const checked = Stream.tap(Stream.interruptWhen(stream, Effect.andThen(awaitAbort, check)), () => check)
  return Stream.unwrap(Effect.as(check, checked))
}
