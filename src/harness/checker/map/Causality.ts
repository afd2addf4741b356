/**
 * Which write can have replaced which: Lamport's happens-before relation over the messages of a run, whatever they
 * carry.
 *
 * It uses vector clocks whose entries are times instead of counters. The cost is O(messages × nodes).
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { History, Operation, Transmission } from "../../history/History.ts"
import { isWrite, type KeyHistory, type Put, type Write } from "./KeyHistory.ts"

/**
 * When a node may have read a message; infinite if it did not. Messages that are marked as dropped by a crash count as
 * read, because the node may have read them just before it crashed.
 */
const arrivalMs = ({ fate }: Transmission): number =>
  fate._tag === "Delivered" || (fate._tag === "Dropped" && fate.why === "crash") ? fate.at : Infinity

/**
 * Makes a function for the latest time at which an operation's node can have read its request, in ms since the start.
 */
export const deadlines = ({ operations, transmissions }: History): ((operation: Operation) => number) => {
  // A client is retired after a timeout, so that request is its last message.
  const inDoubt = new Set(operations.flatMap(({ client, ending }) => (ending === "info" ? [client] : [])))
  const requests = new Map(transmissions.flatMap((one) => (inDoubt.has(one.src) ? [[one.src, one] as const] : [])))
  return ({ client, completed, ending }) => {
    if (ending !== "info") return completed
    const request = requests.get(client)
    if (request === undefined) return Infinity
    return (request.fate._tag === "Delivered" ? request.fate.read : undefined) ?? arrivalMs(request)
  }
}

/** For each node by index, the latest time at which it sent something that has reached this one, directly or not. */
type VectorClock = Float64Array

/** The vector clock of each write's node at the latest time at which the write can have been made. */
const vectorClocks = (
  { nodes, transmissions }: History,
  writes: ReadonlyArray<Write>,
  deadlineOf: (write: Write) => number
): ReadonlyMap<Write, VectorClock> => {
  const indexOf = new Map(nodes.map((node, index) => [node, index]))
  const start = new Float64Array(nodes.length).fill(-Infinity)
  const clocks = new Map<NodeId, VectorClock>()
  const clockOf = (node: NodeId) => clocks.get(node) ?? start
  const inFlight = new Map<Transmission, VectorClock>()
  const found = new Map<Write, VectorClock>()

  const receive = (message: Transmission) => {
    const theirs = inFlight.get(message) ?? start
    inFlight.delete(message)
    const merged = clockOf(message.dest).map((ours, index) => Math.max(ours, theirs[index] ?? ours))
    const sender = indexOf.get(message.src) ?? 0
    merged[sender] = Math.max(merged[sender] ?? 0, message.sent)
    clocks.set(message.dest, merged)
  }
  const messages = transmissions.filter(
    (one) => indexOf.has(one.src) && indexOf.has(one.dest) && arrivalMs(one) < Infinity
  )
  // The sort is stable. So within one instant, a message arrives before any later one is sent, and writes come last.
  const events = [
    ...messages.flatMap((message) => [
      { at: message.sent, run: () => inFlight.set(message, clockOf(message.src)) },
      { at: arrivalMs(message), run: () => receive(message) }
    ]),
    ...writes.map((write) => ({
      at: Math.min(deadlineOf(write), Number.MAX_VALUE),
      run: () => found.set(write, clockOf(write.node))
    }))
  ]
  for (const { run } of events.toSorted((a, b) => a.at - b.at)) run()
  return found
}

/**
 * From `atMs` on, the puts that `write` has seen may be gone, with no value in their place. If `isExpiry` is true, the
 * same holds for `write` itself.
 */
interface End {
  readonly write: Write
  readonly atMs: number
  readonly isExpiry: boolean
}

/** For a write and a node, the latest time at which that node can have made a put that the write has seen. */
export type SeenUntil = (write: Write, node: NodeId) => number

/** Derives what writes can have seen from the messages of a history. */
export const seenByMessages = (
  history: History,
  keys: ReadonlyArray<KeyHistory>,
  deadlineOf: (write: Write) => number
): SeenUntil => {
  const indexOf = new Map(history.nodes.map((node, index) => [node, index]))
  const writes = keys.flatMap(({ updates }) => updates.filter(isWrite))
  const clocks = vectorClocks(history, writes, deadlineOf)
  // A node handles requests in the order in which they were made.
  return (write, node) =>
    node === write.node ? write.invoked : (clocks.get(write)?.[indexOf.get(node) ?? 0] ?? Infinity)
}

/**
 * Makes a function that returns the puts of a key that a write names or can have seen. A put that several writes can
 * have seen is returned only for the first call.
 */
const makeTaker = (
  { byVersion, updates }: KeyHistory,
  seenUntil: SeenUntil
): ((write: Write) => ReadonlyArray<Put>) => {
  /** For each node, its puts that no write has seen yet, the latest first. */
  const unseen = new Map<NodeId, Array<Put>>()
  for (const update of updates.toReversed()) {
    if (update.f !== "map_put") continue
    unseen.getOrInsert(update.node, []).push(update)
  }
  return (write) => {
    const taken = (write.request.replaces ?? []).flatMap((version) => byVersion.get(version) ?? [])
    for (const [node, puts] of unseen) {
      const seenMs = seenUntil(write, node)
      for (let put = puts.at(-1); put !== undefined && put !== write && put.invoked <= seenMs; put = puts.at(-1)) {
        taken.push(put)
        puts.pop()
      }
    }
    return taken
  }
}

/**
 * For each put of a key, the first write that names it, or that can have been made at a node that had it. Before that
 * write, the put may disappear only by expiry.
 */
export const firstReplacements = (history: KeyHistory, seenUntil: SeenUntil): ReadonlyMap<Put, Write> => {
  const take = makeTaker(history, seenUntil)
  const replacements = new Map<Put, Write>()
  for (const write of history.updates.filter(isWrite)) {
    for (const put of take(write)) replacements.getOrInsert(put, write)
  }
  return replacements
}

/**
 * For each put of a key, the earliest time at which it can be gone with no value in its place, in ms since the start. A
 * put that can never end in this way has no entry. The time is the earliest of these events:
 *
 * - The put expires.
 * - A removal is made that can have seen the put.
 * - Another put, which can have replaced this put, ends with no value in its place.
 * - Such a replacing put is lost with its node's state, at `lostAt`. Other nodes may still know of the replacement.
 */
export const earliestEnds = (
  history: KeyHistory,
  seenUntil: SeenUntil,
  lostAt: (put: Put) => number
): ReadonlyMap<Put, number> => {
  const take = makeTaker(history, seenUntil)
  const causes = history.updates.filter(isWrite).flatMap((write): ReadonlyArray<End> => {
    if (write.f === "map_remove") return [{ write, atMs: write.invoked, isExpiry: false }]
    const expiryMs = write.invoked + (write.request.ttl_ms ?? Infinity)
    return [
      { write, atMs: expiryMs, isExpiry: true },
      { write, atMs: lostAt(write), isExpiry: false }
    ].filter(({ atMs }) => atMs < Infinity)
  })
  const ends = new Map<Put, number>()
  for (const { atMs, isExpiry, write } of causes.toSorted((a, b) => a.atMs - b.atMs)) {
    const ended = new Set(isExpiry && write.f === "map_put" ? [write] : take(write))
    for (const put of ended) {
      if (ends.has(put)) continue
      ends.set(put, atMs)
      for (const replaced of take(put)) ended.add(replaced)
    }
  }
  return ends
}
