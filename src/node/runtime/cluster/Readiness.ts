/**
 * Whether a node's answers can be trusted, and if not, why not. All interfaces of the node report this same value: the
 * promise API, HTTP, the probes, the status and the metrics.
 */

/**
 * Whether a node has caught up with its cluster. Programs should branch on `state`; `reason` is a text for people.
 *
 * A node is *ready*, which means that it should be sent requests, in two states:
 *
 * - `current`: the node is up to date.
 * - `isolated`: the node may be behind, but knows of no up-to-date peer that could serve requests instead. It has lost
 *   contact with its peers, or cannot compare its data with theirs, or all peers are catching up or out of
 *   memory too.
 *
 * `disconnected` means that the node has no connection, or that its disk has stalled.
 *
 * @category models
 * @since 0.4.0
 */
export type Readiness =
  | { readonly state: "current"; readonly reason: undefined }
  | {
      readonly state: "isolated" | "starting" | "disconnected" | "catching-up" | "out-of-memory" | "shutting-down"
      readonly reason: string
    }

/** The node has everything that its cluster has, apart from the latest writes. */
export const current: Readiness = { state: "current", reason: undefined }

/** The node may be behind, but knows of no up-to-date peer that could serve requests instead. So it stays ready. */
export const stale = (reason: string): Readiness => ({ state: "isolated", reason })

/** Too much time has passed since a peer last confirmed that the node is up to date. */
export const unverified: Readiness = stale("no peer has lately confirmed its data, so its answers may be stale")

/**
 * The node receives messages from none of its peers. It cannot tell whether it is cut off or the last survivor, so it
 * goes on answering.
 */
export const isolated: Readiness = stale("lost all its peers, so its answers may be stale until it hears any node")

/** The node has not joined its cluster yet. It may be replaying its journal. */
export const starting: Readiness = { state: "starting", reason: "starting" }

/** The transport has no connection. */
export const disconnected: Readiness = { state: "disconnected", reason: "not connected" }

/** The node's outputs wait for its disk, and it sends no heartbeats. So it is as cut off as without a connection. */
export const diskStalled: Readiness = { state: "disconnected", reason: "its disk has stalled" }

/** The node refuses writes, and sends its peers the writes that no other node has yet. */
export const shuttingDown: Readiness = { state: "shutting-down", reason: "shutting down" }

/** The node may lack some data, and is fetching it from its peers. */
export const catchingUp = (reason: string): Readiness => ({ state: "catching-up", reason })

/** Whether a node should be sent requests. */
export const isReady = ({ state }: Pick<Readiness, "state">): boolean => state === "current" || state === "isolated"

/** Whether a node's answers are up to date, as far as it can tell. */
export const isCurrent = ({ state }: Readiness): boolean => state === "current"

/**
 * Whether two readiness values are equal. Comparing the reasons is not enough, because a node can become ready or
 * unready while its reason stays the same.
 */
export const equals = ({ reason, state }: Readiness, other: Readiness | undefined): boolean =>
  state === other?.state && reason === other.reason

/**
 * The worse of two parts' readiness values: not ready is worse than `isolated`, which is worse than `current`. On a
 * tie, the first value wins.
 */
export const worse = (first: Readiness, second: Readiness): Readiness =>
  isCurrent(first) || (isReady(first) && !isReady(second)) ? second : first
