/**
 * Publishing: if the transport can reach all nodes with one message, a node sends its clients' writes once, to all.
 * Anti-entropy repairs what is lost.
 *
 * On the wire, a publish looks like the list of a meeting without guests. So the receivers store its values as listed,
 * and do not pass them on.
 */
import * as Chunk from "effect/Chunk"
import * as Packed from "../gossip/data/Packed.ts"
import type { Item } from "../gossip/data/Replica.ts"
import * as Ingest from "../gossip/primitives/Ingest.ts"
import type { Profile } from "../gossip/Settings.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Env } from "../runtime/parts/Component.ts"
import * as Outbound from "./Outbound.ts"
import { publishAddress, type State, type Step, update } from "./State.ts"

/**
 * Whether a user who names this profile or fanout asks for gossip among random peers instead of publishing. The profile
 * `plain` does not: it only turns meetings and repair off, and forwarding alone would lose acknowledged writes.
 */
export const asksForForwarding = (profile: Profile | undefined, fanout: number | undefined): boolean =>
  (profile !== undefined && profile !== "plain") || fanout !== undefined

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

/**
 * All publishes within one time slot of this length count as one meeting, so that a node need not remember each publish
 * separately (see Listed.ts).
 */
const slotMs = 20

/** The start of the present time slot, in ms of the meeting clock. A publish names it as its meeting. */
const slotStartMs = ({ gossip: { clock } }: State): number => Math.floor(clock.timeMs / slotMs) * slotMs

/** Publishes items as a `gossip` of kind `list`. `all` is the address that reaches all nodes. */
export const send = (state: State, all: NodeId, items: ReadonlyArray<Item>, env: Env): Step => {
  const meeting = slotStartMs(state)
  const wait = state.gossip.clock.timeMs - meeting
  return Outbound.sendItems(state, all, items, env, (values) => ({
    type: "gossip",
    kind: "list",
    values,
    meeting,
    wait
  }))
}

/** Gossip has stored a client's write. If this node publishes, the write's items have joined the next batch. */
export const onWriteStored = (state: State, items: ReadonlyArray<Item>): State => {
  if (publishAddress(state) === undefined) return state
  const { bytes, sentCount, sentMs } = state.publishing
  const total = items.reduce((sum, { packed }) => sum + Packed.heapBytes(packed), bytes)
  return update(state, { publishing: { bytes: total, sentMs, sentCount } })
}

/**
 * Publishes the batch now. It does so even if the node knows no peer, because a peer may already have subscribed while
 * its first heartbeat is still in transit.
 */
export const flush = (before: State, env: Env): Step => {
  const { gossip, link } = before
  if (gossip.withheld.length === 0 || link?.all === undefined) return [before, []]
  const state = update(before, {
    gossip: Ingest.listWithheld(gossip, slotStartMs(before)),
    publishing: { bytes: 0, sentMs: env.now, sentCount: gossip.withheld.length }
  })
  return send(state, link.all, Chunk.toReadonlyArray(gossip.withheld), env)
}

/** When the batch is due, in ms of `Env.now`; infinite if it is empty. */
export const dueMs = ({ gossip: { withheld }, publishing: { bytes, sentCount, sentMs } }: State): number => {
  if (withheld.length === 0) return Infinity
  return bytes >= maxBatchBytes ? -Infinity : sentMs + lingerMs(Math.min(withheld.length, sentCount))
}

/** Publishes the batch if it is due. */
export const flushIfDue = (state: State, env: Env): Step => {
  const isDue = env.more === true ? state.publishing.bytes >= maxBatchBytes : dueMs(state) <= env.now
  return isDue ? flush(state, env) : [state, []]
}
