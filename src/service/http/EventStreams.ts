/**
 * Responses that stay open, as server-sent events.
 */
import type { IncomingMessage } from "node:http"
import * as Effect from "effect/Effect"
import type * as Scope from "effect/Scope"
import type * as Stream from "effect/Stream"
import { Unavailable } from "./Problems.ts"
import { contentTypes, type Response } from "./Responses.ts"
import { type Client, findDisplaceable } from "./Stalls.ts"
import type { Text } from "./Texts.ts"

/**
 * Frames JSON, given as string fragments, as a server-sent event. The JSON has no line breaks, so one `data` line is
 * enough.
 */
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

/**
 * Turns an error into a 200 stream that has the error as a comment, and then ends. An `EventSource` reconnects when a
 * stream ends, but gives up for good on any other status.
 */
export const retryLater = ({ content }: Response): Response => ({
  status: 200,
  headers: {},
  content: { type: contentTypes.events, body: `: ${typeof content?.body === "string" ? content.body : ""}\n\n` }
})

/** A stream's share of a limit. */
export interface Slot {
  /** Frees the slot before the scope closes. It is idempotent. */
  readonly free: Effect.Effect<void>
}

/** Takes a slot for a stream until the scope closes. It never waits. */
export type TakeSlot = (client: Client) => Effect.Effect<Slot, Unavailable, Scope.Scope>

/** Makes `limit` slots. If none is free, a new stream displaces a stalled one, or else is refused. */
export const makeSlots = (limit: number, what: string): TakeSlot => {
  const holders = new Set<Client>()
  const take = (client: Client): Effect.Effect<Slot, Unavailable> => {
    if (holders.size === limit) {
      const stalled = findDisplaceable(holders)
      if (stalled === undefined) {
        return Effect.fail(new Unavailable({ detail: `this node has ${limit} ${what}, its limit` }))
      }
      stalled.reset("displaced")
      holders.delete(stalled)
    }
    // A copy, because one connection can pipeline several streams, and each of them counts.
    const holder = { ...client }
    holders.add(holder)
    return Effect.succeed({ free: Effect.sync(() => void holders.delete(holder)) })
  }
  return (client) =>
    Effect.acquireRelease(
      Effect.suspend(() => take(client)),
      ({ free }) => free
    )
}
