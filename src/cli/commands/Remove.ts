/**
 * `remove`: removes a key of a cluster on NATS.
 */
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Words from "../../node/text/Words.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Key from "../client/Key.ts"
import * as Write from "../../service/client/map/Write.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Process from "../Process.ts"

/** The subcommand. */
export const remove = Command.make(
  "remove",
  { ...Cluster.flags, key: Key.argument },
  Effect.fnUntraced(function* ({ key, node, ...options }) {
    yield* Key.check(key)
    const owners = yield* Cluster.withClient(options, (client) => Write.remove(client, node, key))
    if (owners.length === 0) return
    return yield* new Process.Failed({
      message: `${ValueLines.format(key)} stays: it is announced by ${Words.shortList(owners)}, and goes when it is withdrawn there or that process ends`
    })
  })
).pipe(
  Command.withDescription(
    "Removes a key of a cluster on NATS, with its values at all nodes that answer. A missing key is not an error."
  )
)
