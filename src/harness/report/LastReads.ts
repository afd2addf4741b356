/**
 * The last reads of a broadcast run. They show what the nodes kept, while the messages show only what they received.
 */
import { memoize } from "effect/Function"
import { key } from "../../node/protocol/Value.ts"
import type { BroadcastReport } from "../checker/Report.ts"
import type { Incomplete } from "../checker/set/SetFull.ts"

/** A node's last answered read. */
export interface LastRead {
  /** The index of the node. */
  readonly node: number
  /** The keys of the values that the read shows. */
  readonly shown: ReadonlySet<string>
  readonly isFinal: boolean
}

/** Finds the last read of each node that has answered any. Memoized, because several parts of a report ask. */
export const find = memoize(({ history: { nodes, operations } }: BroadcastReport): ReadonlyArray<LastRead> => {
  const answered = operations.filter((one) => one.f === "read" && one.ending === "ok")
  return nodes.flatMap((name, node) => {
    const own = answered.filter((one) => one.node === name)
    const read = own.findLast(({ final }) => final) ?? own.at(-1)
    return read === undefined ? [] : [{ node, shown: new Set(read.reply.messages.map(key)), isFinal: read.final }]
  })
})

/**
 * The known values that a final read lacks, each with the nodes of those reads. The checker's list `incomplete` also
 * has the nodes that list a value twice, and those whose final read failed.
 */
export const missing = (report: BroadcastReport): ReadonlyArray<Incomplete> => {
  const { history, verdict } = report
  const shownAt = new Map(
    find(report).flatMap(({ isFinal, node, shown }) => (isFinal ? [[history.nodes[node], shown]] : []))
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
export const contradictCoverage = (report: BroadcastReport): boolean => {
  const { courses, history, verdict } = report
  if (verdict.valid === true && verdict.complete) return false
  const values = [...courses.byKey]
  return find(report).some(
    ({ isFinal, node, shown }) =>
      isFinal && values.some(([id, { lessons }]) => lessons.has(history.nodes[node] ?? "") && !shown.has(id))
  )
}
