/**
 * The share of messages that a fault affects.
 */

/** Why this cannot be a share; undefined if it can. */
export const flawOf = (share: number): string | undefined =>
  share >= 0 && share <= 1 ? undefined : `share is ${share}; it must be from 0 to 1`
