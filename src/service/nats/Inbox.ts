/**
 * The bounded queue of received messages that the node has yet to handle. When it overflows, the oldest messages are
 * dropped. Anti-entropy repairs the values that they carried, and clients retry their requests.
 *
 * Messages wait as bytes, outside the heap, and are decoded when the node takes them.
 */
import type * as Cause from "effect/Cause"
import * as Context from "effect/Context"
import * as Effect from "effect/Effect"
import { constVoid } from "effect/Function"
import * as Latch from "effect/Latch"
import * as MutableList from "effect/MutableList"
import * as Queue from "effect/Queue"
import * as Stream from "effect/Stream"

/** The queue's limits. */
export const capacity = { bytes: 64 * 1024 * 1024, messages: 50_000 }

/** The limits of one chunk. The node handles a chunk in one step, so a larger one would delay timers and heartbeats. */
const maxChunk = { bytes: 128 * 1024, messages: 128 }

/**
 * The inbox has a **backlog** while more than this many chunks wait, counted in bytes or in messages. A few chunks wait
 * in ordinary replication too, at a node that keeps up.
 */
const backlogChunks = 4

/** What an inbox calls whenever its length changes, to say whether it has a backlog. Default: does nothing. */
export const ReportBacklog = Context.Reference<(hasBacklog: boolean) => void>("maelstrom-gossip/nats/ReportBacklog", {
  defaultValue: () => constVoid
})

/** A queue of messages. */
export interface Inbox<A> {
  readonly offer: (message: A) => void
  /** The messages, in chunks. */
  readonly messages: Stream.Stream<A>
  /**
   * Ends `messages` after the messages that wait now. Rejects later offers, and the waiting messages for which `keeps`
   * is false.
   */
  readonly close: (keeps: (message: A) => boolean) => void
  /** Closes the inbox, and waits until `messages` has been read to its end. */
  readonly end: (keeps: (message: A) => boolean) => Effect.Effect<void>
}

/** Makes an inbox. It calls `onDrop` for each message that overflows, and `onReject` for each that comes too late. */
export const make = Effect.fnUntraced(function* <A extends { readonly payload: Uint8Array }>(
  onDrop: (message: A) => void,
  onReject: (message: A) => void = constVoid
): Effect.fn.Return<Inbox<A>> {
  const waiting = MutableList.make<A>()
  let waitingBytes = 0
  const wakeUp = yield* Queue.sliding<void, Cause.Done>(1)
  const ended = yield* Latch.make()

  const reportBacklog = yield* ReportBacklog
  const hasBacklog = (): boolean =>
    waitingBytes > backlogChunks * maxChunk.bytes || waiting.length > backlogChunks * maxChunk.messages

  const take = (): A | undefined => {
    const message = MutableList.take(waiting)
    if (message === MutableList.Empty) return undefined
    waitingBytes -= message.payload.length
    reportBacklog(hasBacklog())
    return message
  }

  const takeChunk: Effect.Effect<readonly [A, ...ReadonlyArray<A>], Cause.Done> = Effect.suspend(() => {
    const first = take()
    if (first === undefined) return Effect.andThen(Queue.take(wakeUp), takeChunk)
    const chunk: [A, ...Array<A>] = [first]
    for (let bytes = first.payload.length; bytes < maxChunk.bytes && chunk.length < maxChunk.messages;) {
      const next = take()
      if (next === undefined) break
      bytes += next.payload.length
      chunk.push(next)
    }
    return Effect.succeed(chunk)
  })
  /** Yields between two chunks, so that the replies to the first chunk are sent, and timers can fire. */
  const pull = Effect.suspend(() => (waiting.length > 0 ? Effect.andThen(Effect.yieldNow, takeChunk) : takeChunk))

  const offer = (message: A): void => {
    const isOpen = Queue.offerUnsafe(wakeUp, undefined)
    if (!isOpen) return onReject(message)
    MutableList.append(waiting, message)
    waitingBytes += message.payload.length
    reportBacklog(hasBacklog())
    while (waiting.length > capacity.messages || (waitingBytes > capacity.bytes && waiting.length > 1)) {
      const oldest = take()
      if (oldest !== undefined) onDrop(oldest)
    }
  }

  const close = (keeps: (message: A) => boolean): void => {
    for (const message of Array.from({ length: waiting.length }, take)) {
      if (message === undefined) continue
      if (keeps(message)) offer(message)
      else onReject(message)
    }
    Queue.endUnsafe(wakeUp)
  }

  const end = Effect.fnUntraced(function* (keeps: (message: A) => boolean) {
    close(keeps)
    yield* ended.await
  })

  return { offer, close, end, messages: Stream.onEnd(Stream.fromPull(Effect.succeed(pull)), ended.open) }
})
