/**
 * Checks that the cluster recovers once its faults have ended. By a deadline, every surviving node must list exactly
 * the survivors as members, and be ready and up to date (`current`). Traffic must also fall back to its idle level. All
 * times are in ms since the start.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { number, shortList } from "../../../node/text/Words.ts"
import { descriptorOf, survivors } from "../../faults/Fault.ts"
import type { History } from "../../history/History.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { Disturbances } from "./Disturbances.ts"
import { isWrite, type MapOperation, saysCurrent, type Status } from "./KeyHistory.ts"
import { detectionMs } from "./Membership.ts"

/** The time that a cluster has to recover. Allowances for message delays and pulls are added to it. */
const recoveryMs = 15_000

/** The parameters that determine how long a node takes to pull missing data from a peer. */
export interface PullSpeed {
  /** The mean round trip between two nodes, with their disks and timers. */
  readonly roundTripMs: number
  readonly valuesPerPage: number
}

/** A pull of a few items descends this many levels of the hash trie. */
const roundTripsPerPull = 3

/** The time that a node may need to catch up. At worst it pulls from every peer, and receives each write once. */
export const pullMs = (speed: PullSpeed | undefined, nodeCount: number, writeCount: number): number =>
  speed === undefined ? 0 : speed.roundTripMs * (roundTripsPerPull * (nodeCount - 1) + writeCount / speed.valuesPerPage)

/** The counter of the messages that a node's membership has received. */
const membershipCounter = "gossip_membership_messages"

/**
 * The limits on the mean number of messages per second that an idle node receives: for membership (heartbeats), and for
 * anti-entropy between replicas.
 */
const idleRates = { membership: 4, replicas: 3 }

/**
 * Idle traffic is checked only up to this round-trip time. Beyond it, one node's digest arrives too late to suppress
 * the digests of the other nodes, so idle traffic grows with the cluster.
 */
const maxIdleRoundTripMs = 500

/** For how long the workload watches a cluster that should be idle. */
export const idleMs = 5000

/** Whether the membership list in a node's status has exactly these nodes. */
export const knowsExactly = ({ reply }: Status, nodes: ReadonlyArray<NodeId>): boolean =>
  reply?.nodes.length === nodes.length && nodes.every((node) => reply.nodes.includes(node))

/**
 * Finds out whether correct nodes may never become `current`, after other nodes have left permanently:
 *
 * - A sole survivor stays ready but not current, unless its last peers shut down gracefully with no recent fault.
 * - If every survivor restarted without data or never caught up, the survivors may wait forever for a node that had the
 *   data.
 */
const excusesOf = (
  history: History<MapOperation>,
  live: ReadonlyArray<NodeId>,
  { delayMs, extraTimeoutMs, faults }: Disturbances
) => {
  const departures = history.faults.filter(({ fault }) => descriptorOf(fault).isPermanent === true)
  const last = departures.toSorted((a, b) => a.from - b.from).at(-1)
  if (last === undefined) return { mayBeIsolated: false, mayMapWait: false, mayNodeWait: false }
  const calmSinceMs = last.from - detectionMs - extraTimeoutMs - 10 * delayMs
  const hasSaidGoodbye =
    last.fault._tag === "ScaleDown" &&
    survivors(
      last.fault.nodes,
      departures.filter((other) => other !== last)
    ).length > 0 &&
    history.faults.every(
      (other) => other === last || (departures.includes(other) ? other.from : other.to) < calmSinceMs
    )
  const acknowledgedPuts = history.operations.filter(({ ending, f }) => f === "map_put" && ending === "ok")
  const mayHaveStartedEmpty = (node: NodeId): boolean =>
    faults.some(({ fault, from }) => {
      const { lostMs, nodes } = descriptorOf(fault)
      if (lostMs === undefined || !nodes.includes(node)) return false
      return lostMs > 0 || !acknowledgedPuts.some((put) => put.node === node && put.completed < from)
    })
  const currentReads = history.operations.filter(
    (read) => (read.f === "map_get" || read.f === "map_list" || read.f === "gossip_status") && saysCurrent(read)
  )
  const mayWait = (reads: ReadonlyArray<MapOperation>): boolean =>
    live.every((node) => mayHaveStartedEmpty(node) || !reads.some((read) => read.node === node))
  return {
    mayBeIsolated: live.length === 1 && !hasSaidGoodbye,
    mayMapWait: mayWait(currentReads),
    // A node's set and map catch up separately. Only a status reports on both.
    mayNodeWait: mayWait(currentReads.filter((read) => read.f === "gossip_status"))
  }
}

/**
 * The anomaly of a cluster that receives more than idle traffic between the first and the last of each node's final
 * statuses.
 */
const findBusy = (
  { transmissions }: History,
  watched: ReadonlyArray<readonly [Status, Status]>,
  live: ReadonlyArray<NodeId>
): ReadonlyArray<Anomaly> => {
  const counted = ({ reply }: Status): number => reply?.counters[membershipCounter] ?? 0
  const sum = (of: (first: Status, last: Status) => number): number =>
    watched.reduce((total, [first, last]) => total + of(first, last), 0)
  // Add one second, because the window may both begin and end with a periodic message.
  const seconds = sum((first, last) => (last.completed - first.invoked) / 1000 + 1)
  const recent = transmissions.filter(
    ({ sent, src }) => live.includes(src) && watched.some(([first]) => sent >= first.invoked)
  )
  const rates = {
    membership: sum((first, last) => counted(last) - counted(first)) / seconds,
    replicas:
      sum(
        (first, last) =>
          recent.filter(({ dest, sent }) => dest === first.node && sent >= first.invoked && sent <= last.completed)
            .length
      ) / seconds
  }
  return (["membership", "replicas"] as const).flatMap((part) => {
    const text = `in the end, an idle node receives ${number(rates[part], 1)} messages a second for its ${part}, as between #1 and #2; ${idleRates[part]} would be normal`
    return rates[part] > idleRates[part] ? [{ name: "not-idle", text, requests: watched[0] ?? [] }] : []
  })
}

/** Faults that interrupt a node, but do not make it lose the data that it has received from a dead member. */
const outages: ReadonlySet<string> = new Set(["Disconnect", "Flap", "Hang", "Pause"])

/**
 * Whether a node may lack announcements or writes that only a dead member had. The node is then not current until it
 * removes that member from its membership. This needs a second fault, which either kept the data from the node shortly
 * before the member died, or made the node lose the data afterwards.
 */
const mayLackDeadMember = ({ faults, operations }: History<MapOperation>, repairMs: number): boolean =>
  operations.some((operation) => !operation.final && (isWrite(operation) || operation.f === "map_announce")) &&
  faults.some(
    (death) =>
      descriptorOf(death.fault).isPermanent === true &&
      faults.some(
        (other) =>
          other !== death &&
          other.to > death.from - repairMs &&
          (other.from <= death.from || !outages.has(other.fault._tag))
      )
  )

/**
 * The nodes that are allowed to refuse the final reads, because their initial sync waits for a node that has left
 * permanently.
 */
export const findWaiting = (history: History<MapOperation>, disturbances: Disturbances): ReadonlyArray<NodeId> => {
  const live = survivors(history.nodes, history.faults)
  if (!excusesOf(history, live, disturbances).mayNodeWait) return []
  const statuses = history.operations.filter((read) => read.f === "gossip_status")
  return live.filter((node) => statuses.findLast((status) => status.node === node)?.reply?.initial_sync_done === false)
}

/** The anomalies of a cluster that has not recovered. */
export const check = (
  history: History<MapOperation>,
  disturbances: Disturbances,
  speed: PullSpeed | undefined
): ReadonlyArray<Anomaly> => {
  const { delayMs, extraTimeoutMs, hasBroker } = disturbances
  const live = survivors(history.nodes, history.faults)
  const { mayBeIsolated, mayMapWait, mayNodeWait } = excusesOf(history, live, disturbances)
  const calmSinceMs = history.faults.reduce((max, { to }) => Math.max(max, to), 0)
  const writeCount = history.operations.filter(isWrite).length
  const dropMs = live.length < history.nodes.length ? extraTimeoutMs : 0
  // The deadline for membership lists also allows for pulls: a leaving node stays a member while a peer pulls from it.
  const deadlineMs = calmSinceMs + recoveryMs + 10 * delayMs + pullMs(speed, history.nodes.length, writeCount)
  const finalReads = history.operations.filter(({ ending, final }) => final && ending === "ok")
  const statuses = finalReads.filter((read) => read.f === "gossip_status")
  const lists = finalReads.filter((read) => read.f === "map_list")
  const late = ({ invoked }: MapOperation): string => `${number(invoked - calmSinceMs)} ms after the last fault`

  const wrongViews = statuses
    .filter((status) => status.invoked > deadlineMs + dropMs && !knowsExactly(status, live))
    .map((status): Anomaly => {
      const text = `${late(status)}, ${status.node} knows ${shortList(status.reply?.nodes ?? [])} at #1, but the nodes are ${shortList(live)}`
      return { name: "wrong-members", text, requests: [status] }
    })
  const isExcused = (read: (typeof statuses | typeof lists)[number]): boolean => {
    if (read.f === "map_list") return mayMapWait || mayBeIsolated
    // An isolated node is ready. A node that waits for lost data is not ready.
    return read.reply?.ready === true ? mayBeIsolated : mayNodeWait
  }
  const lackMs = mayLackDeadMember(history, deadlineMs - calmSinceMs) ? dropMs : 0
  const notCurrent = [
    ...statuses.filter((status) => status.invoked > deadlineMs + (status.reply?.ready === true ? lackMs : 0)),
    // Each node's last `map_list` needs no deadline here, because the workload has already waited for the node to
    // recover.
    ...new Map(lists.map((list) => [list.node, list])).values()
  ]
    .filter((read) => !saysCurrent(read) && !isExcused(read))
    .map((read): Anomaly => {
      const reason = read.f === "gossip_status" ? ` (${read.reply?.reason})` : ""
      return {
        name: "not-current",
        text: `${late(read)}, ${read.node} still says at #1 that it is not current${reason}`,
        requests: [read]
      }
    })
  const broken = Arr.dedupeWith(
    [...wrongViews, ...notCurrent],
    (a, b) => a.name === b.name && a.requests[0]?.node === b.requests[0]?.node
  )
  const lastStatuses = new Map(statuses.map((status) => [status.node, status])).values()
  // Nodes that wait for lost data go on asking each other for it.
  const isWaiting = mayNodeWait && [...lastStatuses].some(({ reply }) => reply?.ready === false)
  if (broken.length > 0 || !hasBroker || isWaiting || (speed?.roundTripMs ?? 0) > maxIdleRoundTripMs) return broken
  const idleSinceMs = lists.at(-1)?.completed ?? Infinity
  const watched = Object.values(
    Arr.groupBy(
      statuses.filter(({ invoked }) => invoked >= idleSinceMs),
      ({ node }) => node
    )
  )
  return findBusy(
    history,
    watched.map((own) => [own[0], Arr.lastNonEmpty(own)] as const),
    live
  )
}
