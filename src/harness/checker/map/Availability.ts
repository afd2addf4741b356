/**
 * Checks that one faulty node does not take the other nodes out of service: while the broker works, the nodes without a
 * fault are never all unready for longer than {@link maxOutageMs}, if one of them has been ready before. All times are
 * in ms since the start.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number, shortList } from "../../../node/text/Words.ts"
import type { History, ReadinessChange } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { type Period, Periods } from "./Periods.ts"

/** For how long all healthy nodes may be unready, before an allowance for message delays is added. */
const maxOutageMs = 10_000

/** The windows that are checked begin at this interval. */
const strideMs = 250

/** The time from one change of a node's readiness to the next, or to the end of its process or of the run. */
type Phase = Period & ReadinessChange

const phasesOf = (changes: ReadonlyArray<ReadinessChange>, endMs: number, disturbances: Disturbances): Periods<Phase> =>
  new Periods(
    changes.map((change, index) => {
      const { at, node } = change
      const to = Math.min(changes[index + 1]?.at ?? endMs, disturbances.processEnd(node, at))
      return { ...change, from: at, to: Math.max(at, to) }
    })
  )

/** The first time for which all healthy nodes were out of service, if there is one. */
export const check = (history: History, disturbances: Disturbances): ReadonlyArray<Anomaly> => {
  const { nodes, operations, readiness = [] } = history
  const endMs = operations.reduce((max, { completed }) => Math.max(max, completed), history.lastRequestsAt)
  const windowMs = maxOutageMs + 10 * disturbances.delayMs
  const byNode = Map.groupBy(readiness, ({ node }) => node)
  const phases = new Map([...byNode].map(([node, changes]) => [node, phasesOf(changes, endMs, disturbances)]))
  const during = (node: NodeId, fromMs: number, toMs: number): ReadonlyArray<Phase> =>
    phases.get(node)?.overlapping(fromMs, toMs) ?? []
  const hasBeenReady = (node: NodeId, atMs: number): boolean =>
    during(node, -Infinity, atMs).some(({ from, isReady }) => isReady && disturbances.processEnd(node, from) > atMs)

  const findOutage = (fromMs: number): Anomaly | undefined => {
    const toMs = fromMs + windowMs
    if (disturbances.wasCut(fromMs, toMs)) return undefined
    const working = nodes.filter(
      (node) => disturbances.wasRunning(node, fromMs, toMs) && disturbances.wasLinked(node, fromMs, toMs)
    )
    // A node with a lowered limit counts as unhealthy, unless all working nodes have a lowered limit.
    const unlimited = working.filter((node) => !disturbances.wasLimited(node, fromMs, toMs))
    const healthy = unlimited.length > 0 ? unlimited : working
    if (healthy.some((node) => during(node, fromMs, toMs).some(({ isReady }) => isReady))) return undefined
    const witness = healthy.find((node) => hasBeenReady(node, fromMs))
    if (witness === undefined) return undefined
    const reason = during(witness, toMs, toMs).at(-1)?.reason
    const text = `from ${number(fromMs)} to ${number(toMs)} ms, none of the healthy nodes (${shortList(healthy)}) is ready; ${witness} had been, and says: ${reason}`
    return { name: "unavailable", label: "outage", text, requests: [] }
  }

  for (let fromMs = readiness[0]?.at ?? Infinity; fromMs + windowMs <= endMs; fromMs += strideMs) {
    const outage = findOutage(fromMs)
    if (outage !== undefined) return [outage]
  }
  return []
}
