/**
 * Checks the staleness bound. A node that reports `current` must have every write that a peer had {@link boundMs} ago,
 * provided that it could receive that peer's messages since. This holds even if the node itself had a fault, such as a
 * pause. All times are in ms since the start.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number } from "../../../node/text/Words.ts"
import type { Fault } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { silences } from "./Isolation.ts"
import { formatPut, type KeyHistory, type Observation, type Put, roundingMs, saysCurrent } from "./KeyHistory.ts"
import { Periods } from "./Periods.ts"

/** How far a node that is current may be behind. */
export const boundMs = 10_000

/** Whether a fault may keep what `peer` sends from `node`, or keep `node` from telling whether it lacks any of that. */
const excuses = (fault: Fault, peer: NodeId, node: NodeId): boolean => {
  switch (fault._tag) {
    case "Duplicate":
      return false
    case "Partition":
    case "MajoritiesRing":
    case "Split":
    case "Stall":
      return silences(fault, peer, node) || silences(fault, node, peer)
    // If a peer never answers a node's requests, the node cannot tell whether that peer is ahead of it or only behind.
    case "OneWay":
      return fault.deaf.includes(node) || fault.others.some((other) => other !== node)
    default:
      return !("nodes" in fault) || fault.nodes.includes(peer)
  }
}

/** Makes the check of one key. `endOf` gives a put's time from `Causality.earliestEnds`. */
export const make = (disturbances: Disturbances) => {
  const allowedMs = boundMs + 4 * disturbances.delayMs
  const excusesByLink = new Map<string, Periods>()
  const hasHeard = ({ completed, invoked, node }: Observation["read"], peer: NodeId): boolean => {
    const periods = excusesByLink.getOrInsertComputed(
      `${peer} ${node}`,
      () => new Periods(disturbances.faults.filter(({ fault }) => excuses(fault, peer, node)))
    )
    return !periods.overlaps(invoked - allowedMs, completed)
  }
  /** Whether a read lacks `put`: it shows no value, or an earlier put that `put` replaced at the same node. */
  const lacks = ({ entries, puts }: Observation, put: Put): boolean => {
    const shown = puts[0]?.[0]
    if (shown === undefined) return entries.length === 0
    const isEarlier = shown.node === put.node && shown.ending === "ok" && shown.completed < put.invoked
    return isEarlier && disturbances.keptUntil(put.node, shown.invoked, put.completed) === Infinity
  }

  return ({ observations, updates }: KeyHistory, endOf: (put: Put) => number): ReadonlyArray<Anomaly> => {
    // A removal may mask a put that it has not seen.
    if (!disturbances.hasBroker || updates.some(({ f }) => f === "map_remove")) return []
    const puts = updates.filter((update) => update.f === "map_put").filter(({ ending }) => ending === "ok")
    return observations.flatMap((observation) => {
      const { completed, invoked, node } = observation.read
      const isOwed = (put: Put): boolean =>
        put.node !== node &&
        put.completed < invoked - allowedMs &&
        endOf(put) - roundingMs > completed &&
        disturbances.keptUntil(put.node, put.invoked, completed) === Infinity
      const missed = saysCurrent(observation.read)
        ? puts.find((put) => isOwed(put) && lacks(observation, put) && hasHeard(observation.read, put.node))
        : undefined
      if (missed === undefined) return []
      const text = `${formatPut(missed)}; ${node} hears ${missed.node}, and says at #2 that it is current, but lacks it ${number(invoked - missed.completed)} ms later`
      return [{ name: "stale-current", text, requests: [missed, observation.read], value: missed.request.value }]
    })
  }
}
