/**
 * The ways in which the process of a node can fail. `Failure` explains them.
 */

/** All causes, for the schema of a saved run. */
export const failureCauses = ["spawn", "timeout", "exit", "signal", "protocol"] as const

/** How the process of a node failed. */
export type FailureCause = (typeof failureCauses)[number]
