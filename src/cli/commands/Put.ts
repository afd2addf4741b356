/**
 * `put`: sets a key of a cluster on NATS.
 */
import * as Effect from "effect/Effect"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Ttl from "../../service/map/Ttl.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Key from "../client/Key.ts"
import * as Write from "../../service/client/map/Write.ts"
import * as ValueInput from "../client/ValueInput.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const ttl = Flags.last(Flag.String("ttl")).pipe(
  Flag.withMetavar("time"),
  Flag.mapEffect((text): Effect.Effect<number | undefined, ReturnType<typeof Flags.invalid>> => {
    const ms = Ttl.parseMs(text)
    return ms === undefined ? Effect.fail(Flags.invalid("ttl", `must be ${Ttl.expected}`)) : Effect.succeed(ms)
  }),
  Flag.withDefault(undefined),
  Flag.withDescription(`The time to live; the key never expires earlier: ${Ttl.expected} (never)`)
)

/** The subcommand. */
export const put = Command.make(
  "put",
  {
    ...Cluster.flags,
    ttlMs: ttl,
    key: Key.argument,
    text: Argument.String("VALUE").pipe(Argument.withDescription("Any JSON, or - for the JSON on standard input"))
  },
  Effect.fnUntraced(function* ({ key, node, text, ttlMs, ...options }) {
    yield* Key.check(key)
    const value = yield* text === "-" ? ValueInput.readInput : ValueInput.parseArgument(text)
    yield* Cluster.withClient(options, (client) => Write.put(client, node, { key, value, ttlMs }))
  })
).pipe(
  Command.withDescription(
    "Sets a key of a cluster on NATS, and replaces its values at all nodes that answer. It exits once these have the write."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} put --nats nats://m1 --cluster shop block/203.0.113.9 '{"why": "abuse"}' --ttl 1h`,
      description: "for an hour"
    }
  ])
)
