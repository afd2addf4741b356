/**
 * What the faults and the network of a run excuse: lost state, stopped countdowns and late news. All times are in ms since the start.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import { descriptorOf } from "../../faults/Fault.ts"
import type { FaultPeriod, History } from "../../history/History.ts"
import { type Period, Periods } from "./Periods.ts"

/** A time in which a node's process was ended and another one started. */
interface Outage extends Period {
  /** The next process has what the node had before this time. */
  readonly keptUntilMs: number
  /** If so, the old process is killed only if it still runs at the end. */
  readonly isGraceful: boolean
}

/** A restart may renew a countdown by this much, because the uptime is journalled at this interval. */
const checkpointIntervalMs = 1000

/** A new process waits for `init`, `topology` and its journal before it does anything. */
const delaysPerStart = 3

const dropsMessages: ReadonlySet<FaultPeriod["fault"]["_tag"]> = new Set([
  "Partition",
  "MajoritiesRing",
  "OneWay",
  "Loss"
])

const byNode = <A>(pairs: ReadonlyArray<readonly [NodeId, A]>): ReadonlyMap<NodeId, ReadonlyArray<A>> => {
  const groups = new Map<NodeId, Array<A>>()
  for (const [node, element] of pairs) {
    const group = groups.get(node) ?? []
    group.push(element)
    groups.set(node, group)
  }
  return groups
}

const outagesOf = ({ fault, from, to }: FaultPeriod): ReadonlyArray<readonly [NodeId, Outage]> => {
  const { lostMs, nodes } = descriptorOf(fault)
  if (lostMs === undefined) return []
  const keptUntilMs = lostMs === 0 ? Infinity : from - lostMs
  const isGraceful = fault._tag === "Leave" || fault._tag === "Join"
  return nodes.map((node) => [node, { from, to, keptUntilMs, isGraceful }])
}

const maxTransitMs = ({ transmissions }: History): number =>
  transmissions.reduce((max, { fate, sent }) => (fate._tag === "Delivered" ? Math.max(max, fate.at - sent) : max), 0)

/** The faults of one node. */
interface NodeFaults {
  readonly outages: Periods<Outage>
  readonly kills: Periods
  readonly pauses: Periods
}

/** The disturbances of a run. */
export class Disturbances {
  /** The longest time from an event at one running node until its message is handled at another. */
  readonly delayMs: number
  readonly #drops: Periods
  readonly #nodes: ReadonlyMap<NodeId, NodeFaults>

  /** `maxStallMs` is how long a running node may wait for its disk or a timer. A history does not show that. */
  constructor(history: History, maxStallMs: number) {
    const { faults, nodes } = history
    this.delayMs = maxTransitMs(history) + maxStallMs
    this.#drops = new Periods(faults.filter(({ fault }) => dropsMessages.has(fault._tag)))
    const outages = byNode(faults.flatMap(outagesOf))
    const pauses = byNode(
      faults.flatMap((period) =>
        period.fault._tag === "Pause" ? period.fault.nodes.map((node) => [node, period]) : []
      )
    )
    // A backup takes the countdowns back to its time. What was wiped has none.
    const stoppedMs = ({ from, keptUntilMs, to }: Outage) =>
      to - (Number.isFinite(keptUntilMs) ? keptUntilMs : from) + checkpointIntervalMs + delaysPerStart * this.delayMs
    this.#nodes = new Map(
      nodes.map((node) => {
        const own = outages.get(node) ?? []
        const kills = new Periods(own.map(({ from, isGraceful, to }) => ({ from: isGraceful ? to : from, to })))
        return [node, { outages: new Periods(own, stoppedMs), kills, pauses: new Periods(pauses.get(node) ?? []) }]
      })
    )
  }

  #of(node: NodeId): NodeFaults {
    const faults = this.#nodes.get(node)
    if (faults === undefined) throw new Error(`${node} is not a node of this history`)
    return faults
  }

  /** At `toMs`, a node still has what it had at `fromMs`, as far as it had it before the returned time. */
  keptUntil(node: NodeId, fromMs: number, toMs: number): number {
    const restarts = this.#of(node).outages.endingIn(fromMs, toMs)
    return restarts.reduce((min, { keptUntilMs }) => Math.min(min, keptUntilMs), Infinity)
  }

  /** By how much a node's countdowns may have been put off in an interval. */
  stoppedMs(node: NodeId, fromMs: number, toMs: number): number {
    const { outages, pauses } = this.#of(node)
    // Countdowns run on in a pause, but the journal does not learn of it.
    return outages.overlaps(fromMs, toMs)
      ? outages.weight(fromMs, toMs) + pauses.weight(fromMs - this.delayMs, toMs)
      : 0
  }

  /** When the process that a node has at this time is told to end; infinite if it never is. At a restart, that is the old one. */
  processEnd(node: NodeId, atMs: number): number {
    return this.#of(node).outages.nextStart(atMs)
  }

  /** Whether a node may have been killed in an interval, and so could not finish what it was sending. */
  wasKilled(node: NodeId, fromMs: number, toMs: number): boolean {
    return this.#of(node).kills.overlaps(fromMs, toMs)
  }

  /** Whether a node was paused in an interval. */
  wasPaused(node: NodeId, fromMs: number, toMs: number): boolean {
    return this.#of(node).pauses.overlaps(fromMs, toMs)
  }

  /** Whether a node had one process throughout an interval, which had started up and was not paused. */
  wasRunning(node: NodeId, fromMs: number, toMs: number): boolean {
    const startedMs = fromMs - delaysPerStart * this.delayMs
    return this.processEnd(node, startedMs) > toMs && !this.wasPaused(node, startedMs, toMs)
  }

  /** Whether the network dropped no message in an interval. */
  wasReliable(fromMs: number, toMs: number): boolean {
    return !this.#drops.overlaps(fromMs, toMs)
  }
}
