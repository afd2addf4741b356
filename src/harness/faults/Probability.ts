/**
 * Validation of the probability with which a fault affects a message.
 */

/** An error message if `share` is not a probability; otherwise undefined. */
export const invalidReason = (share: number): string | undefined =>
  share >= 0 && share <= 1 ? undefined : `share is ${share}; it must be from 0 to 1`
