/**
 * Publishing: where one message reaches all nodes, a node sends its clients' writes once, and anti-entropy repairs what is lost.
 *
 * On the wire a publish is the list of a meeting without guests. So every version stores its values as listed, and sends them nowhere.
 */
import * as Chunk from "effect/Chunk"
import type { Env } from "../../runtime/Component.ts"
import type { Value } from "../../protocol/Value.ts"
import * as Listed from "../data/Listed.ts"
import * as Packed from "../data/Packed.ts"
import { type State, type Step, update, updateMeetings } from "../State.ts"
import * as Delivery from "./Delivery.ts"
import * as Ingest from "./Ingest.ts"
import * as Outbound from "./Outbound.ts"

/**
 * The least time between the last publish and one of this many items. Every message costs each receiver a step, so a node lingers, as
 * Nagle's algorithm does, and longer the more is being written. An idle node publishes at once, and a lone write waits 4 ms at most. At
 * 500 writes a second a node publishes about every 30 ms.
 */
const lingerMs = (itemCount: number): number => Math.min(4 * itemCount, 8 * Math.sqrt(itemCount), 80)
/** A batch of this size is sent at once. */
const maxBatchBytes = 64 * 1024

/** Stores a client's values, and adds the new ones to the next batch. */
export const enqueue = (before: State, values: ReadonlyArray<Value>, env: Env): State => {
  const [stored, { fresh }] = Ingest.merge(before, values, "client")
  if (fresh.length === 0) return stored
  const { bytes, items, jitter, sentMs } = stored.publishing
  return update(Delivery.track(stored, fresh, env), {
    publishing: {
      items: Chunk.appendAll(items, Chunk.fromIterable(fresh)),
      bytes: fresh.reduce((sum, { packed }) => sum + Packed.heapBytes(packed), bytes),
      sentMs,
      jitter
    }
  })
}

/**
 * Publishes the batch now. It does so even without a known peer, because one may have subscribed while its heartbeat is
 * still in transit.
 */
export const flush = (before: State, env: Env): Step => {
  const { link, meetings, publishing } = before
  if (publishing.items.length === 0 || link?.all === undefined) return [before, []]
  const items = Chunk.toReadonlyArray(publishing.items)
  const state = updateMeetings(
    update(before, { publishing: { ...publishing, items: Chunk.empty(), bytes: 0, sentMs: env.now } }),
    { listed: Listed.add(meetings.listed, Outbound.publishSlotMs(before), items, new Set()) }
  )
  return Outbound.publish(state, link.all, items, env)
}

/** When the batch is due, in ms of `Env.now`; infinite if it is empty. */
export const dueMs = ({ publishing: { bytes, items, sentMs } }: State): number =>
  items.length === 0 ? Infinity : bytes >= maxBatchBytes ? -Infinity : sentMs + lingerMs(items.length)

/** Publishes the batch if it is due. */
export const flushIfDue = (state: State, env: Env): Step => {
  const isDue = env.more === true ? state.publishing.bytes >= maxBatchBytes : dueMs(state) <= env.now
  return isDue ? flush(state, env) : [state, []]
}
