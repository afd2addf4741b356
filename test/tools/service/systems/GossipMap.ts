/**
 * This project's map.
 */
import * as Effect from "effect/Effect"
import * as Schema from "effect/Schema"
import * as Nodes from "../Nodes.ts"
import { startNodes } from "./GossipNodes.ts"
import type { System } from "./System.ts"

const PutOk = Schema.Struct({ type: Schema.Literal("map_put_ok") })
const StatusOk = Schema.Struct({ map: Schema.Struct({ keys: Schema.Int }) })
const ListOk = Schema.Struct({
  entries: Schema.Array(Schema.Struct({ key: Schema.String })),
  next: Schema.optionalKey(Schema.String)
})

const subjectOf = (node: number) => Nodes.subjectOf(Nodes.nodeName(node))

export const gossipMap: System = {
  name: "map",
  describe: Effect.succeed("the same nodes, with `map_put`. A write is seen through `map.watch`."),
  start: Effect.fnUntraced(function* (options) {
    const { client, pids } = yield* startNodes(options, "map")
    const { requester } = client
    const requestPut = requester(PutOk)
    const requestStatus = requester(StatusOk)
    const requestPage = requester(ListOk)
    return {
      pids,
      put: (node, key, value) => requestPut(subjectOf(node), JSON.stringify({ type: "map_put", key, value })),
      count: (node) => Effect.map(requestStatus(subjectOf(node), Nodes.statusRequest), ({ map }) => map.keys),
      keys: Effect.fnUntraced(function* (node) {
        const keys: Array<string> = []
        for (let after: string | undefined; ;) {
          const { entries, next } = yield* requestPage(subjectOf(node), JSON.stringify({ type: "map_list", after }))
          keys.push(...entries.map(({ key }) => key))
          if (next === undefined) return keys
          after = next
        }
      })
    }
  })
}
