/**
 * The statuses of a node in rounds, which are Demers's susceptible, infective and removed.
 */

/** The node is not active yet. A dead node keeps this status. */
export const lacking = 0
/** The node pushes the value, or answers requests for it. */
export const active = 1
/** The node has the value, but no longer sends it. */
export const stopped = 2

/** A set of statuses: bit s stands for the status s. */
export type StatusSet = number

/** The set of these statuses. */
export const statusSetOf = (...statuses: ReadonlyArray<number>): StatusSet =>
  statuses.reduce((set, status) => set | (1 << status), 0)
