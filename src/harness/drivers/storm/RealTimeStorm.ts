/**
 * Finds a message storm in the history of a run in real time.
 *
 * There, the cause of a message is only a guess, and a heartbeat too has many copies that come back. Two things tell a
 * storm from it. A storm begins after the clients' first request. And a timer sends one copy to a peer and then sleeps,
 * whereas a node in a storm sends many copies to the same peer back to back.
 */
import { seconds } from "../../../node/text/Words.ts"
import { betweenServers, type History } from "../../history/History.ts"
import { Copies, floodCopies, hashBody, remedy } from "./Copies.ts"

/** Two copies on one link are back to back if they are less than this far apart. Timers are not that fast. */
const maxGapMs = 1

/**
 * The share of a storm's copies that are back to back. Some heartbeats are too, because the tester reads in batches.
 */
const minBackToBackShare = 1 / 4

interface Tally {
  readonly copies: Copies
  backToBackCount: number
  /** When the latest copy was sent, by link. */
  readonly lastSentAt: Map<string, number>
}

/** Describes the first storm of a run, with the remedy; undefined if the run has none. */
export const find = (history: History): string | undefined => {
  const { nodes, operations, transmissions } = history
  const minCopies = floodCopies(nodes.length)
  if (transmissions.length < minCopies) return undefined
  const firstRequestAt = operations[0]?.invoked ?? 0
  const isBetweenServers = betweenServers(history)
  const tallies = new Map<number, Tally>()
  for (const message of transmissions) {
    const { dest, fate, sent, src } = message
    const hash = isBetweenServers(message) && fate._tag !== "Dropped" ? hashBody(message) : undefined
    if (hash === undefined) continue
    const tally: Tally = tallies.get(hash) ?? { copies: new Copies(message), backToBackCount: 0, lastSentAt: new Map() }
    const { copies, lastSentAt } = tally
    const link = `${src} ${dest}`
    tallies.set(hash, tally)
    copies.add(message)
    if (sent - (lastSentAt.get(link) ?? -Infinity) < maxGapMs) tally.backToBackCount++
    lastSentAt.set(link, sent)
    if (copies.count < minCopies || !copies.hasComeBack || copies.first.sent < firstRequestAt) continue
    if (tally.backToBackCount >= minBackToBackShare * copies.count) {
      return `within ${seconds(sent - copies.first.sent)} s, the nodes sent ${copies.describe()}. ${remedy}`
    }
  }
  return undefined
}
