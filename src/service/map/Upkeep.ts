/**
 * The map's background work: expiry, pending removals, and masks. Each tick does one bounded batch of it.
 */
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as Hosts from "../../node/gossip/Hosts.ts"
import { boundsOf } from "../../node/gossip/State.ts"
import * as Protocol from "../../node/replication/Protocol.ts"
import * as Pull from "../../node/gossip/transitions/Pull.ts"
import type { Env } from "../../node/runtime/parts/Component.ts"
import * as Deltas from "./data/Deltas.ts"
import { isExpired } from "./data/Keys.ts"
import { batchSize } from "./data/Table.ts"
import * as Version from "./data/Version.ts"
import { lift, type State, type Step, tableOf, timeOf, withTable, update } from "./State.ts"

/**
 * While any key has a TTL, the uptime is written to the journal at this interval. So a crash sets the TTL timers back
 * by about this much at most.
 */
const checkpointIntervalMs = 1000

/**
 * Every node hides expired versions from its own readers. In each such interval of the cluster's shared clock, one node
 * is the coordinator (host), and gossips a delta that removes them at all nodes.
 */
const reapIntervalMs = 1000

/** The maximum size of a range of dots in a message. */
const rangeBytes = 60

/**
 * How long a node hides the older versions of a removed key with a mask (a local tombstone). A node that has missed an
 * overwrite still holds the old value, and would show it again after the removal. Repair deletes that value well within
 * this time, provided that the node can reach a peer.
 */
export const maskMs = 5000

/** The leading elements that satisfy `holds`, at most `limit` of them. */
const takeWhile = <A>(all: Iterable<A>, limit: number, holds: (element: A) => boolean): ReadonlyArray<A> => {
  const taken: Array<A> = []
  for (const element of all) {
    if (taken.length === limit || !holds(element)) break
    taken.push(element)
  }
  return taken
}

const removalsDueMs = (state: State): number =>
  tableOf(state).hasPendingRemovals && !Pull.isMergingRemovals(state.replication.gossip) ? -Infinity : Infinity

/** Applies a batch of the pending removals, unless a pull is still merging further removals. */
export const applyPendingRemovals = (state: State): State =>
  removalsDueMs(state) === Infinity ? state : withTable(state, tableOf(state).applyPendingRemovals())

const reapDueMs = (state: State): number =>
  Math.max(state.nextReapMs, timeOf(state, tableOf(state).keys.countdowns.minKey()?.deadlineMs ?? Infinity))

const reap = (state: State, env: Env): Step => {
  const { delivery, gossip, link } = state.replication
  const table = tableOf(state)
  const spanMs = Math.floor(gossip.clock.timeMs / reapIntervalMs) * reapIntervalMs
  const waiting = update(state, { nextReapMs: env.now + spanMs + reapIntervalMs - gossip.clock.timeMs })
  // A disconnected node cannot receive a coordinator's removals, so it always acts as the coordinator itself.
  const isHost = link?.isConnected === false || Hosts.of(env.nodes, spanMs, 1)[0] === env.self
  if (!isHost || delivery.drain !== undefined) return [waiting, []]
  const limit = Math.min(batchSize, Math.floor(Batches.roomBytes(boundsOf(gossip)) / rangeBytes))
  const expired = takeWhile(table.keys.countdowns.keys(), limit, (version) => isExpired(version, table.uptimeMs))
  const delta: Deltas.Delta = { expired: Version.coalesce(expired).map(Deltas.encodeRange) }
  return lift(expired.length === limit ? state : waiting, Protocol.derive(state.replication, [delta], env))
}

const masksDueMs = (state: State): number =>
  timeOf(state, (tableOf(state).keys.masks.minKey()?.sinceMs ?? Infinity) + maskMs)

const liftMasks = (state: State): Step => {
  const table = tableOf(state)
  const over = takeWhile(table.keys.masks.keys(), batchSize, ({ sinceMs }) => sinceMs + maskMs <= table.uptimeMs)
  return [withTable(state, table.liftMasks(over.map(({ key }) => key))), []]
}

const hideDueMs = (state: State): number => timeOf(state, tableOf(state).keys.nextDeadlineMs)

/** Hides a batch of the versions that have expired. */
export const hideExpired = (state: State): State => withTable(state, tableOf(state).hideExpired())

const checkpointDueMs = (state: State): number =>
  tableOf(state).keys.countdowns.size === 0 ? Infinity : timeOf(state, state.checkpointMs + checkpointIntervalMs)

/** Makes this step write the uptime to the journal, if any key has a TTL. */
export const checkpoint = (state: State): State =>
  checkpointDueMs(state) === Infinity ? state : update(state, { checkpointMs: tableOf(state).uptimeMs })

/** The kinds of batches, the most urgent first. */
const batches: ReadonlyArray<readonly [dueMs: (state: State) => number, run: (state: State, env: Env) => Step]> = [
  [removalsDueMs, (state) => [applyPendingRemovals(state), []]],
  [hideDueMs, (state) => [hideExpired(state), []]],
  [reapDueMs, reap],
  [masksDueMs, liftMasks]
]

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = (state: State): number => {
  const batchMs = batches.reduce((min, [dueOf]) => Math.min(min, dueOf(state)), Infinity)
  return Math.min(checkpointDueMs(state), Math.max(batchMs, state.nextBatchMs, timeOf(state, tableOf(state).uptimeMs)))
}

/** Does the most urgent batch that is due. */
export const onTick = (before: State, env: Env): Step => {
  const state = checkpointDueMs(before) <= env.now ? checkpoint(before) : before
  const due = env.now < state.nextBatchMs ? undefined : batches.find(([dueOf]) => dueOf(state) <= env.now)
  return due === undefined ? [state, []] : due[1](update(state, { nextBatchMs: env.now + 1 }), env)
}
