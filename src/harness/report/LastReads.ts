/**
 * What the last reads of a broadcast run lack.
 */
import { isPassed } from "../checker/Judgement.ts"
import { key } from "../../node/protocol/Value.ts"
import { lastReads } from "../checker/propagation/LastReads.ts"
import type { BroadcastReport } from "../checker/Report.ts"
import type { Incomplete } from "../checker/set/SetFull.ts"

/**
 * The known values that a final read lacks, each with the nodes of those reads. The checker's list `incomplete` also
 * has the nodes that list a value twice, and those whose final read failed.
 */
export const missing = ({ history, verdict }: BroadcastReport): ReadonlyArray<Incomplete> => {
  const shownAt = new Map(
    lastReads(history).flatMap(({ isFinal, node, shown }) => (isFinal ? [[history.nodes[node], shown]] : []))
  )
  return verdict.set.incomplete.flatMap(({ nodes: all, value }) => {
    const id = key(value)
    const nodes = all.filter((node) => shownAt.get(node)?.has(id) === false)
    return nodes.length === 0 ? [] : [{ value, nodes }]
  })
}

/**
 * Whether a node's final read lacks a value that the coverage credits to that node, for example because the node
 * ignores gossip. False if the run passed: its nodes lack only unacknowledged values, which they need not keep.
 */
export const contradictCoverage = ({ courses, history, verdict }: BroadcastReport): boolean => {
  if (isPassed(verdict)) return false
  const values = [...courses.byKey]
  return lastReads(history).some(
    ({ isFinal, node, shown }) =>
      isFinal && values.some(([id, { lessons }]) => lessons.has(history.nodes[node] ?? "") && !shown.has(id))
  )
}
