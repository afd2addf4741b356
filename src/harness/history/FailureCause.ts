/**
 * The ways in which the process of a node can fail. `Failure` explains them.
 */

/** All of them, for the schema of a saved run. */
export const failureCauses = ["spawn", "timeout", "exit", "signal", "protocol"] as const

/** One of them. */
export type FailureCause = (typeof failureCauses)[number]
