/**
 * Responses that stay open, as server-sent events.
 */
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import type { Value } from "../../node/protocol/Value.ts"
import { print } from "./Responses.ts"
import { limits } from "./Limits.ts"
import { Unavailable } from "./Problems.ts"

/** The data of an event. Its `type` is the event's name too. */
export type Event = { readonly type: string; readonly [field: string]: Value }

/** JSON has no line breaks, so the data is one line. */
const format = (event: Event): string => `event: ${event.type}\ndata: ${print(event)}\n\n`

/** Heartbeats, so that a client can distinguish a quiet stream from a dead one, and proxies keep it open. */
const keepAlives = Stream.fromEffectRepeat(Effect.as(Effect.sleep(limits.keepAliveIntervalMs), ": keep-alive\n\n"))

/** Sends batches of events, with backpressure, until they end or `until` is done. */
export const respond = (
  batches: Stream.Stream<ReadonlyArray<Event>>,
  until: Effect.Effect<void>
): HttpServerResponse.HttpServerResponse =>
  HttpServerResponse.stream(
    Stream.map(batches, (events) => events.map(format).join("")).pipe(
      Stream.merge(keepAlives, { haltStrategy: "left" }),
      Stream.interruptWhen(until),
      Stream.encodeText
    ),
    // nginx would hold events back otherwise.
    { contentType: "text/event-stream", headers: { "x-accel-buffering": "no" } }
  )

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
