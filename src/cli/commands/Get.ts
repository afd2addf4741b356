/**
 * `get`: prints the value of a key of the map.
 */
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Words from "../../node/text/Words.ts"
import * as Absence from "../client/Absence.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Input from "../client/Input.ts"
import * as Output from "../client/Output.ts"
import * as Process from "../Process.ts"

/** The subcommand. */
export const get = Command.make(
  "get",
  {
    ...Cluster.flags,
    isRaw: Cluster.toggle("raw", "Prints a string without quotes and escapes"),
    withConflicts: Cluster.toggle(
      "conflicts",
      "Prints the value with its version, and then the values and versions of concurrent writes, one JSON object per line"
    ),
    key: Input.keyArgument
  },
  Effect.fnUntraced(function* ({ isRaw, key, withConflicts, ...options }) {
    yield* Input.checkKey(key)
    if (isRaw && withConflicts) {
      return yield* Process.usage("--raw: prints one value; leave out either it or --conflicts")
    }
    const { entries, isCurrent, omitted } = yield* Cluster.withClient(options, (client) => client.get(key)).pipe(
      Effect.catchTag("Failed", ({ message }) => new Process.NoResult({ message }))
    )
    const [entry] = entries
    const advice = "too large for a NATS message; --url reads it at a node's HTTP port"
    if (entry === undefined) {
      if (omitted > 0) return yield* new Process.NoResult({ message: `the value of ${Output.json(key)} is ${advice}` })
      return yield* isCurrent
        ? new Process.Failed({ message: `there is no key ${Output.json(key)}` })
        : Absence.unproven(key)
    }
    if (isRaw && typeof entry.value === "string") {
      // A text that ends with a line feed gets no second one, so that a file comes back as it was.
      return yield* Output.print(Stream.succeed([entry.value.replace(/\n$/, "")]), yield* Output.escapeForTerminal)
    }
    yield* Output.print(Stream.succeed(withConflicts ? entries : [entry.value]), Output.json)
    if (withConflicts && omitted > 0) {
      return yield* new Process.NoResult({
        message: `${Words.plural(omitted, "more version", "more versions")} not printed: all together are ${advice}`
      })
    }
  })
).pipe(
  Command.withDescription(
    "Prints the value of a key of the map, as JSON. The exit code is 1 if there is no such key, and 3 if no node could say whether the key exists."
  )
)
