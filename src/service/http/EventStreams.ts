/**
 * Responses that stay open, as server-sent events.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type * as Stream from "effect/Stream"
import { Unavailable } from "./Problems.ts"
import { contentTypes, type Response } from "./Responses.ts"
import type { Text } from "./Texts.ts"

/** An event in parts, given those of its data. JSON has no line breaks, so the data is one line. */
export const format = (name: string, data: ReadonlyArray<string>): ReadonlyArray<string> => [
  `event: ${name}\ndata: `,
  ...data,
  "\n\n"
]

/** Sends batches of events, with backpressure, until they end. */
export const respond = (batches: Stream.Stream<Text>): Response => ({
  status: 200,
  // nginx would hold events back otherwise.
  headers: { "x-accel-buffering": "no" },
  content: { type: contentTypes.events, body: batches }
})

/** Whether a request has the `Accept` that every `EventSource` sends. */
export const isFromEventSource = ({ headers }: IncomingMessage): boolean =>
  /text\/event-stream/i.test(headers.accept ?? "")

/** An `EventSource` gives up for good on any status but 200, but reconnects when a stream ends. So it gets a refusal as a comment. */
export const retryLater = ({ content }: Response): Response => ({
  status: 200,
  headers: {},
  content: { type: contentTypes.events, body: `: ${typeof content?.body === "string" ? content.body : ""}\n\n` }
})

/** Makes an effect that takes one of `limit` slots until its scope closes, and fails at once if none is free. */
export const makeSlots = (limit: number, what: string): Effect.Effect<void, Unavailable, Scope.Scope> => {
  let taken = 0
  const take = Effect.suspend(() => {
    if (taken === limit) return Effect.fail(new Unavailable({ detail: `this node has ${limit} ${what}, its limit` }))
    taken++
    return Effect.void
  })
  return Effect.acquireRelease(take, () => Effect.sync(() => taken--))
}
