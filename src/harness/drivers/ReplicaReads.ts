/**
 * Makes a workload's `replicaReads` at every node, and repeats them until the nodes agree.
 *
 * Each node gets one read at a time, because concurrent transactions may conflict even if they only read.
 */
import { ErrorCode, type NodeId } from "../../node/protocol/Message.ts"
import { firstCustomCode } from "../checker/ExpectedErrors.ts"
import type { Operation } from "../history/History.ts"
import { isTimedOut } from "../history/OperationCause.ts"
import type { ReplicaRead } from "../workload/Workload.ts"
import type { Time } from "../world/time/Time.ts"
import { firstTimeoutMs, roundMs } from "./Probes.ts"

/** What the reads need of their run. */
export interface Options<Op extends Operation> {
  readonly nodes: ReadonlyArray<NodeId>
  readonly time: Time
  readonly ask: (node: NodeId, request: Op["request"], timeoutMs: number, done: (operation: Op) => void) => void
  /** How long to keep retrying while the nodes make no progress. */
  readonly patienceMs: number
  /**
   * When a node last answered a request that had timed out. It is then working off a backlog, which is progress too.
   */
  readonly lastLateReplyAt: () => number
  /** Whether a read has got a late reply. As with probes, only then does a timeout double. */
  readonly isSlow: () => boolean
}

/** A read, and for each node its last attempt that succeeded, or else its last attempt. */
interface Attempts<Op extends Operation> {
  readonly read: ReplicaRead<Op>
  readonly byNode: Map<NodeId, Op>
}

const isOk = (operation: Operation | undefined): boolean => operation?.ending === "ok"

const isRefusal = ({ errorCode }: Operation): boolean =>
  errorCode === ErrorCode.temporarilyUnavailable || (errorCode ?? 0) >= firstCustomCode

/** Makes the reads, and then calls `done` with the attempts that count. The attempts of followers are left out. */
export const run = <Op extends Operation>(
  reads: ReadonlyArray<ReplicaRead<Op>>,
  { ask, isSlow, lastLateReplyAt, nodes, patienceMs, time }: Options<Op>,
  done: (attempts: ReadonlyArray<Op>) => void
): void => {
  const all = reads.map((read): Attempts<Op> => ({ read, byNode: new Map() }))
  const latest = new Map<NodeId, Op>()
  const timeoutsMs = new Map<NodeId, number>()
  let progressAt = time.now
  let leastWrong = Infinity
  const remainingMs = (): number => Math.max(progressAt, lastLateReplyAt()) + patienceMs - time.now

  /**
   * The nodes that must answer. As with probes, a follower may refuse with error 11 if exactly one node serves, or with
   * an error of its own. If no node serves, none is a follower.
   */
  const findServers = (): ReadonlyArray<NodeId> => {
    const servingCount = nodes.filter((node) => isOk(latest.get(node))).length
    return nodes.filter((node) => {
      const last = latest.get(node)
      if (last === undefined || !isRefusal(last) || servingCount === 0) return true
      return last.errorCode === ErrorCode.temporarilyUnavailable && servingCount > 1
    })
  }

  const attemptsAt = (servers: ReadonlyArray<NodeId>, { byNode }: Attempts<Op>): ReadonlyArray<Op> =>
    servers.flatMap((node) => byNode.get(node) ?? [])

  const record = ({ byNode }: Attempts<Op>, operation: Op): void => {
    const hasSucceeded = isOk(byNode.get(operation.node))
    if (isOk(operation) && !hasSucceeded) progressAt = time.now
    if (isOk(operation) || !hasSucceeded) byNode.set(operation.node, operation)
    latest.set(operation.node, operation)
  }

  /** Makes these reads at one node, in order. After a timeout or a refusal, the others wait for the next round. */
  const readAt = (node: NodeId, [next, ...rest]: ReadonlyArray<Attempts<Op>>, then: () => void): void => {
    if (next === undefined || remainingMs() <= 0) return then()
    const timeoutMs = timeoutsMs.get(node) ?? firstTimeoutMs
    ask(node, next.read.request, Math.max(firstTimeoutMs, Math.min(timeoutMs, remainingMs())), (operation) => {
      record(next, operation)
      if (!isTimedOut(operation)) timeoutsMs.set(node, Math.max(firstTimeoutMs, 2 * (time.now - operation.invoked)))
      else if (isSlow()) timeoutsMs.set(node, 2 * timeoutMs)
      readAt(node, isTimedOut(operation) || isRefusal(operation) ? [] : rest, then)
    })
  }

  /** `wrong` has the reads on which the nodes disagreed. Every node gets those again, and those that it still owes. */
  const readAll = (wrong: ReadonlySet<Attempts<Op>>): void => {
    const startedAt = time.now
    let busyCount = nodes.length
    const endRound = (): void => {
      const servers = findServers()
      const counts = all.map((one) => one.read.countWrong(attemptsAt(servers, one).filter(isOk)))
      const wrongCount = counts.reduce((sum, count) => sum + count, 0)
      const hasAll = all.every(({ byNode }) => servers.every((node) => isOk(byNode.get(node))))
      if (hasAll && wrongCount < leastWrong) {
        leastWrong = wrongCount
        progressAt = time.now
      }
      if ((hasAll && wrongCount === 0) || remainingMs() <= 0)
        return done(all.flatMap((one) => attemptsAt(servers, one)))
      time.at(startedAt + roundMs, () => readAll(new Set(all.filter((_, index) => counts[index] !== 0))))
    }
    for (const node of nodes) {
      const due = all.filter((one) => wrong.has(one) || !isOk(one.byNode.get(node)))
      readAt(node, due, () => {
        if (--busyCount === 0) time.after(0, endRound)
      })
    }
  }
  if (reads.length === 0 || nodes.length === 0) done([])
  else readAll(new Set())
}
