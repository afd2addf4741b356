/**
 * `list`: prints the keys of a cluster on NATS.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Stream from "effect/Stream"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import type { Entry } from "../../service/map/Messages.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Calls from "../../service/client/map/Calls.ts"
import * as Nodes from "../../service/client/map/Nodes.ts"
import * as ValueLines from "../client/ValueLines.ts"

/** Keys are sorted the same way on all nodes, so paging can fail over to any of them. */
const pages = (client: Cluster.Client, node: string | undefined, prefix: string) => {
  const read = Nodes.reader(client, node)
  return Stream.paginate<string | undefined, ReadonlyArray<Entry>, Nodes.Failure>(undefined, (after) =>
    Effect.map(
      read((name, isFollowUp) => Calls.list(client, name, { prefix, after }, isFollowUp || after !== undefined)),
      ({ entries, next }) => [[entries], Option.fromUndefinedOr(next)]
    )
  )
}

/** The subcommand. */
export const list = Command.make(
  "list",
  {
    ...Cluster.flags,
    prefix: Argument.String("PREFIX").pipe(
      Argument.withDescription("Lists only the keys with this prefix"),
      Argument.withDefault("")
    )
  },
  ({ node, prefix, ...options }) =>
    Cluster.withClient(options, (client) => ValueLines.print(pages(client, node, prefix)))
).pipe(
  Command.withDescription(
    "Prints the keys of a cluster on NATS in order, with their values and versions, one JSON object per line."
  )
)
