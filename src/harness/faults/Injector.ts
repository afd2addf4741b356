/**
 * What faults can do to the world. Whatever is done can be undone, and the same may be done several times at once:
 *
 * - Partitions, one-way ones too, add up: a message is dropped if any of them cuts it off.
 * - Of two losses, duplications, reorderings, or errors of one clock, the one that began last counts. When it ends, the other
 *   begins anew.
 * - A node that is paused or crashes twice goes on when both faults are over. It has nothing if either was amnesia.
 */
import type { NodeId } from "../../protocol/Message.ts"

/** Ends a fault. */
export type Undo = () => void

/** How far a clock is off, in ms, so many ms after it became wrong. */
export type ClockOffset = (elapsed: number) => number

/** Whether messages from `src` to `dest` are cut off. */
export type Cut = (src: NodeId, dest: NodeId) => boolean

/** What the network does to messages between nodes. */
export interface Conditions {
  /** All cuts that are in effect. */
  readonly cuts: Set<Cut>
  /** The share of messages that are lost, 0 to 1. */
  loss: number
  /** The share of messages that are delivered twice, 0 to 1. */
  duplication: number
  /** A message is delayed by up to so many ms more, uniformly, so that later ones overtake it. */
  jitter: number
}

/** A network without faults. */
export const healthy = (): Conditions => ({ cuts: new Set(), loss: 0, duplication: 0, jitter: 0 })

/** What can be done to nodes. */
export interface NodeControl {
  readonly pause: (node: NodeId) => void
  readonly resume: (node: NodeId) => void
  readonly crash: (node: NodeId) => void
  /** Starts a crashed node again, with what it knew or with nothing. */
  readonly restart: (node: NodeId, remembers: boolean) => void
  /** Makes the clock of a node wrong, or right again. */
  readonly setClock: (node: NodeId, error: ClockOffset | undefined) => void
}

/** What faults can do. Each returns what ends it. */
export interface Injector {
  readonly cut: (isCut: Cut) => Undo
  readonly lose: (share: number) => Undo
  readonly duplicate: (share: number) => Undo
  readonly delay: (jitter: number) => Undo
  readonly pause: (node: NodeId) => Undo
  readonly crash: (node: NodeId, remembers: boolean) => Undo
  readonly setClock: (node: NodeId, error: ClockOffset) => Undo
}

/** Does several things, and returns what ends them all. */
export const undoAll = (undos: ReadonlyArray<Undo>): Undo => {
  return () => undos.forEach((undo) => undo())
}

/**
 * Lets faults that set the same condition overlap. The fault that began last, of those still on, decides the value; without
 * any, the value is `usual`.
 */
const overlapping = <A>(baseline: A, apply: (value: A) => void): ((value: A) => Undo) => {
  const on: Array<{ readonly value: A }> = []
  return (value) => {
    const one = { value }
    on.push(one)
    apply(value)
    return () => {
      const isLatest = on.at(-1) === one
      on.splice(on.indexOf(one), 1)
      if (isLatest) apply(on.at(-1)?.value ?? baseline)
    }
  }
}

/** Calls `make` only the first time that a node is asked for, and returns the same result from then on. */
const memoizePerNode = <A>(make: (node: NodeId) => A) => {
  const made = new Map<NodeId, A>()
  return (node: NodeId): A => {
    const one = made.get(node) ?? make(node)
    made.set(node, one)
    return one
  }
}

/** The powers over a network in these conditions and over these nodes. */
export const make = (conditions: Conditions, nodes: NodeControl): Injector => {
  const pause = memoizePerNode((node) =>
    overlapping(false, (isPaused) => (isPaused ? nodes.pause(node) : nodes.resume(node)))
  )
  const clock = memoizePerNode((node) =>
    overlapping<ClockOffset | undefined>(undefined, (error) => nodes.setClock(node, error))
  )
  return {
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
    setClock: (node, error) => clock(node)(error)
  }
}
