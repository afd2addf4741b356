/**
 * Finds simulated nodes that share state. They run in one process, so a set in a module's variable is the same set for
 * all of them. Such nodes pass every other check without sending a message, and fail as soon as they are processes.
 *
 * Nodes may encode values in any way, so any message from another server may have brought any value. The rule needs a
 * node that shows a value before the first such message was sent to it.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import type { History, Operation } from "../../history/History.ts"
import * as Pending from "../../history/Pending.ts"
import { asAt } from "../Failures.ts"
import * as Finding from "../Finding.ts"
import { sharedStateKind } from "../propagation/Traceability.ts"
import type { SetOperations } from "./SetFull.ts"

/** The proof that a node got a value without a message. */
interface Leak {
  readonly value: Value
  readonly addition: Operation
  readonly read: Operation
}

/**
 * When another node or a service first sent a message to each receiver, whether it arrived or not. The history has a
 * message to all nodes as one copy for each receiver.
 */
const firstMessageTimes = ({ nodes, services, transmissions }: History): ReadonlyMap<NodeId, number> => {
  const servers = new Set([...nodes, ...services])
  const times = new Map<NodeId, number>()
  for (const { by, dest, sent, src } of transmissions) {
    const sender = by ?? src
    if (sender !== dest && servers.has(sender)) times.getOrInsert(dest, sent)
  }
  return times
}

/** For each client, the nodes that have sent it a reply. A node may answer a request that another node has got. */
const repliersOf = ({ nodes, transmissions }: History): ReadonlyMap<NodeId, ReadonlySet<NodeId>> => {
  const members = new Set(nodes)
  const repliers = new Map<NodeId, Set<NodeId>>()
  for (const { by, dest, src } of transmissions) {
    if (!members.has(dest)) repliers.getOrInsertComputed(dest, () => new Set()).add(by ?? src)
  }
  return repliers
}

const describe = ({ addition, read, value }: Leak, others: ReadonlyArray<NodeId>): Finding.Occurrence => ({
  category: "safety",
  text:
    `${read.node} has value ${key(value)} without a message${asAt(others)}: #1 at ${addition.node} added it, and #2 ` +
    `shows it before any other node or service has sent anything to ${read.node}. So the simulated nodes share ` +
    "state: a module's variable, or a service that is provided around the simulation",
  operations: [addition, read]
})

/** Finds the nodes that show a value which clients sent only to other nodes, before any message was sent to them. */
export const find = <Op extends Operation>(
  history: History<Op>,
  { added, shown }: SetOperations<Op>
): ReadonlyArray<Finding.Finding> => {
  // Real programs may share a store, such as a file or a database.
  if (history.isSimulated !== true) return []
  const operations = Pending.allOperations(history)
  const firstMessageAt = firstMessageTimes(history)
  // A set only grows, so the last of a node's reads shows the most.
  const lastReads = new Map<NodeId, Op>()
  const additions = new Map<string, Array<Op>>()
  for (const operation of operations) {
    const { completed, node } = operation
    const value = added(operation)
    if (value !== undefined) additions.getOrInsert(key(value), []).push(operation)
    else if (operation.ending === "ok" && completed < (firstMessageAt.get(node) ?? Infinity)) {
      lastReads.set(node, operation)
    }
  }
  const findLeak = (read: Op): ReadonlyArray<Leak> => {
    const list = shown(read) ?? []
    for (const value of "source" in list ? list.get() : list) {
      const all = additions.get(key(value)) ?? []
      const [addition] = all
      if (addition === undefined || addition.invoked > read.completed) continue
      if (all.every(({ node }) => node !== read.node)) return [{ value, addition, read }]
    }
    return []
  }
  const suspected = [...lastReads.values()].flatMap(findLeak)
  if (suspected.length === 0) return []
  const repliers = repliersOf(history)
  const leaks = suspected.filter(({ read }) =>
    [...(repliers.get(read.client) ?? [])].every((node) => node === read.node)
  )
  const others = leaks.slice(1).map(({ read }) => read.node)
  return Finding.report(sharedStateKind, leaks, (leak) => describe(leak, others), 1)
}
