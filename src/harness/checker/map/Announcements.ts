/**
 * Checks announced keys: a key must be visible while the process that announced it (its owner) is alive and reachable,
 * and must disappear when that process ends. All times are in ms since the start.
 */
import * as Arr from "effect/Array"
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number } from "../../../node/text/Words.ts"
import type { Anomaly } from "../Anomaly.ts"
import { type Disturbances, instantMs } from "./Disturbances.ts"
import {
  type Announce,
  formatKey,
  formatValue,
  isWrite,
  type KeyHistory,
  type Observation,
  type Read,
  saysCurrent,
  type Withdraw
} from "./KeyHistory.ts"
import { detectionMs, healMs, heartbeatIntervalMs, missedHeartbeats, watcherCount } from "./Membership.ts"
import { boundMs } from "./Staleness.ts"

/**
 * Without a broker there is no membership. A node then holds a lease on the keys of each peer, and checks it at this
 * interval.
 */
const checkIntervalMs = 250

/** What the check needs besides the history of a key. */
export interface Context {
  readonly nodeCount: number
  readonly disturbances: Disturbances
  readonly maxStallMs: number
  /** See `Causality.deadlines`. */
  readonly deadlineOf: (update: Announce | Withdraw) => number
}

/** For how long an announcement has lasted at its own node. */
interface Lifetime {
  readonly announce: Announce
  /** The announcement certainly lasted from its acknowledgement until this time. */
  readonly minEndMs: number
  /** The first operation of the same process that certainly withdrew or replaced the announcement. */
  readonly endedBy: Announce | Withdraw | undefined
  /** When its process was killed or told to shut down; infinite if never. */
  readonly processEndMs: number
}

/** The lifetimes of one node's announcements of a key, in order. */
const lifetimesOf = (
  updates: ReadonlyArray<Announce | Withdraw>,
  { deadlineOf, disturbances }: Context
): ReadonlyArray<Lifetime> => {
  // A withdrawal that names a version may do nothing.
  const isCertainEnd = (update: Announce | Withdraw) =>
    update.ending === "ok" && (update.f === "map_announce" || update.request.version === undefined)
  const certainEnds = updates.filter(isCertainEnd)
  return updates.flatMap((announce, index) => {
    if (announce.f !== "map_announce") return []
    const { ending, invoked, node } = announce
    const madeMs = deadlineOf(announce)
    const nextMs = updates[index + 1]?.invoked ?? Infinity
    // If the node restarted at that very instant, the new process may have made the announcement.
    const processEndMs = Math.max(madeMs, disturbances.processEnd(node, madeMs + instantMs))
    const end = certainEnds[firstIndexWhere(certainEnds, (update) => update.invoked > madeMs)]
    return {
      announce,
      minEndMs: ending === "ok" ? Math.min(nextMs, disturbances.processEnd(node, invoked)) : -Infinity,
      endedBy: end !== undefined && end.completed < disturbances.processEnd(node, invoked) ? end : undefined,
      processEndMs
    }
  })
}

/**
 * Whether a reader should have learned of a change at the owner: at once if no message was lost since, or else within
 * `recoveryMs`. On a broker, a lost change is recovered only when the membership lists converge again.
 */
const isOverdue = (
  { read }: Observation,
  owner: NodeId,
  change: { readonly fromMs: number; readonly toMs: number; readonly recoveryMs: number },
  isOwnerHeard: (sinceMs: number) => boolean,
  { disturbances }: Context
): boolean => {
  const isCalm = (sinceMs: number) =>
    isOwnerHeard(sinceMs) &&
    disturbances.wasReliable(owner, read.node, sinceMs, read.completed) &&
    disturbances.wasRunning(read.node, sinceMs, read.completed)
  const ageMs = read.invoked - change.toMs
  const rejoinMs = disturbances.hasBroker ? healMs + 6 * disturbances.delayMs : 0
  const recoveryMs = Math.max(rejoinMs, change.recoveryMs)
  if (ageMs > recoveryMs) return isCalm(read.invoked - recoveryMs)
  return ageMs > 2 * disturbances.delayMs && isCalm(change.fromMs - rejoinMs)
}

/**
 * For how long a node may show the announcements of a peer that has fallen silent, with the default failure timeout.
 */
const timeoutMs = ({ disturbances: { delayMs, hasBroker }, nodeCount }: Context): number =>
  (hasBroker ? detectionMs : missedHeartbeats * heartbeatIntervalMs(nodeCount) + checkIntervalMs) + 3 * delayMs

/**
 * How long after a pause a node may take to resume timing out its peers. It is infinite without a broker, because a
 * pause then renews all leases.
 */
const settleMs = ({ disturbances: { delayMs, hasBroker } }: Context): number =>
  hasBroker ? checkIntervalMs + 2 * delayMs : Infinity

/** Whether messages are so slow that a live peer may time out. */
const mayTimeOut = ({ disturbances, nodeCount }: Context): boolean =>
  disturbances.delayMs >= (missedHeartbeats - 1) * heartbeatIntervalMs(nodeCount)

/** Whether a read shows an announcement. `map_list` returns only one entry for a key, so there any entry counts. */
const shows = ({ announcements, entries, read }: Observation, announce: Announce): boolean =>
  read.f === "map_list" ? entries.length > 0 : announcements.includes(announce)

const describe = ({ node, request: { key, value } }: Announce): string =>
  `${node} announced ${formatValue(value)} for the key ${formatKey(key)} by #1`

/** Reports a read that still shows an announcement too long after the announcement ended. */
const findGhost = (observation: Observation, lifetime: Lifetime, context: Context): Anomaly | undefined => {
  const { announce, endedBy, processEndMs } = lifetime
  const { disturbances } = context
  const { read } = observation
  const { node: owner, request } = announce
  const recoveryMs = timeoutMs(context) + disturbances.extraTimeoutMs
  const wasPaused = (node: NodeId, sinceMs: number) => disturbances.wasPaused(node, sinceMs, read.completed)
  const isOwnerHeard = (sinceMs: number) =>
    !wasPaused(owner, sinceMs - disturbances.delayMs) &&
    !disturbances.wasKilled(owner, sinceMs - disturbances.delayMs, read.completed) &&
    disturbances.wasRunning(owner, sinceMs, Math.min(sinceMs, processEndMs - instantMs))
  const isOverdueSince = (fromMs: number, toMs: number, allowedMs = recoveryMs) =>
    isOverdue(observation, owner, { fromMs, toMs, recoveryMs: allowedMs }, isOwnerHeard, context)

  // The owner's timeout runs only while the reader runs. It starts with the owner's last message, which a pause or the
  // broker may have delayed.
  const isKilled = disturbances.wasKilled(owner, processEndMs, processEndMs)
  const silentSinceMs = disturbances.heldUntil(
    isKilled ? processEndMs : Math.max(disturbances.drainEnd(owner, processEndMs), read.invoked - recoveryMs)
  )
  const isOwnerSilent = isKilled || !wasPaused(owner, silentSinceMs)
  // Only a few nodes monitor the owner's heartbeats, and they tell the others when it goes silent. A partition or loss
  // may drop that message. The reader then finds out only when the membership lists converge.
  const mayHaveMissedSuspicion =
    disturbances.hasBroker &&
    context.nodeCount > watcherCount + 1 &&
    disturbances.wasCut(Math.max(silentSinceMs, read.invoked - healMs - recoveryMs), read.completed)
  const hasListenedSince = (sinceMs: number): boolean =>
    [owner, read.node].every((node) => disturbances.wasLinked(node, sinceMs, read.completed)) &&
    disturbances.runningMs(read.node, sinceMs, read.invoked, settleMs(context)) >= recoveryMs
  const hasTimedOut =
    silentSinceMs < read.invoked &&
    isOwnerSilent &&
    !mayHaveMissedSuspicion &&
    [silentSinceMs, Math.max(silentSinceMs, read.invoked - recoveryMs - instantMs)].some(hasListenedSince)
  // A reader that reports `current` must meet the staleness bound, even if the reader itself was slow or paused.
  const isBeyondBound =
    isKilled &&
    saysCurrent(read) &&
    read.invoked > processEndMs + recoveryMs + boundMs &&
    disturbances.wereOthersCalm(owner, read.node, processEndMs - recoveryMs, read.completed)
  if (hasTimedOut || isBeyondBound || isOverdueSince(processEndMs, processEndMs)) {
    const text = `${describe(announce)}; its process ended at ${number(processEndMs)} ms, and ${read.node} still shows it ${number(read.invoked - processEndMs)} ms later, at #2`
    return { name: "ghost", text, requests: [announce, read], value: request.value }
  }
  if (endedBy === undefined || !isOverdueSince(endedBy.invoked, endedBy.completed, timeoutMs(context))) return undefined
  const text = `${describe(announce)}, and ended that by #2; ${read.node} still shows it ${number(read.invoked - endedBy.completed)} ms later, at #3`
  return { name: "stale-announcement", text, requests: [announce, endedBy, read], value: request.value }
}

/** Reports a read that lacks a live announcement, although the reader should have received the announcement by then. */
const findMissing = (observation: Observation, lifetime: Lifetime, context: Context): Anomaly | undefined => {
  const { announce, minEndMs } = lifetime
  const { disturbances, nodeCount } = context
  const { read } = observation
  if (shows(observation, announce) || minEndMs <= read.completed || mayTimeOut(context)) return undefined
  const connectMs = disturbances.hasBroker
    ? disturbances.calmSinceConnect(read.node, announce.node, read.completed)
    : undefined
  if (
    connectMs !== undefined &&
    announce.completed < connectMs &&
    connectMs + disturbances.delayMs < read.invoked &&
    saysCurrent(read)
  ) {
    const text = `${describe(announce)}; ${read.node} has connected since, and says at #2 that it is current, but does not show it`
    return { name: "current-too-early", text, requests: [announce, read], value: announce.request.value }
  }
  // Recovery takes the wait for the next heartbeat, and three messages: that heartbeat, a request, and the entries.
  const recoveryMs = heartbeatIntervalMs(nodeCount) + 3 * disturbances.delayMs
  const change = { fromMs: announce.invoked, toMs: announce.completed, recoveryMs }
  const isOwnerHeard = (sinceMs: number) => disturbances.wasRunning(announce.node, sinceMs, read.completed)
  if (!isOverdue(observation, announce.node, change, isOwnerHeard, context)) return undefined
  const text = `${describe(announce)}; it still runs and can be reached, but ${read.node} does not show it at #2`
  return { name: "missing-announcement", text, requests: [announce, read], value: announce.request.value }
}

/** Reports a read that lacks a live announcement, although the reading process still showed it at `shownMs`. */
const findVanished = (read: Read, shownMs: number, lifetime: Lifetime, context: Context): ReadonlyArray<Anomaly> => {
  const { announce, minEndMs } = lifetime
  const { disturbances } = context
  const { completed, node } = read
  if (minEndMs <= completed || mayTimeOut(context) || disturbances.processEnd(node, shownMs) <= completed) return []
  const silentSinceMs = disturbances.listeningSince(node, shownMs, timeoutMs(context))
  if (node !== announce.node && disturbances.maySeemDead(announce.node, node, silentSinceMs, completed)) return []
  const what = read.f === "map_watch" ? "tells a watcher that it went" : "no longer shows it"
  const text = `${describe(announce)}; it still runs, and has not been silent while ${node} could hear, but ${node} ${what} at #2`
  return [{ name: "vanished-announcement", text, requests: [announce, read], value: announce.request.value }]
}

/** Reports the reads and watch events in which a live announcement has disappeared from a process that showed it. */
const findAllVanished = (
  { events, observations }: KeyHistory,
  lifetimes: ReadonlyMap<Announce, Lifetime>,
  context: Context
): ReadonlyArray<Anomaly> => {
  const judge = (announce: Announce, read: Read, shownMs: number) => {
    const lifetime = lifetimes.get(announce)
    return lifetime === undefined ? [] : findVanished(read, shownMs, lifetime, context)
  }
  /** For each node, the announcements that it showed when last read, each with the last read that showed it. */
  const shownAt = new Map<NodeId, Map<Announce, Read>>()
  const byReads = observations.flatMap((observation) => {
    const { announcements, read } = observation
    const shown = shownAt.getOrInsertComputed(read.node, () => new Map())
    const gone = [...shown].filter(([announce, by]) => by.completed < read.invoked && !shows(observation, announce))
    for (const [announce] of gone) shown.delete(announce)
    for (const announce of announcements) shown.set(announce, read)
    return gone.flatMap(([announce, by]) => judge(announce, read, by.invoked))
  })
  const byEvents = events.flatMap(({ previous, sinceMs, type, watch }) =>
    type !== "put" && previous?.f === "map_announce" ? judge(previous, watch, Math.max(sinceMs, previous.invoked)) : []
  )
  return [...byReads, ...byEvents]
}

/** The anomalies of the announcements of one key. */
export const check = (history: KeyHistory, context: Context): ReadonlyArray<Anomaly> => {
  const { observations, updates } = history
  // A node treats a long stall as a pause, and extends its leases. If stalls can be that long, no deadline can be
  // checked.
  if (context.maxStallMs + checkIntervalMs >= heartbeatIntervalMs(context.nodeCount)) return []
  const ofOwners = Object.values(
    Arr.groupBy(
      updates.flatMap((update) => (isWrite(update) ? [] : [update])),
      ({ node }) => node
    )
  ).map((own) => lifetimesOf(own, context))
  const lifetimes = new Map(ofOwners.flat().map((lifetime) => [lifetime.announce, lifetime]))
  if (lifetimes.size === 0) return []
  const outOfDate = observations.flatMap((observation) => {
    const shown = observation.announcements.flatMap((announce) => lifetimes.get(announce) ?? [])
    const latest = ofOwners.flatMap(
      (own) => own[firstIndexWhere(own, ({ announce }) => announce.invoked >= observation.read.invoked) - 1] ?? []
    )
    return [
      ...shown.flatMap((lifetime) => findGhost(observation, lifetime, context) ?? []),
      ...latest.flatMap((lifetime) => findMissing(observation, lifetime, context) ?? [])
    ]
  })
  return [...findAllVanished(history, lifetimes, context), ...outOfDate]
}
