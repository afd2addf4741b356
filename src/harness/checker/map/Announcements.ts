/**
 * Checks announced keys: they are there while their process lives and can be reached, and they go with it. All times are in ms since the start.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key as textOf } from "../../../node/protocol/Value.ts"
import { number } from "../../../node/text/Words.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { type Announce, formatKey, isWrite, type KeyHistory, type Observation, type Withdraw } from "./KeyHistory.ts"
import { firstIndexWhere } from "./Periods.ts"

/** The map's promise: a lease ends after this many missed heartbeats, and is checked at this interval. */
const missedHeartbeats = 4
const checkIntervalMs = 250
const heartbeatIntervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** Makes a bound exclusive. */
const instantMs = 0.001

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
  /** It lasted from its reply until this time at least. */
  readonly minEndMs: number
  /** The first operation by which its process has certainly ended it. */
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
    // At the instant of a restart, the new process may be the one that has made it.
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

/** Whether a reader should have learned of a change at the owner: at once if no message was lost since, or else within `recoveryMs`. */
const isOverdue = (
  { read }: Observation,
  change: { readonly fromMs: number; readonly toMs: number; readonly recoveryMs: number },
  isOwnerHeard: (sinceMs: number) => boolean,
  disturbances: Disturbances
): boolean => {
  const isCalm = (sinceMs: number) =>
    isOwnerHeard(sinceMs) &&
    disturbances.wasReliable(sinceMs, read.completed) &&
    disturbances.wasRunning(read.node, sinceMs, read.completed)
  const ageMs = read.invoked - change.toMs
  if (ageMs > change.recoveryMs) return isCalm(read.invoked - change.recoveryMs)
  return ageMs > 2 * disturbances.delayMs && isCalm(change.fromMs)
}

const describe = ({ node, request: { key, value } }: Announce): string =>
  `${node} announced ${textOf(value)} for the key ${formatKey(key)} by #1`

/** The anomaly of a read that shows an announcement that has ended, if it is one. */
const findGhost = (observation: Observation, lifetime: Lifetime, context: Context): Anomaly | undefined => {
  const { announce, endedBy, processEndMs } = lifetime
  const { disturbances, nodeCount } = context
  const { read } = observation
  const { node: owner, request } = announce
  const recoveryMs = missedHeartbeats * heartbeatIntervalMs(nodeCount) + checkIntervalMs + 3 * disturbances.delayMs
  const wasPaused = (node: NodeId, sinceMs: number) => disturbances.wasPaused(node, sinceMs, read.completed)
  const isOwnerHeard = (sinceMs: number) =>
    !wasPaused(owner, sinceMs - disturbances.delayMs) &&
    !disturbances.wasKilled(owner, sinceMs - disturbances.delayMs, read.completed) &&
    disturbances.wasRunning(owner, sinceMs, Math.min(sinceMs, processEndMs - instantMs))
  const isOverdueSince = (fromMs: number, toMs: number) =>
    isOverdue(observation, { fromMs, toMs, recoveryMs }, isOwnerHeard, disturbances)

  // A lease runs out whatever the network does. Only a pause extends it, or holds up a shutdown.
  const leaseStartMs = read.invoked - recoveryMs
  const isOwnerSilent = disturbances.wasKilled(owner, processEndMs, processEndMs) || !wasPaused(owner, leaseStartMs)
  const hasTimedOut = processEndMs < leaseStartMs && isOwnerSilent && !wasPaused(read.node, leaseStartMs)
  if (hasTimedOut || isOverdueSince(processEndMs, processEndMs)) {
    const text = `${describe(announce)}; its process ended at ${number(processEndMs)} ms, and ${read.node} still shows it ${number(read.invoked - processEndMs)} ms later, at #2`
    return { name: "ghost", text, requests: [announce, read], value: request.value }
  }
  if (endedBy === undefined || !isOverdueSince(endedBy.invoked, endedBy.completed)) return undefined
  const text = `${describe(announce)}, and ended that by #2; ${read.node} still shows it ${number(read.invoked - endedBy.completed)} ms later, at #3`
  return { name: "stale-announcement", text, requests: [announce, endedBy, read], value: request.value }
}

/** The anomaly of a read that lacks an announcement that lasts, if it is one. */
const findMissing = (observation: Observation, lifetime: Lifetime, context: Context): Anomaly | undefined => {
  const { announce, minEndMs } = lifetime
  const { disturbances, nodeCount } = context
  const { announcements, entries, read } = observation
  // A list shows one entry for a key, so any will do.
  const isShown = read.f === "map_list" ? entries.length > 0 : announcements.includes(announce)
  const heartbeatMs = heartbeatIntervalMs(nodeCount)
  const mayTimeOut = disturbances.delayMs >= (missedHeartbeats - 1) * heartbeatMs
  if (isShown || minEndMs <= read.completed || mayTimeOut) return undefined
  // The next heartbeat, the question for the entries, and the answer.
  const recoveryMs = heartbeatMs + 3 * disturbances.delayMs
  const change = { fromMs: announce.invoked, toMs: announce.completed, recoveryMs }
  const isOwnerHeard = (sinceMs: number) => disturbances.wasRunning(announce.node, sinceMs, read.completed)
  if (!isOverdue(observation, change, isOwnerHeard, disturbances)) return undefined
  const text = `${describe(announce)}; it still runs and can be reached, but ${read.node} does not show it at #2`
  return { name: "missing-announcement", text, requests: [announce, read], value: announce.request.value }
}

/** The anomalies of the announcements of one key. */
export const check = ({ observations, updates }: KeyHistory, context: Context): ReadonlyArray<Anomaly> => {
  // A node that stalls for long takes that for a pause, and extends its leases. Then no time limit holds.
  if (context.maxStallMs + checkIntervalMs >= heartbeatIntervalMs(context.nodeCount)) return []
  const ofOwners = Object.values(
    Arr.groupBy(
      updates.flatMap((update) => (isWrite(update) ? [] : [update])),
      ({ node }) => node
    )
  ).map((own) => lifetimesOf(own, context))
  const lifetimes = new Map(ofOwners.flat().map((lifetime) => [lifetime.announce, lifetime]))
  return observations.flatMap((observation) => {
    const shown = observation.announcements.flatMap((announce) => lifetimes.get(announce) ?? [])
    const latest = ofOwners.flatMap(
      (own) => own[firstIndexWhere(own, ({ announce }) => announce.invoked >= observation.read.invoked) - 1] ?? []
    )
    return [
      ...shown.flatMap((lifetime) => findGhost(observation, lifetime, context) ?? []),
      ...latest.flatMap((lifetime) => findMissing(observation, lifetime, context) ?? [])
    ]
  })
}
