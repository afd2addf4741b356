/**
 * Responses as values: their JSON, their errors and their pages.
 */
import { STATUS_CODES } from "node:http"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Packed from "../../node/gossip/data/Packed.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { limits } from "./Limits.ts"

/** By their names in lower case. */
export type Headers = Readonly<Record<string, string>>

/** A body with its media type. */
export interface Content<Body = string | Stream.Stream<string>> {
  readonly type: string
  readonly body: Body
}

/** A response, without the headers that the server adds to all. */
export interface Response<C = Content | undefined> {
  readonly status: number
  readonly headers: Headers
  readonly content: C
}

/** A response without a body. */
export const empty = (status: 204 | 304, headers: Headers = {}): Response => ({ status, headers, content: undefined })

/** Every type names its charset, because some clients, such as Python's requests and PowerShell, would assume Latin-1. */
export const contentTypes = {
  json: "application/json; charset=utf-8",
  problem: "application/problem+json; charset=utf-8",
  text: "text/plain; charset=utf-8",
  events: "text/event-stream; charset=utf-8"
} as const

/** A response of plain text. */
export const text = (body: string): Response => ({
  status: 200,
  headers: {},
  content: { type: contentTypes.text, body }
})

/** JSON that a node takes back unaltered. `JSON.stringify` would print 1e20 as an integer that it refuses. */
export const print = (value: Value): string => Packed.textOf(Packed.pack(value))

/** A response of JSON. */
export const json = (body: Value, headers: Headers = {}, status = 200): Response => ({
  status,
  headers,
  content: { type: contentTypes.json, body: print(body) }
})

/** What was wrong with a request. */
export interface Failure {
  readonly status: number
  readonly title?: string | undefined
  readonly detail?: string | undefined
}

/** An error as problem details (RFC 9457). */
export const problem = ({ detail, status, title = STATUS_CODES[status] }: Failure): Response<Content<string>> => ({
  status,
  headers: {},
  content: { type: contentTypes.problem, body: JSON.stringify({ detail, type: "about:blank", status, title }) }
})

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
