/**
 * Checks the field `current` of replies: a node that is cut off must not report that it is up to date.
 */
import { number } from "../../../node/text/Words.ts"
import type { History } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { Isolation } from "./Isolation.ts"
import { isRead, type MapOperation, type Read, saysCurrent } from "./KeyHistory.ts"
import { detectionMs } from "./Membership.ts"

/** A node's NATS client detects within this time that its broker hangs. */
const giveUpMs = 5500

/**
 * Finds the reads in which a node that is cut off reports `current`: the first for each node and period of isolation.
 */
export const findFalseClaims = (history: History<MapOperation>, disturbances: Disturbances): ReadonlyArray<Anomaly> => {
  if (!disturbances.hasBroker) return []
  const isolation = new Isolation(history, disturbances)
  const found = new Map<string, Anomaly>()
  const check = (read: Read, what: string, sinceMs: number, allowedMs: number): boolean => {
    const { completed, invoked, node } = read
    const noticeMs = allowedMs + 2 * disturbances.delayMs
    if (invoked - sinceMs <= noticeMs || disturbances.wasHeldUp(node, invoked - noticeMs, completed)) return false
    const key = `${node} ${sinceMs}`
    if (found.has(key)) return true
    const text = `${node} says at #1 that it is current, but has ${what} for ${number(invoked - sinceMs)} ms`
    found.set(key, { name: "false-current", text, requests: [read] })
    return true
  }
  for (const read of history.operations) {
    if (!isRead(read) || !saysCurrent(read)) continue
    const { completed, node } = read
    if (check(read, "had no connection", isolation.unlinkedSince(node, "Disconnect", completed), 0)) continue
    if (check(read, "had no answer from its broker", isolation.unlinkedSince(node, "Hang", completed), giveUpMs))
      continue
    check(read, "heard none of its peers", isolation.aloneSince(node, completed), detectionMs)
  }
  return [...found.values()]
}
