/**
 * A cluster of this project: `serve`, or applications with `join` where writes are watched.
 */
import { fileURLToPath } from "node:url"
import * as Effect from "effect/Effect"
import { cluster } from "../../../nats/Servers.ts"
import { emptyFolder } from "../../../process/Executable.ts"
import * as Nodes from "../Nodes.ts"
import * as Processes from "../Processes.ts"
import type { StartOptions } from "./System.ts"

// Bundle.mjs puts the bundles of a command and of its programs into one folder.
const member = fileURLToPath(new URL("Member.mjs", import.meta.url))

/** Starts a server and nodes with journals. `watched` is the part whose writes go to the watcher. */
export const startNodes = Effect.fnUntraced(function* (
  { dist, nodeCount, watcher }: StartOptions,
  watched: "map" | "set"
) {
  const { pid, url } = yield* Processes.natsServer()
  const data = yield* emptyFolder
  const names = Nodes.nodeNames(nodeCount)
  const pids = yield* Effect.forEach(names, (name, node) => {
    if (watcher === undefined) return Nodes.serve({ dist, url, name, data })
    const onLine = (line: string) => {
      const [key = "", atMs] = line.split(" ")
      watcher(node, key, Number(atMs))
    }
    return Processes.start(process.execPath, [member, dist, url, cluster, name, data, watched], { onLine })
  })
  const client = yield* Nodes.client(url)
  yield* client.untilReady(names)
  return { client, pids: [pid, ...pids] }
})
