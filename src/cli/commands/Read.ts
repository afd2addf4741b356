/**
 * `read`: prints the values of the set.
 */
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Cluster from "../client/Cluster.ts"
import * as Listing from "../client/Listing.ts"
import * as Output from "../client/Output.ts"

/** The subcommand. */
export const read = Command.make("read", Cluster.flags, (options) =>
  Cluster.withClient(options, (client) =>
    Listing.requireCurrent(client.values, (pages) => Output.printValues(Stream.map(pages, ({ values }) => values)))
  )
).pipe(
  Command.withDescription(
    "Prints the values of the set as one node knows them, one JSON value per line. To restore the values, pipe this output into 'broadcast -'. The exit code is 3 if the node is not current, so that values may be missing."
  )
)
