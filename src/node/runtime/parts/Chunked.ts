/** Streams what a reader copies out of a node's state, in bounded chunks between which the node goes on. */
import * as Arr from "effect/Array"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as HeapSize from "../../protocol/HeapSize.ts"

/** A chunk ends after this many elements, or after about this many bytes, because every reader has its own copy of it. */
const maxChunk = { elements: 1024, bytes: 256 * 1024 }

/**
 * Emits the elements of each input, which are made when they are asked for. Undefined stands for work that has found nothing.
 *
 * It is one pull rather than a `Stream.flatMap`, which would open a scope and a channel for every change of the node.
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
