/**
 * The times that the membership of a cluster promises, in ms.
 */

/**
 * On a broker, a node sends a heartbeat every second. The owner of leases sends them less often in a cluster of more
 * than 100.
 */
export const heartbeatIntervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** After this many intervals of silence, a lease has run out. */
export const missedHeartbeats = 4

/** For how long a node on a broker may be silent, unless it has asked for longer. */
export const defaultFailureTimeoutMs = 4500

/** How many nodes get each node's heartbeats. */
export const watcherCount = 3

/**
 * A node on a broker has noticed a peer's silence by then: after the failure timeout, a last round of probes, and a
 * moment to tell its parts.
 */
export const detectionMs = 6000

/**
 * Two nodes know each other again this long after a fault: 5 s between two resyncs, and three heartbeats that show the
 * same difference.
 */
export const healMs = 8000
