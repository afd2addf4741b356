/**
 * Gossip fanout in one file: a node stores each new value, and forwards it once, to K random peers.
 *
 * The handlers below are pure, because `Node.run(parts)` does the rest (paths are under src/node/runtime):
 *
 * - The stdio loop is a Stream of lines (loop/Node.ts). Schema decodes each line into the tagged union `Request`.
 * - `State` lives in the node's `Ref` (step/State.ts), and its `step` runs inside `Ref.modify`.
 * - Randomness and output are injected services: `env.random` is Effect's `Random`, and `Transport` sends what a step
 *   returns. serve.ts provides stdio. fanout.test.ts provides a seed and an in-memory network.
 *
 * Fanout alone misses some nodes, even without faults. The full node, `Gossip.layer`, adds meetings and anti-entropy to
 * reach those nodes.
 */
import * as Arr from "effect/Array"
import * as Chunk from "effect/Chunk"
import * as Context from "effect/Context"
import type * as Effect from "effect/Effect"
import * as HashSet from "effect/HashSet"
import * as Layer from "effect/Layer"
import * as Order from "effect/Order"
import * as Schema from "effect/Schema"
import * as Component from "maelstrom-gossip/node/Component"
import * as Output from "maelstrom-gossip/node/Output"
import * as Message from "maelstrom-gossip/protocol/Message"
import { key, Value } from "maelstrom-gossip/protocol/Value"

const K = 2

const Gossip = Message.body("gossip", { messages: Schema.Array(Value) })

/** What the node handles. The library answers `init`, and refuses what does not decode. */
const Request = Message.union(
  Message.body("broadcast", { message: Value }),
  Message.body("read", {}),
  Message.body("topology", {}),
  Message.body("gossip_stats", {}),
  Gossip
)

/** What it sends. The library adds `msg_id` and `in_reply_to`. */
const Sent = Message.union(
  Message.body("broadcast_ok", {}),
  Message.body("read_ok", { messages: Schema.Array(Value) }),
  Message.body("topology_ok", {}),
  Message.body("gossip_stats_ok", {
    broadcasts_received: Schema.Int,
    gossip_messages_sent: Schema.Int,
    messages_per_op: Schema.Finite,
    unique_messages: Schema.Int
  }),
  Gossip
)
const { reply, send } = Output.of<typeof Sent.Type>()

interface State {
  /** The `key` of each value: its canonical JSON. */
  readonly seen: HashSet.HashSet<string>
  /** The values, oldest first. */
  readonly log: Chunk.Chunk<Value>
  readonly broadcasts: number
  readonly gossipSent: number
}
const initial: State = { seen: HashSet.empty(), log: Chunk.empty(), broadcasts: 0, gossipSent: 0 }

/** The next state, and the messages to send. */
type Step = Component.Step<State, typeof Sent.Type>

/** Samples without replacement: shuffles the candidates by random keys, and takes the first K. */
const samplePeers = (source: Message.NodeId, { nodes, random, self }: Component.Env): ReadonlyArray<Message.NodeId> => {
  const candidates = nodes.filter((node) => node !== self && node !== source)
  return Arr.sortWith(candidates, () => random.nextDoubleUnsafe(), Order.Number).slice(0, K)
}

/** Stores and forwards only the values that are new, which is why gossip ends. */
const spread = (state: State, values: ReadonlyArray<Value>, source: Message.NodeId, env: Component.Env): Step => {
  const distinct = new Map(values.map((value) => [key(value), value]))
  const fresh = [...distinct.values()].filter((value) => !HashSet.has(state.seen, key(value)))
  if (fresh.length === 0) return [state, []]

  const seen = Arr.reduce(fresh, state.seen, (set, value) => HashSet.add(set, key(value)))
  const log = Chunk.appendAll(state.log, Chunk.fromIterable(fresh))
  const forwards = samplePeers(source, env).map((peer) => send(peer, { type: "gossip", messages: fresh }))
  return [{ ...state, seen, log, gossipSent: state.gossipSent + forwards.length }, forwards]
}

const statistics = ({ broadcasts, gossipSent, seen }: State): typeof Sent.Type => ({
  type: "gossip_stats_ok",
  broadcasts_received: broadcasts,
  gossip_messages_sent: gossipSent,
  messages_per_op: broadcasts === 0 ? 0 : gossipSent / broadcasts,
  unique_messages: HashSet.size(seen)
})

/** One handler for each member of `Request`. With one missing, this does not compile. */
const step = (state: State, input: Component.Input<typeof Request.Type>, env: Component.Env): Step => {
  if (input._tag !== "Received") return [state, []]
  return Request.match(input.message, {
    broadcast: ({ message }) => {
      const [next, forwards] = spread(state, [message], input.from, env)
      return [{ ...next, broadcasts: next.broadcasts + 1 }, [...forwards, reply({ type: "broadcast_ok" })]]
    },
    gossip: ({ messages }) => spread(state, messages, input.from, env),
    read: () => [state, [reply({ type: "read_ok", messages: Chunk.toReadonlyArray(state.log) })]],
    // Any node may be a peer, so the suggested neighbours are ignored.
    topology: () => [state, [reply({ type: "topology_ok" })]],
    gossip_stats: () => [state, [reply(statistics(state))]]
  })
}

/** The service through which other layers read the state. */
export class Fanout extends Context.Service<Fanout, { readonly state: Effect.Effect<State> }>()("example/Fanout") {}

export const parts = Layer.effect(
  Fanout,
  Component.register({ name: "fanout", requests: Request, sends: Sent, initial, step })
)
