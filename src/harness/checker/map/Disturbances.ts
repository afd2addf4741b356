/**
 * Tells the map's checks what the faults and the network of a run can explain: lost state, TTL timers that stood still,
 * and late messages. All times are in ms since the start.
 */
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { Fault, FaultPeriod, History } from "../../history/History.ts"
import * as Faults from "./Faults.ts"
import { defaultFailureTimeoutMs } from "./Membership.ts"
import { type Period, Periods } from "./Periods.ts"

/** The timing parameters of a run that its history does not record. */
export interface Timing {
  /** How long a running node may wait for its disk or a timer. */
  readonly maxStallMs: number
  /** How long a message of the membership takes; undefined if the nodes have no broker. */
  readonly brokerLatencyMs: number | undefined
  /** The failure timeout of the nodes; undefined if it is the default. */
  readonly failureTimeoutMs: number | undefined
}

/** The period from the end of a node's process to the start of its next process. */
interface Outage extends Period {
  /** The next process keeps the state that the node had before this time, and loses the rest. */
  readonly keptUntilMs: number
  /** In a graceful shutdown, the old process is killed only if it still runs at the end of the period. */
  readonly isGraceful: boolean
}

/** A restart may extend a TTL by this much, because the uptime is journalled at this interval. */
const checkpointIntervalMs = 1000

/** How many message delays a new process needs to start: it waits for `init`, `topology` and its journal. */
const delaysPerStart = 3

/** On a broker, a new process also waits this long to check that no other node has its name. */
const nameCheckMs = 100

/** A node has reconnected this long after its link is back. */
const reconnectMs = 500

/** A tiny time that is added or subtracted to make the bound of an interval exclusive. */
export const instantMs = 0.001

type Tag = Fault["_tag"]

/** The faults under which a node cannot tell a live peer from a dead one. */
const cutsPeers: ReadonlyArray<Tag> = ["Partition", "MajoritiesRing", "OneWay", "Loss", "Split", "Stall"]
const breaksLinks: ReadonlyArray<Tag> = ["Hang", "Disconnect", "Flap", "Slow"]
const holdsMessages: ReadonlyArray<Tag> = ["Hang", "Stall", "Failover", "Slow"]
const setsLimits: ReadonlyArray<Tag> = ["LowPayload", "LowMemory"]

const outageOf = ({ fault, from, to }: FaultPeriod): ReadonlyArray<Outage> => {
  const { lostMs } = descriptorOf(fault)
  if (lostMs === undefined) return []
  const keptUntilMs = lostMs === 0 ? Infinity : from - lostMs
  return [{ from, to, keptUntilMs, isGraceful: fault._tag === "Leave" || fault._tag === "Join" }]
}

const withTag = (faults: ReadonlyArray<FaultPeriod>, ...tags: ReadonlyArray<Tag>): ReadonlyArray<FaultPeriod> =>
  faults.filter(({ fault }) => tags.includes(fault._tag))

/** The longest transit of a message that the broker has not held up. */
const maxTransitMs = ({ transmissions }: History, holds: Periods): number =>
  transmissions.reduce(
    (max, { fate, sent }) =>
      fate._tag === "Delivered" && fate.at - sent > max && !holds.overlaps(sent, fate.at) ? fate.at - sent : max,
    0
  )

/** The faults of one node. */
interface NodeFaults {
  readonly outages: Periods<Outage>
  readonly kills: Periods
  readonly pauses: Periods
  readonly limits: Periods
  /** The faults of its link to the broker, each until the node has reconnected. */
  readonly links: Periods<FaultPeriod>
}

/** The disturbances of a run. */
export class Disturbances {
  /** The longest time from an event at one running node until its message is handled at another. */
  readonly delayMs: number
  readonly hasBroker: boolean
  /** For how much longer than by default a silent node stays a member. */
  readonly extraTimeoutMs: number
  /** The faults of the run, with composite faults replaced by their parts: see `Faults.simplify`. */
  readonly faults: ReadonlyArray<FaultPeriod>
  /** The longest time from the start of a process until it takes part. */
  readonly #startMs: number
  readonly #cuts: Periods
  readonly #limits: Periods
  readonly #holds: Periods
  readonly #nodes: ReadonlyMap<NodeId, NodeFaults>
  /** When each node has sent messages to its peers, in order. */
  readonly #sentMs: ReadonlyMap<NodeId, ReadonlyArray<number>>

  constructor(history: History, { brokerLatencyMs, failureTimeoutMs = defaultFailureTimeoutMs, maxStallMs }: Timing) {
    const { nodes } = history
    const faults = Faults.simplify(history.faults)
    this.faults = faults
    this.#holds = new Periods(withTag(history.faults, ...holdsMessages))
    this.hasBroker = brokerLatencyMs !== undefined
    this.extraTimeoutMs = failureTimeoutMs - defaultFailureTimeoutMs
    // `maxTransitMs` ignores the times at which the broker held messages back, so it may miss the jitter of a
    // `Reorder`.
    const jitterMs = faults.reduce(
      (max, { fault }) => (fault._tag === "Reorder" ? Math.max(max, fault.jitter) : max),
      0
    )
    const brokerMs = brokerLatencyMs === undefined ? 0 : brokerLatencyMs + jitterMs
    this.delayMs = Math.max(maxTransitMs(history, this.#holds), brokerMs) + maxStallMs
    this.#startMs = delaysPerStart * this.delayMs + (this.hasBroker ? nameCheckMs : 0)
    this.#cuts = new Periods(withTag(faults, ...cutsPeers))
    this.#limits = new Periods(withTag(faults, ...setsLimits))
    const byNode = new Map(nodes.map((node): [NodeId, Array<FaultPeriod>] => [node, []]))
    for (const period of faults) {
      if ("nodes" in period.fault) for (const node of period.fault.nodes) byNode.get(node)?.push(period)
    }
    this.#nodes = new Map([...byNode].map(([node, own]) => [node, this.#index(own)]))
    const sentMs = new Map(nodes.map((node): [NodeId, Array<number>] => [node, []]))
    for (const { dest, sent, src } of history.transmissions) if (sentMs.has(dest)) sentMs.get(src)?.push(sent)
    this.#sentMs = sentMs
  }

  #index(faults: ReadonlyArray<FaultPeriod>): NodeFaults {
    const outages = faults.flatMap(outageOf)
    const holds = new Periods(withTag(faults, "Hang", "Slow"))
    // A process opens its journal only when the broker has answered its name check. So a broker that hangs or is slow
    // prolongs the time for which the node's TTL timers stand still.
    const answeredMs = (askedMs: number): number => {
      const untilMs = holds.overlapping(askedMs, askedMs + this.#startMs).at(-1)?.to ?? askedMs
      return untilMs > askedMs ? answeredMs(untilMs) : askedMs
    }
    // Restoring a backup resets the TTL timers to the time of the backup. A node that lost all its state has no timers.
    const stoppedMs = ({ from, keptUntilMs, to }: Outage) =>
      answeredMs(to) - (Number.isFinite(keptUntilMs) ? keptUntilMs : from) + checkpointIntervalMs + this.#startMs
    return {
      outages: new Periods(outages, stoppedMs),
      kills: new Periods(outages.map(({ from, isGraceful, to }) => ({ from: isGraceful ? to : from, to }))),
      pauses: new Periods(withTag(faults, "Pause")),
      limits: new Periods(withTag(faults, ...setsLimits)),
      links: new Periods(withTag(faults, ...breaksLinks).map((period) => ({ ...period, to: period.to + reconnectMs })))
    }
  }

  #of(node: NodeId): NodeFaults {
    const faults = this.#nodes.get(node)
    if (faults === undefined) throw new Error(`${node} is not a node of this history`)
    return faults
  }

  /** The time up to which a node's state survived the restarts in an interval; infinite if they lost no state. */
  keptUntil(node: NodeId, fromMs: number, toMs: number): number {
    const restarts = this.#of(node).outages.endingIn(fromMs, toMs)
    return restarts.reduce((min, { keptUntilMs }) => Math.min(min, keptUntilMs), Infinity)
  }

  /** When a node may lose what it did between these times, to amnesia or an old backup; infinite if it never does. */
  lostAt(node: NodeId, fromMs: number, toMs: number): number {
    const restarts = this.#of(node).outages.endingIn(fromMs, Infinity)
    return restarts.reduce(
      (min, { from, keptUntilMs }) => (keptUntilMs <= toMs + this.delayMs ? Math.min(min, from) : min),
      Infinity
    )
  }

  /** By how much restarts may have extended the TTLs at a node in an interval. */
  stoppedMs(node: NodeId, fromMs: number, toMs: number): number {
    const { outages, pauses } = this.#of(node)
    if (!outages.overlaps(fromMs, toMs)) return 0
    // TTL timers keep running during a pause, but the journal does not record that time, so a restart may lose it.
    return outages.weight(fromMs, toMs) + pauses.weight(fromMs - this.delayMs, toMs)
  }

  /**
   * When the process that a node has at this time is told to end; infinite if it never is. During a restart, this
   * refers to the old process.
   */
  processEnd(node: NodeId, atMs: number): number {
    return this.#of(node).outages.nextStart(atMs)
  }

  /** When a process that was told to shut down at this time has sent its last message. It stays a member until then. */
  drainEnd(node: NodeId, toldMs: number): number {
    const sentMs = this.#sentMs.get(node) ?? []
    const restartMs = this.#of(node).outages.overlapping(toldMs, toldMs).at(0)?.to ?? toldMs
    return Math.max(toldMs, sentMs[firstIndexWhere(sentMs, (ms) => ms >= restartMs) - 1] ?? toldMs)
  }

  /** Whether a node may have been killed in an interval, and so could not finish what it was sending. */
  wasKilled(node: NodeId, fromMs: number, toMs: number): boolean {
    return this.#of(node).kills.overlaps(fromMs, toMs)
  }

  /** Until when the broker may have held back a message that was sent at this time. */
  heldUntil(sentMs: number): number {
    const untilMs = this.#holds.overlapping(sentMs, sentMs + this.delayMs).at(-1)?.to ?? sentMs
    return untilMs > sentMs ? this.heldUntil(untilMs) : sentMs
  }

  /** For how long a node has run in an interval, less `settleMs` after each of its pauses. */
  runningMs(node: NodeId, fromMs: number, toMs: number, settleMs: number): number {
    const pauses = this.#of(node).pauses.overlapping(fromMs, toMs)
    return pauses.reduce((left, { from, to }) => left - (to - Math.max(from, fromMs)) - settleMs, toMs - fromMs)
  }

  /** Whether a node was paused in an interval. */
  wasPaused(node: NodeId, fromMs: number, toMs: number): boolean {
    return this.#of(node).pauses.overlaps(fromMs, toMs)
  }

  /** Whether a node was paused or slow in an interval, and so took longer to notice anything. */
  wasHeldUp(node: NodeId, fromMs: number, toMs: number): boolean {
    const isSlow = withTag(this.#of(node).links.overlapping(fromMs, toMs), "Slow").length > 0
    return isSlow || this.wasPaused(node, fromMs, toMs)
  }

  /** Whether a node had one process throughout an interval, which had started up and was not paused. */
  wasRunning(node: NodeId, fromMs: number, toMs: number): boolean {
    const startedMs = fromMs - this.#startMs
    return this.processEnd(node, startedMs) > toMs && !this.wasPaused(node, startedMs, toMs)
  }

  /** Whether a node's link to the broker worked throughout an interval. */
  wasLinked(node: NodeId, fromMs: number, toMs: number): boolean {
    return !this.#of(node).links.overlaps(fromMs, toMs)
  }

  /** Whether a fault lowered a node's memory limit or its maximum message size in an interval. */
  wasLimited(node: NodeId, fromMs: number, toMs: number): boolean {
    return this.#of(node).limits.overlaps(fromMs, toMs)
  }

  /** Whether a partition or loss may have kept any message from arriving in an interval. */
  wasCut(fromMs: number, toMs: number): boolean {
    return this.#cuts.overlaps(fromMs, toMs)
  }

  /**
   * Whether every message between two nodes arrived in an interval, and no fault lowered any node's memory limit or
   * maximum message size.
   */
  wasReliable(one: NodeId, other: NodeId, fromMs: number, toMs: number): boolean {
    const isLinked = this.wasLinked(one, fromMs, toMs) && this.wasLinked(other, fromMs, toMs)
    return isLinked && !this.wasCut(fromMs, toMs) && !this.#limits.overlaps(fromMs, toMs)
  }

  /**
   * Whether the cluster has a third node, and the only faults in an interval ended the process of `dead`, or slowed or
   * paused `node`.
   */
  wereOthersCalm(dead: NodeId, node: NodeId, fromMs: number, toMs: number): boolean {
    const isAllowed = ({ fault, from, to }: FaultPeriod): boolean => {
      if (to < fromMs || from > toMs) return true
      const { lostMs, nodes } = descriptorOf(fault)
      const victim = lostMs !== undefined ? dead : fault._tag === "Slow" || fault._tag === "Pause" ? node : undefined
      return victim !== undefined && nodes.every((name) => name === victim)
    }
    return this.#nodes.size > 2 && this.faults.every(isAllowed)
  }

  /**
   * Whether a live `peer` may have seemed dead to a node in an interval, because it was silent while the node's own
   * link worked. A broker failure that hits both nodes at once does not count.
   */
  maySeemDead(peer: NodeId, node: NodeId, fromMs: number, toMs: number): boolean {
    const isShared = ({ fault }: FaultPeriod) =>
      (fault._tag === "Hang" || fault._tag === "Disconnect") && fault.nodes.includes(node)
    const isUnlinked = !this.#of(peer).links.overlapping(fromMs, toMs).every(isShared)
    return isUnlinked || this.wasCut(fromMs, toMs) || this.wasPaused(peer, fromMs, toMs)
  }

  /**
   * Goes back from `atMs` until the node has had `durationMs` in which it could receive messages, and returns that
   * time. Pauses and faults of its link to the broker do not count towards the duration.
   */
  listeningSince(node: NodeId, atMs: number, durationMs: number): number {
    const { links, pauses } = this.#of(node)
    for (let sinceMs = atMs - durationMs; ;) {
      const earlierMs = atMs - durationMs - links.weight(sinceMs, atMs) - pauses.weight(sinceMs, atMs)
      if (earlierMs >= sinceMs) return sinceMs
      sinceMs = earlierMs
    }
  }

  /**
   * The end of a node's last restart or disconnection before `toMs`. Undefined if there was none, or if another fault
   * has disturbed the node or `peer` between then and `toMs`.
   */
  calmSinceConnect(node: NodeId, peer: NodeId, toMs: number): number | undefined {
    const { links, outages } = this.#of(node)
    const troubles = links.overlapping(-Infinity, toMs).map((period) => ({ ...period, to: period.to - reconnectMs }))
    const breaks = [...outages.overlapping(-Infinity, toMs), ...withTag(troubles, "Disconnect")]
    const last = breaks.toSorted((a, b) => a.to - b.to).at(-1)
    if (last === undefined || last.to >= toMs || troubles.some(({ to }) => to > last.to)) return undefined
    const isCalm =
      !this.wasPaused(node, last.from, toMs) &&
      this.wasRunning(peer, last.to, toMs) &&
      this.wasReliable(peer, peer, last.to, toMs)
    return isCalm ? last.to : undefined
  }
}
