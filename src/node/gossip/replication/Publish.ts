/**
 * Publishing: if the transport can reach all nodes with one message, a node sends its clients' writes once, to all.
 * Anti-entropy repairs what is lost.
 *
 * On the wire, a publish looks like the list of a meeting without guests. So the receivers store its values as listed,
 * and do not pass them on.
 */
import * as Chunk from "effect/Chunk"
import type { Env } from "../../runtime/parts/Component.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Listed from "../data/Listed.ts"
import * as Packed from "../data/Packed.ts"
import { type State, type Step, update, updateMeetings } from "../State.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "../primitives/Ingest.ts"
import * as Outbound from "../primitives/Outbound.ts"

/**
 * The least time between two publishes. `itemCount` is the size of the previous batch or of the next batch, whichever
 * is smaller.
 *
 * Every message costs each receiver a step, so a busy node waits to collect more writes, as Nagle's algorithm does. At
 * 500 writes a second it waits about 30 ms. An idle node publishes at once. A burst after a lone write, and a lone
 * write after a burst, wait 4 ms at most.
 */
const lingerMs = (itemCount: number): number => Math.min(4 * itemCount, 8 * Math.sqrt(itemCount), 80)
/** A batch of this size is sent at once. */
const maxBatchBytes = 64 * 1024

/** Stores a client's values, and adds the new ones to the next batch. */
export const enqueue = (before: State, values: ReadonlyArray<Value>, env: Env): State => {
  const [stored, { fresh }] = Ingest.merge(before, values, "client")
  if (fresh.length === 0) return stored
  const { bytes, items, jitter, sentCount, sentMs } = stored.publishing
  return update(Delivery.track(stored, fresh, env), {
    publishing: {
      items: Chunk.appendAll(items, Chunk.fromIterable(fresh)),
      bytes: fresh.reduce((sum, { packed }) => sum + Packed.heapBytes(packed), bytes),
      sentMs,
      sentCount,
      jitter
    }
  })
}

/**
 * Publishes the batch now. It does so even if the node knows no peer, because a peer may already have subscribed while
 * its first heartbeat is still in transit.
 */
export const flush = (before: State, env: Env): Step => {
  const { link, meetings, publishing } = before
  if (publishing.items.length === 0 || link?.all === undefined) return [before, []]
  const items = Chunk.toReadonlyArray(publishing.items)
  const state = updateMeetings(
    update(before, {
      publishing: { ...publishing, items: Chunk.empty(), bytes: 0, sentMs: env.now, sentCount: items.length }
    }),
    { listed: Listed.add(meetings.listed, Outbound.publishSlotMs(before), items, new Set()) }
  )
  return Outbound.publish(state, link.all, items, env)
}

/** When the batch is due, in ms of `Env.now`; infinite if it is empty. */
export const dueMs = ({ publishing: { bytes, items, sentCount, sentMs } }: State): number => {
  if (items.length === 0) return Infinity
  return bytes >= maxBatchBytes ? -Infinity : sentMs + lingerMs(Math.min(items.length, sentCount))
}

/** Publishes the batch if it is due. */
export const flushIfDue = (state: State, env: Env): Step => {
  const isDue = env.more === true ? state.publishing.bytes >= maxBatchBytes : dueMs(state) <= env.now
  return isDue ? flush(state, env) : [state, []]
}
