/** A node's streams as async iterables. */
import * as Effect from "effect/Effect"
import type * as Fiber from "effect/Fiber"
import * as Stream from "effect/Stream"

/**
 * Iterates a stream until the node's fiber ends, and then ends as `closed` does. `Stream.interruptWhen` would do the same, but pass every
 * chunk through a queue and two more fibers.
 */
export const iterateUntil =
  <Failure>(node: Fiber.Fiber<unknown, unknown>, closed: Effect.Effect<void, Failure>) =>
  <A, E>(stream: Stream.Stream<A, E>): AsyncIterable<A> => ({
    [Symbol.asyncIterator]: () => {
      const iterator = Stream.toAsyncIterable(stream)[Symbol.asyncIterator]()
      const stop = async (): Promise<IteratorResult<A>> =>
        (await iterator.return?.()) ?? { done: true, value: undefined }
      const stopObserving = node.addObserver(() => void stop())
      const onResult = (result: IteratorResult<A>) =>
        result.done === true && node.pollUnsafe() !== undefined ? Effect.runPromise(Effect.as(closed, result)) : result
      const onError = (error: unknown): never => {
        stopObserving()
        throw error
      }
      return {
        next: () => iterator.next().then(onResult, onError),
        return: () => {
          stopObserving()
          return stop()
        }
      }
    }
  })
