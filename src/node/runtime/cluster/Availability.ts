/**
 * Decides whether a node answers all reads (readable), should be sent requests (ready), and is up to date (current).
 * The probes, the HTTP gate, `join` and the simulator all use this one decision, and docs/service/MAP.md has it as a
 * table. Reads over NATS are the exception: the set and the map each refuse them only until their own initial sync is
 * done.
 *
 * A node is not ready while it is starting, disconnected or shutting down. A readable node that is merely behind, or
 * out of memory, **fails the readiness probe only if an up-to-date peer is available**. That peer is itself ready, so
 * this rule cannot take all nodes out of service at once.
 *
 * A node whose disk has stalled answers no request. So it is neither readable nor ready, whatever its peers do.
 */
import * as Readiness from "./Readiness.ts"

/** What the decision depends on. */
export interface Facts {
  /** The readiness that the node's parts report. It becomes the node's readiness if an up-to-date peer is available. */
  readonly assessed: Readiness.Readiness
  /** Whether some peer is up to date and answers this node's pulls. */
  readonly hasBetterPeer: boolean
  /** Whether the node has finished its initial sync. Until then it never answers "not found" for a key. */
  readonly isInitialSyncDone: boolean
  /**
   * When the grace period began, in ms of `Env.now`; undefined once it is over. During the grace period, requests wait
   * for the node to catch up.
   */
  readonly graceSinceMs: number | undefined
  /** Whether one operation on the disk has been holding up the node's outputs for seconds. Default: false. */
  readonly isDiskStalled?: boolean
}

/** The facts, and what follows from them. */
export interface Availability extends Facts {
  readonly readiness: Readiness.Readiness
  /**
   * Whether the node answers all reads, even if its data is stale. That requires that the initial sync and the grace
   * period are over, that the node is not shutting down, and that its disk has not stalled.
   */
  readonly isReadable: boolean
}

/** The decision. */
export const decide = (facts: Facts): Availability => {
  const { assessed, graceSinceMs, hasBetterPeer, isDiskStalled = false, isInitialSyncDone } = facts
  const isReadable =
    isInitialSyncDone && graceSinceMs === undefined && assessed.state !== "shutting-down" && !isDiskStalled
  const isBehind = assessed.state === "catching-up" || assessed.state === "out-of-memory"
  const ofData = isBehind && isReadable && !hasBetterPeer ? Readiness.stale(assessed.reason) : assessed
  const readiness = isDiskStalled ? Readiness.diskStalled : ofData
  return { assessed, graceSinceMs, hasBetterPeer, isDiskStalled, isInitialSyncDone, isReadable, readiness }
}

/**
 * The availability of a node that is replaying its journal. The replay has no time limit, so the grace period begins
 * only after it.
 */
export const starting: Availability = decide({
  assessed: Readiness.starting,
  hasBetterPeer: true,
  isInitialSyncDone: false,
  graceSinceMs: Infinity
})

/** The availability of a node whose transport reports no `link`, as under Maelstrom. */
export const current: Availability = decide({
  assessed: Readiness.current,
  hasBetterPeer: false,
  isInitialSyncDone: true,
  graceSinceMs: undefined
})

/**
 * Whether the node has all the data that it can get from its peers. This is stricter than being ready: a node that is
 * behind is ready too if no up-to-date peer is available.
 */
export const hasCaughtUp = ({ assessed }: Facts): boolean => Readiness.isReady(assessed)

/**
 * How long the grace period lasts in each state. A node needs up to 5 s to find that it has no peers, so the longest
 * period is 6 s.
 */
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
 * The availability after a step. A grace period begins after the journal's replay, and again when the initial sync
 * ends. At both times the data may be stale, but is likely to be up to date in a moment. Returns `before` itself if
 * nothing has changed.
 */
export const advance = (before: Availability, facts: Omit<Facts, "graceSinceMs">, nowMs: number): Availability => {
  const { assessed, hasBetterPeer, isDiskStalled = false, isInitialSyncDone } = facts
  const begins = before === starting || isInitialSyncDone !== before.isInitialSyncDone
  const sinceMs = begins ? nowMs : before.graceSinceMs
  const graceSinceMs = nowMs < dueMs({ assessed, graceSinceMs: sinceMs }) ? sinceMs : undefined
  const isSame =
    !begins &&
    graceSinceMs === before.graceSinceMs &&
    hasBetterPeer === before.hasBetterPeer &&
    isDiskStalled === before.isDiskStalled &&
    Readiness.equals(assessed, before.assessed)
  return isSame ? before : decide({ ...facts, graceSinceMs })
}

/** Why a node with this readiness refuses a read. */
export const describeRefusal = (readiness: Readiness.Readiness): string => {
  const { reason = "waiting for its disk", state } = readiness
  const isUnrelatedToData = state === "shutting-down" || readiness === Readiness.diskStalled
  return isUnrelatedToData ? reason : `this node has not caught up with its cluster yet (${reason})`
}
