/**
 * `read`: prints the values of the set.
 */
import * as Command from "effect/cli/Command"
import * as Cluster from "../client/Cluster.ts"
import * as Output from "../client/Output.ts"

/** The subcommand. */
export const read = Command.make("read", Cluster.flags, (options) =>
  Cluster.withClient(options, ({ values }) => Output.printValues(values))
).pipe(
  Command.withDescription(
    "Prints the values of the set as one node knows them, one JSON value per line. To restore the values, pipe this output into 'broadcast -'."
  )
)
