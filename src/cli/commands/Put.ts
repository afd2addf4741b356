/**
 * `put`: sets a key of the map.
 */
import * as Effect from "effect/Effect"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Cluster from "../client/Cluster.ts"
import * as Input from "../client/Input.ts"
import * as Flags from "../flags/Flags.ts"
import * as TtlFlag from "../flags/TtlFlag.ts"
import * as Process from "../Process.ts"

/** The subcommand. */
export const put = Command.make(
  "put",
  {
    ...Cluster.flags,
    ttlMs: TtlFlag.make("The time to live, before which the key does not expire"),
    isText: Cluster.toggle("text", "Takes the value as plain text, and stores it as a JSON string"),
    file: Flag.withDescription(Flags.singleText("file", "file"), "Reads the value from this file"),
    key: Input.keyArgument,
    argument: Argument.String("VALUE").pipe(
      Argument.withDescription("Any JSON, or - for standard input"),
      Argument.withDefault(undefined)
    )
  },
  Effect.fnUntraced(function* ({ argument, file, isText, key, ttlMs, ...options }) {
    yield* Input.checkKey(key)
    if (argument !== undefined && file !== undefined) {
      return yield* Process.usage("--file: has the value; leave out either it or VALUE")
    }
    if (argument !== undefined && argument !== "-") {
      const value = isText ? argument : yield* Input.parseArgument(argument, ", or with --text; --file reads a file")
      return yield* Cluster.withClient(options, (client) => client.put({ key, value, ttlMs }))
    }
    const source = argument ?? file
    if (source === undefined) {
      return yield* Process.usage("VALUE: is missing; give it, or - for standard input, or --file")
    }
    const text = yield* Input.readText(source)
    yield* Cluster.withClient(
      options,
      Effect.fnUntraced(function* (client) {
        const value = yield* Input.parseFile(source, isText ? JSON.stringify(text) : text, client.limit)
        yield* client.put({ key, value, ttlMs })
      })
    )
  })
).pipe(
  Command.withDescription(
    "Sets a key of the map. Over NATS, it replaces the key's values at all nodes that answer, and exits once those nodes have the new value."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} put --nats nats://m1 --cluster shop block/203.0.113.9 '{"why": "abuse"}' --ttl 1h`,
      description: "for an hour"
    },
    {
      command: `${Process.executablePath()} put --url http://localhost:8080 --text colour blue`,
      description: "plain text, at a node's HTTP port"
    }
  ])
)
