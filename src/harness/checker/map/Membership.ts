/**
 * The times that the membership of a cluster promises, in ms.
 */

/** A second, or longer in a large cluster. */
export const heartbeatIntervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** After this many intervals of silence a peer has failed. */
export const missedHeartbeats = 4

/** How many nodes get each node's heartbeats. */
export const watcherCount = 3

/** A node has noticed a peer's silence by then: it looks once an interval, and takes a moment to tell its parts. */
export const detectionMs = (nodeCount: number): number => (missedHeartbeats + 2) * heartbeatIntervalMs(nodeCount)

/** Two nodes know each other again this long after a fault: 5 s between two resyncs, and three heartbeats that show the same difference. */
export const healMs = 8000
