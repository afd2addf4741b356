/**
 * Values lost to amnesia, the fault that restarts a node without its state. No program could have saved such a value:
 * every node that had it lost its state before any other node learned it.
 *
 * These values are derived from the messages and the faults alone. A node that restarts with empty state has lost every
 * value that it received before. A node that restarts from a backup has lost the values that it received after the
 * backup was taken.
 *
 * @module
 * @since 0.1.0
 */
import * as Arr from "effect/Array"
import * as Predicate from "effect/Predicate"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import { carriages } from "../propagation/Propagation.ts"
import { descriptorOf, survivors } from "../../faults/Fault.ts"
import type { History, Operation } from "../../history/History.ts"
import type { Incomplete } from "./SetFull.ts"
import { list, number } from "../../../node/text/Words.ts"

/**
 * A node that held a value until it lost its state. Times in ms since the start.
 *
 * @category models
 * @since 0.1.0
 */
export interface Holder {
  readonly node: NodeId
  /** When it first received the value. */
  readonly learned: number
  /** When it crashed and lost the value for the last time. */
  readonly forgot: number
}

/**
 * A value lost to amnesia.
 *
 * @category models
 * @since 0.1.0
 */
export interface Forgotten {
  readonly value: Value
  /** Every node that had it, in the order in which they learned it. */
  readonly by: ReadonlyArray<Holder>
}

/** A backup may lack what arrived this long before it was taken, because that was not synced yet. */
const unsyncedMs = 1000

/**
 * For each node, the faults in which it lost state. It lost what it received after `since`. Times in ms since the
 * start.
 */
const stateLosses = ({ faults }: History) => {
  const losses = faults.flatMap(({ fault, from, to }) => {
    const { lostMs = 0, nodes } = descriptorOf(fault)
    return lostMs === 0 ? [] : nodes.map((node) => ({ node, from, to, since: from - lostMs - unsyncedMs }))
  })
  return Arr.groupBy(losses, ({ node }) => node)
}

/** When each node received each of the wanted values, in ms since the start: by the value's key, then by node. */
const deliveryTimes = (
  history: History,
  wanted: ReadonlySet<string>
): ReadonlyMap<string, ReadonlyMap<NodeId, ReadonlyArray<number>>> => {
  const found = new Map<string, Map<NodeId, Array<number>>>()
  for (const { arrived, transmission, values } of carriages(history)) {
    if (arrived === Infinity) continue
    const node = transmission.dest
    for (const { id } of values) {
      if (!wanted.has(id)) continue
      const byNode = found.getOrInsertComputed(id, () => new Map())
      byNode.getOrInsert(node, []).push(arrived)
    }
  }
  return found
}

/** The values that an operation shows, if it is a final read. */
const finallyShown = ({ final, reply }: Operation): ReadonlyArray<Value> =>
  final && Predicate.hasProperty(reply, "messages") && Array.isArray(reply.messages) ? reply.messages : []

/**
 * Finds the values that are missing on every node because each node that had them lost its state. `incomplete` is the
 * set checker's list of values that some final read does not show exactly once.
 *
 * @category searching
 * @since 0.1.0
 */
export const find = (history: History, incomplete: ReadonlyArray<Incomplete>): ReadonlyArray<Forgotten> => {
  const survivorCount = survivors(history.nodes, history.faults).length
  const byNode = stateLosses(history)
  if (incomplete.length === 0 || Object.keys(byNode).length === 0) return []
  // A value is also incomplete at a node that lists it twice.
  const shown = new Set(history.operations.flatMap(finallyShown).map(key))
  const missing = incomplete.filter(({ nodes, value }) => nodes.length === survivorCount && !shown.has(key(value)))
  const deliveries = deliveryTimes(history, new Set(missing.map(({ value }) => key(value))))
  /**
   * When a node lost what it had received at time `at`; infinite if it never did. A node that is shutting down still
   * receives messages, so messages that arrive during the fault count too.
   */
  const forgottenAt = (node: NodeId, at: number): number =>
    Math.min(
      ...(byNode[node] ?? [])
        .filter(({ from, since, to }) => since < at && (at <= from || at < to))
        .map(({ from }) => from)
    )
  return missing.flatMap(({ value }): ReadonlyArray<Forgotten> => {
    const by = [...(deliveries.get(key(value)) ?? [])].map(([node, times]): Holder => ({
      node,
      learned: times.reduce((first, at) => Math.min(first, at)),
      forgot: times.reduce((last, at) => Math.max(last, forgottenAt(node, at)), -Infinity)
    }))
    const isForgotten = by.length > 0 && by.every(({ forgot }) => forgot < Infinity)
    return isForgotten ? [{ value, by: by.toSorted((a, b) => a.learned - b.learned) }] : []
  })
}

/**
 * Returns the values of `incomplete` that are not in `forgotten`. Amnesia does not explain their absence, so a correct
 * program would have kept them.
 *
 * @category filtering
 * @since 0.1.0
 */
export const inexcusable = (
  incomplete: ReadonlyArray<Incomplete>,
  forgotten: ReadonlyArray<Forgotten>
): ReadonlyArray<Value> => {
  const excused = new Set(forgotten.map(({ value }) => key(value)))
  return incomplete.map(({ value }) => value).filter((value) => !excused.has(key(value)))
}

/**
 * Formats which nodes held a forgotten value and when they lost it.
 *
 * @category formatting
 * @since 0.1.0
 */
export const reason = ({ by }: Forgotten): string => {
  const times = new Set(by.map(({ forgot }) => `${number(forgot)} ms`))
  return `only ${list(by.map(({ node }) => node))} had it, and forgot it at ${list([...times])}`
}
