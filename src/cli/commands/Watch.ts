/**
 * `watch`: prints the values or the keys of a cluster on NATS, and then follows it by long polling.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Cluster from "../client/Cluster.ts"
import { Fingerprints } from "../../service/client/Fingerprints.ts"
import * as LongPoll from "../../service/client/LongPoll.ts"
import * as MapWatch from "../../service/client/map/Watch.ts"
import * as ValueLines from "../client/ValueLines.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

/** The pages of one node's values, for as long as it answers. */
const follow = (client: Cluster.Client, node: string) =>
  Stream.unfold(
    0,
    Effect.fnUntraced(function* (after) {
      const { messages, next } = yield* LongPoll.paced(
        Cluster.readPage(client, node, { after, wait_ms: LongPoll.waitMs }),
        (page) => page.messages.length === 0
      )
      // A node that has fewer values than before has restarted, and may have another order.
      return next < after ? ([[], 0] as const) : ([messages, next] as const)
    })
  )

const watchValues = Effect.fnUntraced(function* (client: Cluster.Client, node: string | undefined) {
  const pick = Cluster.pickNode(client, node)
  // An unreachable cluster is an error only at the start; later failures are retried.
  yield* pick
  const printed = new Fingerprints(`${yield* Random.nextInt} `)
  const pages = LongPoll.forever(Stream.unwrap(Effect.map(pick, (name) => follow(client, name))))
  yield* ValueLines.print(
    Stream.map(pages, (page) => page.filter((value) => printed.add(value))),
    ValueLines.formatPlain
  )
})

/** The subcommand. */
export const watch = Command.make(
  "watch",
  {
    ...Cluster.flags,
    prefix: Flags.last(Flag.String("prefix")).pipe(
      Flag.withMetavar("text"),
      Flag.withDescription(`Watches the keys with this prefix instead of the set; "" for all keys`),
      Flag.optional
    )
  },
  ({ node, prefix, ...options }) =>
    Cluster.withClient(options, (client) =>
      Option.isSome(prefix) ? ValueLines.print(MapWatch.changes(client, node, prefix.value)) : watchValues(client, node)
    )
).pipe(
  Command.withDescription(
    "Prints the values of a cluster on NATS, one JSON value per line, and then each new one as a node learns it. " +
      "With --prefix it prints keys: a put for each existing one, and then puts, removals and expiries. " +
      "If its node stops, it fails over to another."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} watch --nats nats://m1 --cluster shop --prefix block/`,
      description: "a blocklist"
    }
  ])
)
