/**
 * Responses that stay open, as server-sent events.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import type { Value } from "../../node/protocol/Value.ts"
import { limits } from "./Limits.ts"
import { Unavailable } from "./Problems.ts"
import { contentTypes, print, type Response } from "./Responses.ts"

/** The data of an event. Its `type` is the event's name too. */
export type Event = { readonly type: string; readonly [field: string]: Value }

/** JSON has no line breaks, so the data is one line. */
const format = (event: Event): string => `event: ${event.type}\ndata: ${print(event)}\n\n`

/** Heartbeats, so that a client can distinguish a quiet stream from a dead one, and proxies keep it open. */
const keepAlives = Stream.fromEffectRepeat(Effect.as(Effect.sleep(limits.keepAliveIntervalMs), ": keep-alive\n\n"))

/** Sends batches of events, with backpressure, until they end. */
export const respond = (batches: Stream.Stream<ReadonlyArray<Event>>): Response => {
  const texts = Stream.map(batches, (events) => events.map(format).join(""))
  return {
    status: 200,
    // nginx would hold events back otherwise.
    headers: { "x-accel-buffering": "no" },
    content: { type: contentTypes.events, body: Stream.merge(texts, keepAlives, { haltStrategy: "left" }) }
  }
}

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
