/**
 * The timing of heartbeats that go to all nodes, as version 0.3.0 has fixed it. Its nodes expect it of the membership
 * and of announcements.
 */

/** One a second, or fewer in a large cluster. */
export const intervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** A sender is given up when four in a row are missing. */
export const timeoutMs = (nodeCount: number): number => 4 * intervalMs(nodeCount)
