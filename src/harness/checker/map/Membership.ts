/**
 * The timing guarantees of the membership protocol, in ms.
 */

/** The interval between heartbeats: one second. Without a broker, it grows in clusters of more than 100 nodes. */
export const heartbeatIntervalMs = (nodeCount: number): number => Math.max(1000, 10 * nodeCount)

/** After this many intervals of silence, a lease has run out. */
export const missedHeartbeats = 4

/** How long a node on a broker may be unresponsive before its peers declare it dead, by default. */
export const defaultFailureTimeoutMs = 4500

/** How many nodes get each node's heartbeats. */
export const watcherCount = 3

/**
 * The longest time that a node on a broker takes to detect a dead peer: the failure timeout, a last round of probes,
 * and a moment to notify its components.
 */
export const detectionMs = 6000

/**
 * The longest time after a fault until two nodes list each other as members again. It allows 5 s between two resyncs of
 * the membership, and three heartbeats that show the same difference between the lists.
 */
export const healMs = 8000
