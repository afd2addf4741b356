/**
 * Exponential backoff of comparisons, as in Trickle (RFC 6206).
 *
 * The interval doubles with every peer whose digest is equal, and anything new resets it. So does a long silence, for as long as it
 * lasts: a node that hears from nobody may be partitioned. Silence never makes a node back off, because a lost message is silent too.
 * Only a comparison postpones the next one: if news did, busy clients would postpone it for ever.
 */

/** All times are in ms of the meeting clock. */
export interface Backoff {
  /** The present interval, as a multiple of the base interval. */
  readonly factor: number
  /** When the next comparison is due. */
  readonly dueMs: number
  /** When a peer was last heard from. */
  readonly peerSeenMs: number
}

/** The longest interval, as a multiple of the base interval. */
export const maxFactor = 32
/**
 * After this many base intervals without a message from any peer, a node may be partitioned. At the longest interval, a healthy node
 * hears nothing for four of them one time in 55, and for eight one time in 3,000.
 */
export const silenceIntervals = 8 * maxFactor

/** Starts at the base interval. */
export const start = (nowMs: number, baseMs: number): Backoff => ({
  factor: 1,
  dueMs: nowMs + baseMs,
  peerSeenMs: nowMs
})

/** Something new was learned: back to the base interval. The next comparison may come sooner than before, but not later. */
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
 * A peer's digest was equal. The next comparison is postponed, but not at the longest interval: a peer that compares often would
 * postpone it for ever, and never back off itself because nobody compares with it.
 */
export const increase = (backoff: Backoff, nowMs: number, baseMs: number): Backoff => {
  const factor = Math.min(2 * backoff.factor, maxFactor)
  const dueMs = nowMs + factor * baseMs
  return { factor, dueMs: factor > backoff.factor ? dueMs : Math.min(backoff.dueMs, dueMs), peerSeenMs: nowMs }
}

/** This node's digest, or an equal one, has gone to all nodes. They need one at short intervals to stay current, so there is no further backoff. */
export const afterPublish = (nowMs: number, baseMs: number): Backoff => ({
  factor: 2,
  dueMs: nowMs + 2 * baseMs,
  peerSeenMs: nowMs
})

/** A peer was heard from. */
export const markPeerSeen = ({ dueMs, factor }: Backoff, nowMs: number): Backoff => ({
  factor,
  dueMs,
  peerSeenMs: nowMs
})

/** A comparison was sent. A node that may be partitioned compares at the base interval until it hears from a peer. */
export const onSent = (backoff: Backoff, nowMs: number, baseMs: number): Backoff => {
  const mayBePartitioned = nowMs - backoff.peerSeenMs > silenceIntervals * baseMs
  return { ...backoff, dueMs: nowMs + (mayBePartitioned ? baseMs : backoff.factor * baseMs) }
}
