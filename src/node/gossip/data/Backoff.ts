/**
 * Exponential backoff of digest comparisons, as in Trickle (RFC 6206).
 * - The interval doubles each time a peer's digest is equal.
 * - A new item resets the interval to its base. It never postpones a comparison that is already scheduled, or else busy
 *   clients would postpone it for ever.
 * - Getting no answer does not lengthen the interval, because the digest or the answer may have been lost.
 * - A node that has received nothing from any peer for a long time may be partitioned. It compares at the base interval
 *   until a peer's message arrives.
 */

/** All times are in ms of the meeting clock. */
export interface Backoff {
  /** The present interval, as a multiple of the base interval. */
  readonly factor: number
  /** When the next comparison is due. */
  readonly dueMs: number
  /** When a message from any peer last arrived. */
  readonly peerSeenMs: number
}

/** The longest interval, as a multiple of the base interval. */
export const maxFactor = 32
/**
 * After this many base intervals without a message from any peer, a node may be partitioned. The limit is eight of the
 * longest intervals. A healthy, idle node receives nothing for that long one time in 3,000. For four of the longest
 * intervals, it would be one time in 55.
 */
export const silenceIntervals = 8 * maxFactor

/** Starts at the base interval. */
export const start = (nowMs: number, baseMs: number): Backoff => ({
  factor: 1,
  dueMs: nowMs + baseMs,
  peerSeenMs: nowMs
})

/**
 * Goes back to the base interval, because the node has learned something new. The next comparison may come sooner than
 * it was scheduled, but not later.
 */
export const reset = (backoff: Backoff, nowMs: number, baseMs: number): Backoff => {
  const dueMs = Math.min(backoff.dueMs, nowMs + baseMs)
  return backoff.factor === 1 && backoff.dueMs === dueMs ? backoff : { ...backoff, factor: 1, dueMs }
}

/** A host's list had an equal digest. At the base interval, that replaces this node's own comparison. */
export const onEqualList = (backoff: Backoff, nowMs: number, baseMs: number): Backoff =>
  backoff.factor === 1 ? start(nowMs, baseMs) : backoff

/** Resets to the base interval, with the next comparison within `delayMs`. */
export const startWithin = (nowMs: number, baseMs: number, delayMs: number): Backoff =>
  start(nowMs, Math.min(baseMs, delayMs))

/**
 * Doubles the interval, because a peer's digest was equal, and postpones the next comparison. At the longest interval
 * the comparison is not postponed. Otherwise a peer that compares often would keep this node from ever sending its
 * digest, and that peer would never get the equal digest that makes it back off too.
 */
export const increase = (backoff: Backoff, nowMs: number, baseMs: number): Backoff => {
  const factor = Math.min(2 * backoff.factor, maxFactor)
  const dueMs = nowMs + factor * baseMs
  return { factor, dueMs: factor > backoff.factor ? dueMs : Math.min(backoff.dueMs, dueMs), peerSeenMs: nowMs }
}

/** Records that a message from some peer has arrived. */
export const markPeerSeen = ({ dueMs, factor }: Backoff, nowMs: number): Backoff => ({
  factor,
  dueMs,
  peerSeenMs: nowMs
})

/**
 * Schedules the next comparison after this node has sent its digest. A node that may be partitioned compares at the
 * base interval until a peer's message arrives.
 */
export const onSent = (backoff: Backoff, nowMs: number, baseMs: number): Backoff => {
  const mayBePartitioned = nowMs - backoff.peerSeenMs > silenceIntervals * baseMs
  return { ...backoff, dueMs: nowMs + (mayBePartitioned ? baseMs : backoff.factor * baseMs) }
}
