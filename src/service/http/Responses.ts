/**
 * The JSON of responses, and their pages.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as Packed from "../../node/gossip/data/Packed.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { limits } from "./Limits.ts"

/** JSON that a node takes back unaltered. `JSON.stringify` would print 1e20 as an integer that it refuses. */
export const print = (value: Value): string => Packed.textOf(Packed.pack(value))

/** For bodies with users' values, whose numbers `HttpApi` would print otherwise than nodes take them. */
export const json = (
  body: Value,
  headers: Readonly<Record<string, string | undefined>> = {}
): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.text(print(body), { contentType: "application/json", headers })

/** The first elements of a sequence. */
export interface Page<A> {
  readonly elements: ReadonlyArray<A>
  readonly hasMore: boolean
}

/** Takes up to `limit` elements, as many as fit into a response. */
export const firstPage = <A extends Value>(all: Stream.Stream<A>, limit: number): Effect.Effect<Page<A>> =>
  Effect.suspend(() => {
    let [bytes, hasMore] = [0, false]
    const fitting = Stream.takeWhile(all, (element, index) => {
      bytes += byteLength(print(element))
      hasMore = index === limit || (index > 0 && bytes > limits.pageBytes)
      return !hasMore
    })
    return Effect.map(Stream.runCollect(fitting), (elements) => ({ elements, hasMore }))
  })
