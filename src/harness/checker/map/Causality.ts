/**
 * Which write can have replaced which: Lamport's happens-before relation over the messages of a run, whatever they carry.
 *
 * It takes vector clocks whose entries are real times, and so time in proportion to messages times nodes.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { History, Operation, Transmission } from "../../history/History.ts"
import { isWrite, type KeyHistory, type Put, type Write } from "./KeyHistory.ts"

/**
 * When a node may have read a message; infinite if it did not. A message also counts as dropped if a crash seems to have lost its records, so
 * these are included.
 */
const arrivalMs = ({ fate }: Transmission): number =>
  fate._tag === "Delivered" || (fate._tag === "Dropped" && fate.why === "crash") ? fate.at : Infinity

/** Makes a function for the latest time at which an operation's node can have read its request, in ms since the start. */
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

/** For each put, the first write of its key that names it, or that can have been made at a node that had it. Nothing else may destroy it. */
export const firstReplacements = (
  history: History,
  keys: ReadonlyArray<KeyHistory>,
  deadlineOf: (write: Write) => number
): ReadonlyMap<Put, Write> => {
  const indexOf = new Map(history.nodes.map((node, index) => [node, index]))
  const clocks = vectorClocks(
    history,
    keys.flatMap(({ updates }) => updates.filter(isWrite)),
    deadlineOf
  )
  const replacements = new Map<Put, Write>()
  for (const { byVersion, updates } of keys) {
    const writes = updates.filter(isWrite)
    /** For each node, its puts that no write has seen yet, the latest first. */
    const unseen = new Map<NodeId, Array<Put>>()
    for (const write of writes.toReversed()) {
      if (write.f !== "map_put") continue
      const puts = unseen.get(write.node) ?? []
      puts.push(write)
      unseen.set(write.node, puts)
    }
    for (const write of writes) {
      const replace = (put: Put) => replacements.set(put, replacements.get(put) ?? write)
      for (const put of (write.request.replaces ?? []).flatMap((version) => byVersion.get(version) ?? [])) replace(put)
      for (const [node, puts] of unseen) {
        // A node handles requests in the order in which they were made.
        const seenMs = node === write.node ? write.invoked : clocks.get(write)?.[indexOf.get(node) ?? 0]
        for (let put = puts.at(-1); put !== undefined && put !== write; put = puts.at(-1)) {
          if (put.invoked > (seenMs ?? Infinity)) break
          replace(put)
          puts.pop()
        }
      }
    }
  }
  return replacements
}
