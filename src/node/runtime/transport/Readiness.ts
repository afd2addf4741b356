/**
 * Whether a node's answers can be trusted, and why not. Every way in reads this one value: promises, HTTP, probes, status and metrics.
 */

/**
 * Whether a node has caught up with its cluster. Programs branch on `state`; `reason` is for people. A node that is `current` or
 * `isolated` is *ready*: it should be sent requests. An isolated node may be behind, but knows of no other that does better: it has lost
 * its peers, cannot compare its data with theirs, or they are all full or catching up too.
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

/** The node may be behind, but no other node is known to be better off. So it stays ready. */
export const stale = (reason: string): Readiness => ({ state: "isolated", reason })

/** The node's last proof that it is up to date has run out. */
export const unverified: Readiness = stale("no peer has lately confirmed its data, so its answers may be stale")

/** The node hears none of its peers. It cannot tell whether it is cut off or the last survivor, so it goes on answering. */
export const isolated: Readiness = stale("lost all its peers, so its answers may be stale until it hears any node")

/** The node has not joined its cluster yet. It may be replaying its journal. */
export const starting: Readiness = { state: "starting", reason: "starting" }

/** The transport has no connection. */
export const disconnected: Readiness = { state: "disconnected", reason: "not connected" }

/** The node refuses writes, and hands over those that only it has. */
export const shuttingDown: Readiness = { state: "shutting-down", reason: "shutting down" }

/** The node may lack something, and is fetching it. */
export const catchingUp = (reason: string): Readiness => ({ state: "catching-up", reason })

/** Whether a node should be sent requests. */
export const isReady = ({ state }: Pick<Readiness, "state">): boolean => state === "current" || state === "isolated"

/** Whether a node's answers are up to date, as far as it can tell. */
export const isCurrent = ({ state }: Readiness): boolean => state === "current"

/** Whether nothing has changed. A node may enter or leave service and keep its reason. */
export const equals = ({ reason, state }: Readiness, other: Readiness | undefined): boolean =>
  state === other?.state && reason === other.reason

/** The readiness of a node with two parts. */
export const worse = (first: Readiness, second: Readiness): Readiness =>
  isCurrent(first) || (isReady(first) && !isReady(second)) ? second : first
