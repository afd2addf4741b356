/**
 * Decides whether a node is readable, ready and current. The probes, the gate for requests, `join` and the simulator
 * all read this one decision, and docs/MAP.md has it as a table. A replica that refuses a read over NATS goes by its
 * own share of the same initial sync.
 *
 * **A node leaves service for a reason of its own, or when another can do better.** A peer that does better is current,
 * and so it is ready: nodes that yield to each other cannot all be out of service.
 */
import * as Readiness from "../transport/Readiness.ts"

/** What the decision depends on. */
export interface Facts {
  /** What the node's parts say of their data: the readiness that it would have if another node did better. */
  readonly assessed: Readiness.Readiness
  /** Whether a peer is current and answers. */
  readonly hasBetterPeer: boolean
  /** Whether the node has ever had its cluster's data. Until then it denies no key. */
  readonly isInitialSyncDone: boolean
  /** Since when requests wait for it to catch up, in ms of `Env.now`; undefined once this grace period is over. */
  readonly graceSinceMs: number | undefined
}

/** The facts, and what follows from them. */
export interface Availability extends Facts {
  readonly readiness: Readiness.Readiness
  /** Whether the node answers all reads from its cluster's data, however old that is, and will go on doing so. */
  readonly isReadable: boolean
}

/** The decision. */
export const decide = ({ assessed, graceSinceMs, hasBetterPeer, isInitialSyncDone }: Facts): Availability => {
  const isReadable = isInitialSyncDone && graceSinceMs === undefined && assessed.state !== "shutting-down"
  const isBehind = assessed.state === "catching-up" || assessed.state === "out-of-memory"
  const readiness = isBehind && isReadable && !hasBetterPeer ? Readiness.stale(assessed.reason) : assessed
  return { assessed, graceSinceMs, hasBetterPeer, isInitialSyncDone, isReadable, readiness }
}

/** A node that replays its journal. That takes as long as it takes, so its grace period has yet to begin. */
export const starting: Availability = decide({
  assessed: Readiness.starting,
  hasBetterPeer: true,
  isInitialSyncDone: false,
  graceSinceMs: Infinity
})

/** A node without a link, as under Maelstrom. */
export const current: Availability = decide({
  assessed: Readiness.current,
  hasBetterPeer: false,
  isInitialSyncDone: true,
  graceSinceMs: undefined
})

/** Whether the node has all that it can get from its peers. One that is ready for want of a better one may not. */
export const hasCaughtUp = ({ assessed }: Facts): boolean => Readiness.isReady(assessed)

/** How long the grace period lasts in each state. To find that it is alone takes a node up to 5 s. */
const graceMs: Readonly<Record<Readiness.Readiness["state"], number>> = {
  starting: 6000,
  "catching-up": 6000,
  disconnected: 1000,
  "out-of-memory": 1000,
  "shutting-down": 0,
  isolated: 0,
  current: 0
}

/** When the grace period ends if nothing changes, in ms of `Env.now`; infinite if it is over. */
export const dueMs = ({ assessed, graceSinceMs = Infinity }: Pick<Facts, "assessed" | "graceSinceMs">): number =>
  graceSinceMs + graceMs[assessed.state]

/**
 * The availability after a step. A grace period follows the replay, and the end of the initial sync: the data may be
 * old then, and is likely to be fresh in a moment. The object is reused while nothing changes.
 */
export const advance = (before: Availability, facts: Omit<Facts, "graceSinceMs">, nowMs: number): Availability => {
  const { assessed, hasBetterPeer, isInitialSyncDone } = facts
  const begins = before === starting || isInitialSyncDone !== before.isInitialSyncDone
  const sinceMs = begins ? nowMs : before.graceSinceMs
  const graceSinceMs = nowMs < dueMs({ assessed, graceSinceMs: sinceMs }) ? sinceMs : undefined
  const isSame =
    !begins &&
    graceSinceMs === before.graceSinceMs &&
    hasBetterPeer === before.hasBetterPeer &&
    Readiness.equals(assessed, before.assessed)
  return isSame ? before : decide({ ...facts, graceSinceMs })
}

/** Why a node with this readiness refuses a read. */
export const describeRefusal = ({ reason, state }: Readiness.Readiness): string =>
  state === "shutting-down"
    ? reason
    : `this node has not caught up with its cluster yet (${reason ?? "waiting for its disk"})`
