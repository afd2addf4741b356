/**
 * Pages, and other responses that list what the node has stored.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import { limits } from "./Limits.ts"

/** The JSON of an element, in parts. */
export type Print<A> = (element: A) => Iterable<string>

/** The first elements of a sequence. */
export interface Page<A> {
  readonly elements: ReadonlyArray<A>
  readonly hasMore: boolean
}

/** The bytes of a page that are reserved for field names and the cursor, which may be a key full of escapes. */
const reservedBytes = 8 * 1024

/** Takes up to `limit` elements, as many as fit into a body, and at least one. */
export const first = <A>(all: Stream.Stream<A>, limit: number, print: Print<A>): Effect.Effect<Page<A>> =>
  Effect.suspend(() => {
    let bytes = reservedBytes
    let hasMore = false
    const fitting = Stream.takeWhile(all, (element, index) => {
      for (const part of print(element)) bytes += Buffer.byteLength(part)
      bytes += ",".length
      hasMore = index === limit || (index > 0 && bytes > limits.bodyBytes)
      return !hasMore
    })
    return Effect.map(Stream.runCollect(fitting), (elements) => ({ elements, hasMore }))
  })

/**
 * The parts of a JSON object whose first field is a list, and whose other fields are those of `rest` that are defined.
 */
export const partsOf = <A>(
  name: string,
  elements: ReadonlyArray<A>,
  print: Print<A>,
  rest: Readonly<Record<string, string | number | undefined>> = {}
): (() => Iterable<string>) =>
  function* () {
    yield `{"${name}":[`
    for (const [index, element] of elements.entries()) {
      if (index > 0) yield ","
      yield* print(element)
    }
    const others = JSON.stringify(rest).slice(1)
    yield others === "}" ? "]}" : `],${others}`
  }
