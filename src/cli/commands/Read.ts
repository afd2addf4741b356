/**
 * `read`: prints the values of a cluster on NATS.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Cluster from "../client/Cluster.ts"
import * as ValueLines from "../client/ValueLines.ts"

const pages = (client: Cluster.Client, node: string) =>
  Stream.unfold(0, (after) =>
    Effect.map(Cluster.readPage(client, node, { after }), ({ messages, next }) =>
      messages.length === 0 ? undefined : ([messages, next] as const)
    )
  )

/** The subcommand. */
export const read = Command.make("read", Cluster.flags, ({ node, ...options }) =>
  Cluster.withClient(options, (client) =>
    Effect.flatMap(Cluster.pickNode(client, node), (name) =>
      ValueLines.print(pages(client, name), ValueLines.formatPlain)
    )
  )
).pipe(
  Command.withDescription(
    "Prints one node's values of a cluster on NATS, one JSON value per line. broadcast - accepts this output."
  )
)
