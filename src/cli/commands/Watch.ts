/**
 * `watch`: prints the values of a cluster on NATS, and then follows it by long polling.
 */
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Cluster from "../client/Cluster.ts"
import { Fingerprints } from "../client/Fingerprints.ts"
import * as ValueLines from "../client/ValueLines.ts"

/** How long a node holds a request while it has nothing new. It is well below the timeout of a request. */
const longPollMs = 3000

/** The pause before the next request to a node that does not hold requests (before 0.3.0), or after a failure. */
const pollInterval = "200 millis"

/** The pages of one node's values, for as long as it answers. */
const follow = (client: Cluster.Client, node: string) =>
  Stream.unfold(
    0,
    Effect.fnUntraced(function* (after) {
      const [elapsed, { messages, next }] = yield* Effect.timed(
        Cluster.readPage(client, node, { after, wait_ms: longPollMs })
      )
      // A node that has fewer values than before has restarted, and may have another order.
      if (next < after) return [[], 0] as const
      if (messages.length === 0 && Duration.toMillis(elapsed) < longPollMs / 2) yield* Effect.sleep(pollInterval)
      return [messages, next] as const
    })
  )

/** The pages of one node after another. Each begins with its first value. */
const followAny = (client: Cluster.Client, node: string | undefined) => {
  let lastWarning: string | undefined
  const warn = ({ message }: { readonly message: string }) => {
    const isRepeat = message === lastWarning
    lastWarning = message
    return isRepeat ? Effect.void : Effect.logWarning(message)
  }
  return Stream.unwrap(Effect.map(Cluster.pickNode(client, node), (name) => follow(client, name))).pipe(
    Stream.tap(() => Effect.sync(() => (lastWarning = undefined))),
    Stream.catch((error) => Stream.fromEffectDrain(Effect.andThen(warn(error), Effect.sleep(pollInterval)))),
    Stream.forever
  )
}

/** The subcommand. */
export const watch = Command.make("watch", Cluster.flags, ({ node, ...options }) =>
  Cluster.withClient(
    options,
    Effect.fnUntraced(function* (client) {
      // A cluster that is not there at the start is an error; later, it is waited for.
      yield* Cluster.pickNode(client, node)
      const printed = new Fingerprints(`${yield* Random.nextInt} `)
      yield* ValueLines.print(Stream.map(followAny(client, node), (page) => page.filter((value) => printed.add(value))))
    })
  )
).pipe(
  Command.withDescription(
    "Prints the values of a cluster on NATS, one a line, as JSON, and then each new one when a node has learned it. " +
      "If that node ends, another one is asked."
  )
)
