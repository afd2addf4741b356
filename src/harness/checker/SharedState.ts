/**
 * Finds nodes that share state outside the network. Simulated nodes run in one process, so a module's variable is the
 * same for all of them. Real nodes run in one folder, so they can share a file. Such nodes pass every other check
 * without sending a message, and fail as soon as they run on machines of their own.
 *
 * Nodes may encode values in any way, so any message from another server may have brought any value. The rule needs a
 * node that shows another node's write before the first such message was sent to it.
 */
import type { NodeId } from "../../node/protocol/Message.ts"
import type { History, Operation } from "../history/History.ts"
import * as Pending from "../history/Pending.ts"
import { asAt } from "./Failures.ts"
import * as Finding from "./Finding.ts"

/** The kind of the finding. */
export const kind = "shared-state"

/** The proof that a node got a write without a message. */
export interface Leak {
  /** What the read shows, such as `value 7`. */
  readonly what: string
  readonly write: Operation
  readonly read: Operation
}

/**
 * Finds the leaks among `isolated`: the successful operations that ended before any server had sent a message to their
 * node. `begun` has all operations that had begun by the end of the last of them.
 */
export type FindLeaks<Op> = (isolated: ReadonlyArray<Op>, begun: ReadonlyArray<Op>) => ReadonlyArray<Leak>

/** For workloads in which a read names the writes that it shows. Both functions return texts such as `value 7`. */
export const byName =
  <Op extends Operation>(written: (one: Op) => Iterable<string>, shown: (one: Op) => Iterable<string>): FindLeaks<Op> =>
  (isolated, begun) => {
    const writes = new Map<string, Array<Op>>()
    for (const operation of begun) {
      for (const what of written(operation)) writes.getOrInsert(what, []).push(operation)
    }
    return isolated.flatMap((read) => {
      for (const what of shown(read)) {
        const all = (writes.get(what) ?? []).filter(({ invoked }) => invoked <= read.completed)
        const [write] = all
        if (write !== undefined && all.every(({ node }) => node !== read.node)) return [{ what, write, read }]
      }
      return []
    })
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

const describe = (
  { read, what, write }: Leak,
  others: ReadonlyArray<NodeId>,
  history: History
): Finding.Occurrence => ({
  category: "safety",
  text:
    `${read.node} has ${what} without a message${asAt(others)}: #1 at ${write.node} wrote it, and #2 shows it before ` +
    `any other node or service has sent anything to ${read.node}. ` +
    (history.isSimulated === true
      ? "So the simulated nodes share state: a module's variable, or a service that is provided around the simulation"
      : "So the nodes share something outside the network, such as a file in the folder in which they all run"),
  operations: [write, read]
})

/**
 * Reports the first node that shows what clients wrote only at other nodes, before any message was sent to it. That is
 * a warning, because real programs may share a database on purpose, unless `fails` or the history forbids it.
 */
export const find = <Op extends Operation>(
  history: History<Op>,
  findLeaks: FindLeaks<Op>,
  fails = false
): ReadonlyArray<Finding.Finding> => {
  // A history that `judge` has read has no messages, although its run had.
  const lacksMessages = history.transmissions.length === 0 && history.isSimulated !== true
  if (lacksMessages || history.nodes.length < 2) return []
  const operations = Pending.allOperations(history)
  const firstMessageAt = firstMessageTimes(history)
  const isolated = operations.filter(
    ({ completed, ending, node }) => ending === "ok" && completed < (firstMessageAt.get(node) ?? Infinity)
  )
  const endAt = isolated.reduce((last, { completed }) => Math.max(last, completed), -Infinity)
  const suspected = findLeaks(
    isolated,
    operations.filter(({ invoked }) => invoked <= endAt)
  )
  if (suspected.length === 0) return []
  const repliers = repliersOf(history)
  const proven = suspected.filter(({ read }) =>
    [...(repliers.get(read.client) ?? [])].every((node) => node === read.node)
  )
  const leaks = [...Map.groupBy(proven, ({ read }) => read.node).values()].flatMap((same) => same.slice(0, 1))
  const others = leaks.slice(1).map(({ read }) => read.node)
  const findings = Finding.report(kind, leaks, (leak) => describe(leak, others, history), 1)
  return fails || history.forbidsSharing === true ? findings : findings.map(Finding.asWarning)
}
