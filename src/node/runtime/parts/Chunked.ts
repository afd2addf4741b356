/**
 * Streams data out of a node's state, such as a list of keys, in chunks of limited size. It yields between chunks, so
 * that the node keeps running during a long read.
 */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as HeapSize from "../../protocol/HeapSize.ts"

/**
 * A chunk ends after this many elements, or after about this many bytes. That limits memory, because every reader has
 * its own copy of a chunk.
 */
const maxChunk = { elements: 1024, bytes: 256 * 1024 }

/**
 * Emits the elements that `elementsOf` gives for each input. Elements are produced lazily, as the stream is read. The
 * iterable may yield undefined for work that produced no element, such as skipping a key. Undefined is not emitted, but
 * counts towards the chunk's limit, so that a long scan also yields to the node.
 *
 * This is written as a single pull function, because `Stream.flatMap` would open a scope and a channel for every input,
 * and the inputs may be all changes of the node's state.
 */
export const flatMap = <Input, A>(
  inputs: Stream.Stream<Input>,
  elementsOf: (input: Input) => Iterable<A | undefined>
): Stream.Stream<A> =>
  Stream.transformPull(inputs, (pull) =>
    Effect.sync(() => {
      let rest: Iterator<A | undefined> | undefined
      function* elementsOfAll(all: ReadonlyArray<Input>): Generator<A | undefined> {
        for (const input of all) yield* elementsOf(input)
      }
      const takeChunk = (elements: Iterator<A | undefined>) => {
        const chunk: Array<A> = []
        rest = elements
        for (
          let count = 0, bytes = 0;
          rest !== undefined && count < maxChunk.elements && bytes < maxChunk.bytes;
          count++
        ) {
          const { done, value } = elements.next()
          if (done === true) rest = undefined
          else if (value !== undefined) chunk.push(value)
          bytes += HeapSize.of(value)
        }
        return Arr.isArrayNonEmpty(chunk) ? Effect.succeed(chunk) : next
      }
      const next: Effect.Effect<Arr.NonEmptyReadonlyArray<A>, Effect.Error<typeof pull>> = Effect.suspend(() => {
        const elements = rest
        return elements === undefined
          ? Effect.flatMap(pull, (all) => takeChunk(elementsOfAll(all)))
          : Effect.flatMap(Effect.yieldNow, () => takeChunk(elements))
      })
      return next
    })
  )
