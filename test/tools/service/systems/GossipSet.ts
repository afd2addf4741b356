/**
 * This project's set, with `{k, v}` as the value: `serve`, or applications with `join` where writes are watched.
 */
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import { cluster } from "../../../nats/Servers.ts"
import { emptyFolder } from "../../../process/Executable.ts"
import * as Nodes from "../Nodes.ts"
import * as Processes from "../Processes.ts"
import type { System } from "./System.ts"

// Run.mjs puts the bundles of a command and of its programs into one folder.
const member = fileURLToPath(new URL("Member.mjs", import.meta.url))

const decodeEntries = Schema.decodeUnknownEffect(Schema.Array(Schema.Struct({ k: Schema.String })))

export const gossipSet: System = {
  name: "gossip",
  describe: Effect.succeed(
    "the nodes and one nats-server. A write is acknowledged after an fsync at one node. " +
      "It is seen through `learned`, in the process that is the node."
  ),
  start: Effect.fnUntraced(function* ({ dist, nodeCount, watcher }) {
    const { pid, url } = yield* Processes.natsServer()
    const data = yield* emptyFolder
    const names = Nodes.nodeNames(nodeCount)
    const pids = yield* Effect.forEach(names, (name, node) => {
      if (watcher === undefined) return Nodes.serve({ dist, url, name, data })
      const onLine = (line: string) => {
        const [key = "", atMs] = line.split(" ")
        watcher(node, key, Number(atMs))
      }
      return Processes.start(process.execPath, [member, dist, url, cluster, name, data], { onLine })
    })
    const client = yield* Nodes.client(url)
    yield* client.untilReady(names)
    return {
      pids: [pid, ...pids],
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
