/**
 * Broadcast with handlers and a `Ref`: a node answers its client at once. In the background, it sends the value to
 * every other node, and retries until that node acknowledges it.
 *
 * Survives partitions, loss, duplication, reordering and pauses. A crash loses the node's values and its retries.
 */
import * as Effect from "effect/Effect"
import * as HashSet from "effect/HashSet"
import * as Layer from "effect/Layer"
import * as Ref from "effect/Ref"
import * as Schedule from "effect/Schedule"
import * as Handler from "maelstrom-gossip/node/Handler"
import * as Rpc from "maelstrom-gossip/node/Rpc"
import { Broadcast, BroadcastOk, Read, ReadOk, Topology, TopologyOk } from "maelstrom-gossip/protocol/Broadcast"
import type { Value } from "maelstrom-gossip/protocol/Value"

/** A broadcast is idempotent, so it may be retried after any error. */
const deliver = (peer: string, message: Value) =>
  Rpc.call(peer, { type: "broadcast", message }, { sends: Broadcast, reply: BroadcastOk }).pipe(
    Effect.retry(Schedule.spaced("100 millis")),
    Effect.tapCause(Effect.logError)
  )

const handlers = (values: Ref.Ref<HashSet.HashSet<Value>>) =>
  Layer.mergeAll(
    Handler.layer({
      request: Broadcast,
      sends: [BroadcastOk],
      handle: Effect.fnUntraced(function* ({ message }, { nodes, received, reply, self }) {
        yield* Ref.update(values, HashSet.add(message))
        const peers = nodes.includes(received.from) ? [] : nodes.filter((node) => node !== self)
        // These fibers belong to the node, and so outlive the request.
        for (const peer of peers) yield* Effect.forkScoped(deliver(peer, message))
        return [reply({ type: "broadcast_ok" })]
      })
    }),
    Handler.layer({
      request: Read,
      sends: [ReadOk],
      handle: (_, { reply }) => Effect.map(Ref.get(values), (all) => [reply({ type: "read_ok", messages: [...all] })])
    }),
    Handler.layer({
      request: Topology,
      sends: [TopologyOk],
      handle: (_, { reply }) => Effect.succeed([reply({ type: "topology_ok" })])
    })
  )

// The `Ref` is made when the layer is built, so each node has its own.
export const parts = Layer.unwrap(Effect.map(Ref.make(HashSet.empty<Value>()), handlers))
