/**
 * Finds a message storm in the history of a run in real time.
 *
 * There, the cause of a message is only a guess, and heartbeats too have many copies that come back. These signs tell a
 * storm from such traffic:
 *
 * - A storm overloads the machine, or makes requests time out.
 * - If its copies are errors, errors outnumber all other messages, which shows that errors answer errors.
 * - Any other storm begins after the clients' first request. Its type also outnumbers all other messages between nodes,
 *   not counting replies. That rules out acknowledgements without `in_reply_to`, which never outnumber the messages
 *   that they acknowledge. A storm may have two types, such as a value and a notice that is sent with each copy of it.
 *   So the comparison leaves out the other types that flood the network.
 * - It has more copies than one to each node for each request.
 * - Its nodes send many copies to one peer back to back, whereas a timer sends one copy and then sleeps.
 */
import * as Num from "effect/Number"
import { seconds } from "../../../node/text/Words.ts"
import { betweenServers, type History, type Transmission } from "../../history/History.ts"
import { isTimedOut } from "../../history/OperationCause.ts"
import { bodyOf } from "../../history/Transmissions.ts"
import { Copies, countsAsCopy, floodCopies, hashBody, isReply, remedy } from "./Copies.ts"

/** Two copies on one link are back to back if they are less than this far apart. Timers are not that fast. */
const maxGapMs = 1

/** The share of a storm's copies that are back to back. So are some heartbeats, because the tester reads in batches. */
const minBackToBackShare = 1 / 4

/** The copies of one body, with their timing. */
class Tally {
  readonly copies: Copies
  /** How many requests the clients had sent before the one that may have started these copies. */
  readonly earlierRequests: number
  backToBackCount = 0
  /** When the latest copy was sent, by link. */
  readonly #lastSentAt = new Map<string, number>()

  constructor(first: Transmission, earlierRequests: number) {
    this.copies = new Copies(first)
    this.earlierRequests = earlierRequests
    this.add(first)
  }

  add(message: Transmission): void {
    const link = `${message.src} ${message.dest}`
    this.copies.add(message)
    if (message.sent - (this.#lastSentAt.get(link) ?? -Infinity) < maxGapMs) this.backToBackCount++
    this.#lastSentAt.set(link, message.sent)
  }
}

/** Counts messages by their type. */
class TypeCounts {
  #total = 0
  readonly #byType = new Map<string, number>()

  add({ type }: Transmission): void {
    this.#total++
    this.#byType.set(type, (this.#byType.get(type) ?? 0) + 1)
  }

  /** Whether the messages of this type outnumber those of all other types together, except the `ignored` types. */
  outnumbersOthers(type: string, ignored: Iterable<string> = []): boolean {
    const countOf = (one: string): number => this.#byType.get(one) ?? 0
    return countOf(type) > this.#total - Num.sumAll([...new Set([type, ...ignored])].map(countOf))
  }
}

/** Quotes all floods, because one of them may only acknowledge the message that goes round. */
const describe = (floods: ReadonlyArray<Copies>, nowMs: number): string => {
  const durationMs = nowMs - Math.min(...floods.map(({ first }) => first.sent))
  const facts = floods.map((copies) => copies.describe()).join(", and ")
  return `within ${seconds(durationMs)} s, the nodes sent ${facts}. ${remedy}`
}

/** Describes the first storm of a run, with the remedy; undefined if the run has none. */
export const find = (history: History): string | undefined => {
  const { nodes, operations, overload, transmissions } = history
  const minCopies = floodCopies(nodes.length)
  const isOverloaded = overload !== undefined || operations.some(isTimedOut)
  if (!isOverloaded || transmissions.length < minCopies) return undefined
  const firstRequestAt = operations[0]?.invoked ?? 0
  let requestCount = 0
  const allMessages = new TypeCounts()
  const nonRepliesBetweenNodes = new TypeCounts()
  /** The latest flood of each type other than `error`. */
  const floods = new Map<string, Copies>()
  const isFlood = ({ backToBackCount, copies: { count, first, hasComeBack }, earlierRequests }: Tally): boolean =>
    count >= minCopies &&
    hasComeBack &&
    (first.type === "error" || first.sent >= firstRequestAt) &&
    count > nodes.length * (requestCount - earlierRequests) &&
    backToBackCount >= minBackToBackShare * count

  const isBetweenServers = betweenServers(history)
  const isBetweenNodes = betweenServers({ nodes, services: [] })
  // A body gets its tally only at its second copy. A tally for each body would take more memory than the history.
  const bodies = new Map<number, Transmission | Tally>()
  for (const message of transmissions) {
    while ((operations[requestCount]?.invoked ?? Infinity) <= message.sent) requestCount++
    allMessages.add(message)
    if (!isBetweenServers(message)) continue
    const body = bodyOf(message)
    if (isBetweenNodes(message) && !isReply(body)) nonRepliesBetweenNodes.add(message)
    const hash = countsAsCopy(body) && message.fate._tag !== "Dropped" ? hashBody(body) : undefined
    if (hash === undefined) continue
    const earlier = bodies.get(hash)
    if (earlier === undefined) {
      bodies.set(hash, message)
      continue
    }
    const tally = earlier instanceof Tally ? earlier : new Tally(earlier, requestCount - 1)
    bodies.set(hash, tally)
    tally.add(message)
    if (!isFlood(tally)) continue
    const { copies } = tally
    if (message.type === "error") {
      if (allMessages.outnumbersOthers("error")) return describe([copies], message.sent)
    } else {
      floods.set(message.type, copies)
      const isStorm = nonRepliesBetweenNodes.outnumbersOthers(message.type, floods.keys())
      if (isStorm) return describe([...floods.values()], message.sent)
    }
  }
  return undefined
}
