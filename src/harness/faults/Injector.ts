/**
 * The fault injector: the primitives that faults are built from. Each can be undone, and they may overlap:
 *
 * - Partitions, including one-way ones, combine: a message is dropped if any of them cuts its link.
 * - If two faults set the same value (a loss rate, a duplication rate, a jitter, a limit, or the error of a clock), the
 *   later fault applies. When it ends, the earlier fault applies again.
 * - A node that is paused or crashed twice continues when both faults have ended. It loses its state if either was
 *   amnesia or a join. If both restore a backup, it gets the older backup.
 */
import type { NodeId } from "../../node/protocol/Message.ts"

/** Heals a fault. */
export type Undo = () => void

/** The offset of a clock in ms, as a function of the ms since the fault began. */
export type ClockOffset = (elapsed: number) => number

/** Whether the link from `src` to `dest` is cut. */
export type Cut = (src: NodeId, dest: NodeId) => boolean

/** The network faults that are currently active between nodes. */
export interface Conditions {
  /** The active partitions. */
  readonly cuts: Set<Cut>
  /** The probability that a message is lost. */
  loss: number
  /** The probability that a message is delivered twice. */
  duplication: number
  /**
   * The maximum extra delay of a message, in ms. It is drawn uniformly, so later messages can overtake earlier ones.
   */
  jitter: number
}

/** A network without faults. */
export const healthy = (): Conditions => ({ cuts: new Set(), loss: 0, duplication: 0, jitter: 0 })

/** The operations on nodes that the injector needs. */
export interface NodeControl {
  readonly pause: (node: NodeId) => void
  readonly resume: (node: NodeId) => void
  readonly crash: (node: NodeId) => void
  /** Has a node shut down gracefully. It is restarted like one that has crashed. */
  readonly leave: (node: NodeId) => void
  /** Makes a crashed node restart from a backup of its disk that was taken `ageMs` ago. */
  readonly rollBack: (node: NodeId, ageMs: number) => void
  /** Restarts a crashed node, with its state or without. */
  readonly restart: (node: NodeId, remembers: boolean) => void
  /** Sets the error of a node's clock; undefined clears it. */
  readonly setClock: (node: NodeId, error: ClockOffset | undefined) => void
  /** Sets how many bytes a node's map may take; infinite lifts the limit. */
  readonly setMemoryLimit: (node: NodeId, bytes: number) => void
}

/** The fault primitives of a broker. Each returns a function that undoes it. */
export interface BrokerControl {
  readonly hang: (node: NodeId) => Undo
  readonly disconnect: (node: NodeId) => Undo
  /** Breaks a node's link for `downMs`: now, and whenever a new connection has carried `bytes`. */
  readonly flap: (node: NodeId, bytes: number, downMs: number) => Undo
  readonly limitPayload: (node: NodeId, bytes: number) => Undo
  readonly split: (isCut: Cut) => Undo
  /** Holds back the messages on these links, and delivers them when the fault is healed. */
  readonly hold: (isHeld: Cut) => Undo
  /** Delivers at most one message to the node every `eachMs`, and queues the rest. */
  readonly throttle: (node: NodeId, eachMs: number) => Undo
  /** Keeps a starting process from joining the cluster, as if it were still replaying a long journal. */
  readonly delayJoin: (node: NodeId) => Undo
}

/** The fault primitives. Each returns a function that undoes it. */
export interface Injector {
  /** A timer, for faults that act again while they are active, such as `stutter`. */
  readonly time: { readonly after: (delayMs: number, run: () => void) => void }
  readonly cut: (isCut: Cut) => Undo
  readonly lose: (share: number) => Undo
  readonly duplicate: (share: number) => Undo
  readonly delay: (jitter: number) => Undo
  readonly pause: (node: NodeId) => Undo
  readonly crash: (node: NodeId, remembers: boolean) => Undo
  /** Crashes a node and restarts it. It replays its journal until this is undone. */
  readonly replay: (node: NodeId) => Undo
  readonly restore: (node: NodeId, ageMs: number) => Undo
  readonly leave: (node: NodeId, remembers: boolean) => Undo
  readonly setClock: (node: NodeId, error: ClockOffset) => Undo
  readonly limitMemory: (node: NodeId, bytes: number) => Undo
  /**
   * Reading this throws if the cluster has no broker. Validation rejects broker faults for such a cluster beforehand.
   */
  readonly broker: BrokerControl
}

/** Combines several undo functions into one. */
export const undoAll = (undos: ReadonlyArray<Undo>): Undo => {
  return () => undos.forEach((undo) => undo())
}

/**
 * Lets faults that set the same value overlap. The most recent active fault decides the value; without any, it is
 * `baseline`.
 */
export const overlapping = <A>(baseline: A, apply: (value: A) => void): ((value: A) => Undo) => {
  const active: Array<{ readonly value: A }> = []
  return (value) => {
    const entry = { value }
    active.push(entry)
    apply(value)
    return () => {
      const isLatest = active.at(-1) === entry
      active.splice(active.indexOf(entry), 1)
      if (isLatest) apply(active.at(-1)?.value ?? baseline)
    }
  }
}

/** Calls `make` at most once per node, and caches the result. */
const memoizePerNode = <A>(make: (node: NodeId) => A) => {
  const cache = new Map<NodeId, A>()
  return (node: NodeId): A => cache.getOrInsertComputed(node, make)
}

/** Makes an injector that mutates these network conditions and controls these nodes and their broker. */
export const make = (
  conditions: Conditions,
  nodes: NodeControl,
  time: Injector["time"],
  broker?: BrokerControl
): Injector => {
  const pause = memoizePerNode((node) =>
    overlapping(false, (isPaused) => (isPaused ? nodes.pause(node) : nodes.resume(node)))
  )
  const clock = memoizePerNode((node) =>
    overlapping<ClockOffset | undefined>(undefined, (error) => nodes.setClock(node, error))
  )
  const memory = memoizePerNode((node) => overlapping(Infinity, (bytes) => nodes.setMemoryLimit(node, bytes)))
  return {
    time,
    cut: (isCut) => {
      conditions.cuts.add(isCut)
      return () => void conditions.cuts.delete(isCut)
    },
    lose: overlapping(0, (share) => (conditions.loss = share)),
    duplicate: overlapping(0, (share) => (conditions.duplication = share)),
    delay: overlapping(0, (ms) => (conditions.jitter = ms)),
    pause: (node) => pause(node)(true),
    crash: (node, remembers) => {
      nodes.crash(node)
      return () => nodes.restart(node, remembers)
    },
    replay: (node) => {
      nodes.crash(node)
      if (broker === undefined) return () => nodes.restart(node, true)
      const undo = broker.delayJoin(node)
      nodes.restart(node, true)
      return undo
    },
    restore: (node, ageMs) => {
      nodes.crash(node)
      nodes.rollBack(node, ageMs)
      return () => nodes.restart(node, true)
    },
    leave: (node, remembers) => {
      nodes.leave(node)
      return () => nodes.restart(node, remembers)
    },
    setClock: (node, error) => clock(node)(error),
    limitMemory: (node, bytes) => memory(node)(bytes),
    get broker() {
      if (broker === undefined) throw new Error("this fault needs a broker, and the cluster has none")
      return broker
    }
  }
}
