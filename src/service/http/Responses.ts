/**
 * Responses as values: their JSON and their errors.
 */
import { STATUS_CODES } from "node:http"
import type * as Stream from "effect/Stream"
import { cutMiddle } from "../../node/text/Untrusted.ts"
import { printCompact } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type { Measured, Text } from "./Texts.ts"

/** HTTP headers, by their lower-case names. */
export type Headers = Readonly<Record<string, string>>

/** A body with its media type. A `Stream` body consists of server-sent events, and stays open. */
export interface Content<Body = string | Measured | Stream.Stream<Text>> {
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

/**
 * Every type names its charset, because some clients, such as Python's requests and PowerShell, would assume Latin-1.
 */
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

/** A response of JSON that is printed already. */
export const printed = (body: string | Measured, headers: Headers = {}, status = 200): Response => ({
  status,
  headers,
  content: { type: contentTypes.json, body }
})

/** A response of a short JSON value. */
export const json = (body: Value, headers?: Headers, status?: number): Response =>
  printed(printCompact(body), headers, status)

/** What was wrong with a request. */
export interface Failure {
  readonly status: number
  readonly title?: string | undefined
  readonly detail?: string | undefined
}

/** Limits `detail`, because it may quote the request, and an error body is buffered whole instead of streamed. */
const maxDetailLength = 4096

/** An error as problem details (RFC 9457). */
export const problem = ({ detail, status, title = STATUS_CODES[status] }: Failure): Response<Content<string>> => ({
  status,
  headers: {},
  content: {
    type: contentTypes.problem,
    body: JSON.stringify({ detail: detail && cutMiddle(detail, maxDetailLength), type: "about:blank", status, title })
  }
})
