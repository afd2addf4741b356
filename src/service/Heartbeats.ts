/**
 * The timing of heartbeats that go to all nodes. It must not change, because peers that run 0.3.0 expect it, both for
 * the membership and for announcements.
 */

/** One a second, or fewer in a large cluster. */
export const intervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** A sender is declared dead after four missed heartbeats in a row. */
export const timeoutMs = (nodeCount: number): number => 4 * intervalMs(nodeCount)
