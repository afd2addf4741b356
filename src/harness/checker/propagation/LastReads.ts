/**
 * The last reads of a broadcast run. They show what the nodes kept, while the messages show only what they received.
 */
import { memoize } from "effect/Function"
import type { Broadcast, BroadcastOk, Read, ReadOk } from "../../../node/protocol/Broadcast.ts"
import { key } from "../../../node/protocol/Value.ts"
import type { History, Operation } from "../../history/History.ts"

/**
 * An operation of the broadcast workload.
 *
 * @category models
 * @since 0.1.0
 */
export type BroadcastOperation =
  | Operation<typeof Broadcast.Type, typeof BroadcastOk.Type>
  | Operation<typeof Read.Type, typeof ReadOk.Type>

/** A node's last answered read. */
export interface LastRead {
  /** The index of the node. */
  readonly node: number
  /** The keys of the values that the read shows. */
  readonly shown: ReadonlySet<string>
  readonly isFinal: boolean
}

/** Finds the last read of each node that has answered any. Memoized, because several parts of a report ask. */
export const lastReads = memoize(({ nodes, operations }: History<BroadcastOperation>): ReadonlyArray<LastRead> => {
  const answered = operations.filter((one) => one.f === "read" && one.ending === "ok")
  const byNode = Map.groupBy(answered, ({ node }) => node)
  return nodes.flatMap((name, node) => {
    const own = byNode.get(name) ?? []
    const read = own.findLast(({ final }) => final) ?? own.at(-1)
    return read === undefined ? [] : [{ node, shown: new Set(read.reply.messages.map(key)), isFinal: read.final }]
  })
})
