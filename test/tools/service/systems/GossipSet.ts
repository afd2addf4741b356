/**
 * This project's set, with `{k, v}` as the value.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Nodes from "../Nodes.ts"
import { startNodes } from "./GossipNodes.ts"
import type { System } from "./System.ts"

const decodeEntries = Schema.decodeUnknownEffect(Schema.Array(Schema.Struct({ k: Schema.String })))

export const gossipSet: System = {
  name: "gossip",
  describe: Effect.succeed(
    "the nodes and one nats-server. A write is acknowledged after an fsync at one node. " +
      "It is seen through `learned`, in the process that is the node."
  ),
  start: Effect.fnUntraced(function* (options) {
    const { client, pids } = yield* startNodes(options, "set")
    return {
      pids,
      put: (node, k, v) => client.add(Nodes.nodeName(node), { k, v }),
      count: (node) => client.count(Nodes.nodeName(node)),
      keys: (node) =>
        client.read(Nodes.nodeName(node)).pipe(
          Effect.flatMap(decodeEntries),
          Effect.map((entries) => entries.map(({ k }) => k))
        )
    }
  })
}
