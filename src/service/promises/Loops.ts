/**
 * Ends a loop of the Promise API, such as `map.watch`, when its `AbortSignal` aborts.
 */
import type * as Context from "effect/Context"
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
  /** An abort releases the loop at once, and its next step throws an {@link AbortError}. Default: none. */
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

/**
 * Iterates over a stream until the signal of `options` aborts. The loop may never take another step, and even a closed
 * iterator holds its snapshot. So an abort closes the iterator, and replaces it with one that only throws.
 */
export const iterate = <A, E>(
  stream: Stream.Stream<A, E>,
  context: Context.Context<never>,
  options: LoopOptions = {}
): AsyncIterable<A> => {
  const toIterable = Stream.toAsyncIterableWith(context)
  const problem = problemOf(options)
  if (problem !== undefined) return toIterable(Stream.fail(new TypeError(problem)))
  const { signal } = options
  if (signal === undefined) return toIterable(stream)
  const aborted = Stream.failSync(() => new AbortError({ cause: signal.reason }))
  const start = (): AsyncIterator<A> => {
    const onAbort = (): void => {
      void iterator.return?.()
      iterator = toIterable(aborted)[Symbol.asyncIterator]()
    }
    const listening = Stream.suspend((): Stream.Stream<A, AbortError | E> => {
      signal.addEventListener("abort", onAbort)
      return signal.aborted ? aborted : stream
    }).pipe(Stream.ensuring(Effect.sync(() => signal.removeEventListener("abort", onAbort))))
    let iterator = toIterable(listening)[Symbol.asyncIterator]()
    return {
      next: async () => {
        const asked = iterator
        const result = await iterator.next()
        return asked === iterator ? result : iterator.next()
      },
      return: async () => iterator.return?.() ?? { done: true, value: undefined },
      throw: (error) => iterator.throw?.(error) ?? Promise.reject(error)
    }
  }
  return { [Symbol.asyncIterator]: start }
}
