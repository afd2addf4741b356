/**
 * `watch`: prints the values of the set or the keys of the map, and then follows them.
 */
import * as Effect from "effect/Effect"
import * as Random from "effect/Random"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import type { Client } from "../../service/client/Client.ts"
import { Fingerprints } from "../../service/client/Fingerprints.ts"
import * as Cluster from "../client/Cluster.ts"
import * as Output from "../client/Output.ts"
import * as Flags from "../flags/Flags.ts"
import * as Process from "../Process.ts"

const printEachOnce = Effect.fnUntraced(function* (pages: Client["watchValues"]) {
  const printed = new Fingerprints(`${yield* Random.nextInt} `)
  yield* Output.printValues(Stream.map(pages, (page) => page.filter((value) => printed.add(value))))
})

/** The subcommand. */
export const watch = Command.make(
  "watch",
  {
    ...Cluster.flags,
    prefix: Flags.singleText("prefix", "text").pipe(
      Flag.withDescription(`Watches the keys with this prefix instead of the set; "" for all keys`)
    )
  },
  ({ prefix, ...options }) =>
    Cluster.withClient(options, (client) =>
      prefix === undefined ? printEachOnce(client.watchValues) : Output.print(client.watch(prefix), Output.json)
    )
).pipe(
  Command.withDescription(
    "Prints the values of the set, one JSON value per line, and then each new one as a node learns it. " +
      "With --prefix, it watches keys of the map: it prints each existing key as a put, and then every put, removal and expiry. " +
      "If the watched node stops, the command fails over to another node, or waits for the node to return."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} watch --nats nats://m1 --cluster shop --prefix block/`,
      description: "a blocklist"
    }
  ])
)
