/**
 * `get`: prints the value of a key of a cluster on NATS.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Cluster from "../client/Cluster.ts"
import * as Calls from "../../service/client/map/Calls.ts"
import * as Key from "../client/Key.ts"
import * as Nodes from "../../service/client/map/Nodes.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

/** The subcommand. */
export const get = Command.make(
  "get",
  {
    ...Cluster.flags,
    withConflicts: Flags.toggle(
      "conflicts",
      "Prints the value with its version, and then those of concurrent writes, one JSON object per line"
    ).parser,
    key: Key.argument
  },
  Effect.fnUntraced(function* ({ key, node, withConflicts, ...options }) {
    yield* Key.check(key)
    const { conflicts, entry } = yield* Cluster.withClient(options, (client) =>
      Nodes.reader(client, node)((name, isFollowUp) => Calls.get(client, name, key, isFollowUp))
    ).pipe(Effect.catchTag("Failed", ({ message }) => new Process.NoResult({ message })))
    if (entry === null) return yield* new Process.Failed({ message: `there is no key ${ValueLines.format(key)}` })
    yield* ValueLines.print(Stream.succeed(withConflicts ? [entry, ...conflicts] : [entry.value]))
  })
).pipe(
  Command.withDescription(
    "Prints the value of a key of a cluster on NATS, as JSON. The exit code is 1 if there is no such key, and 3 if no node could be asked."
  )
)
