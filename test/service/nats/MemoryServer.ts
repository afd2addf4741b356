/** A NATS server in memory, for tests in virtual time. */
import * as Effect from "effect/Effect"
import { constTrue, constVoid } from "effect/Function"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"
import type { Connection, Message } from "../../../src/service/nats/ConnectionShape.ts"

export const makeServer = Effect.gen(function* () {
  const subscriptions = new Set<{ owner: Connection; pattern: RegExp; onMessage: (message: Message) => void }>()
  const deliveries = yield* Queue.unbounded<() => void>()
  yield* Effect.forkScoped(Stream.runForEach(Stream.fromQueue(deliveries), Effect.sync))

  const publish = (sender: Connection | undefined, subject: string, text: string, reply?: string) => {
    const message = { subject, payload: Buffer.from(text), reply, isNoResponders: false }
    for (const { onMessage, owner, pattern } of subscriptions)
      if (owner !== sender && pattern.test(subject)) Queue.offerUnsafe(deliveries, () => onMessage(message))
  }

  /** `onPublish` sees each payload of the connection, and returns what the server gets: undefined for nothing. */
  const connect = (onPublish: (text: string) => string | undefined): Connection => {
    const connection: Connection = {
      maxBytes: () => 1 << 20,
      isConnected: constTrue,
      connects: () => 1,
      changes: Stream.never,
      publish: (subject, given, reply) => {
        const text = onPublish(given)
        if (text !== undefined) publish(connection, subject, text, reply)
        return true
      },
      subscribe: (subject, onMessage) => {
        const subscription = { owner: connection, pattern: new RegExp(`^${subject.replace(/[*>]/, ".+")}$`), onMessage }
        subscriptions.add(subscription)
        return () => void subscriptions.delete(subscription)
      },
      request: () => Effect.never,
      requestAll: () => Effect.never,
      flush: Effect.void,
      expectHeartbeats: constVoid,
      refused: Effect.never
    }
    return connection
  }

  return { connect, publish }
})
