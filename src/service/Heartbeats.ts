/**
 * The timing of the heartbeats that renew the leases on announced keys (see map/announcements/Leases.ts). All nodes of
 * a cluster must agree on it.
 */

/** One a second, or fewer in a large cluster. */
export const intervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** A sender is declared dead after four missed heartbeats in a row. */
export const timeoutMs = (nodeCount: number): number => 4 * intervalMs(nodeCount)
