/**
 * Maelstrom's `lww-kv`: a last-write-wins key-value store, which may lose writes.
 *
 * It has two replicas, each with a Lamport clock. Before every request, a random replica is merged into a random
 * replica, possibly itself: for each key, the higher timestamp wins. Then the request is applied to a random replica.
 * So reads may be stale and non-monotonic, and `cas` does not guard against writes at the other replica. As in
 * Maelstrom, `create_if_not_exists` is ignored: a `cas` of a missing key is error 20.
 *
 * That is how Maelstrom documents the service. Its actual implementation discards the result of each merge.
 * `serviceUnmerged` does the same, and is what the command `test` runs.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as HashMap from "effect/HashMap"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import type * as Random from "effect/Random"
import { key as textOf, type Value } from "../protocol/Value.ts"
import * as KeyValue from "./KeyValue.ts"
import * as Kv from "./Kv.ts"
import * as Service from "./Service.ts"

/**
 * A value and the Lamport timestamp of its write.
 *
 * @category models
 * @since 0.1.0
 */
export interface Entry {
  readonly value: Value
  readonly at: number
}

/**
 * One copy of the store.
 *
 * @category models
 * @since 0.1.0
 */
export interface Replica {
  /** The Lamport timestamp of the next write. */
  readonly clock: number
  /** The entries, indexed by the canonical JSON of their keys. */
  readonly entries: HashMap.HashMap<string, Entry>
}

/**
 * Both replicas.
 *
 * @category models
 * @since 0.1.0
 */
export type State = readonly [Replica, Replica]

const empty: Replica = { clock: 0, entries: HashMap.empty() }

/**
 * Merges two replicas by last write wins. On equal timestamps, the first replica wins.
 *
 * @category merging
 * @since 0.1.0
 */
export const merge = (one: Replica, other: Replica): Replica => ({
  clock: Math.max(one.clock, other.clock),
  entries: HashMap.reduce(one.entries, other.entries, (merged, entry, key) => {
    const theirs = HashMap.get(merged, key)
    return Option.isSome(theirs) && theirs.value.at > entry.at ? merged : HashMap.set(merged, key, entry)
  })
})

const apply = (replica: Replica, request: KeyValue.Request): readonly [Replica, KeyValue.Reply] => {
  const { clock, entries } = replica
  const text = textOf(request.key)
  const current = Option.getOrUndefined(HashMap.get(entries, text))?.value
  const { reply, written } = KeyValue.respond(
    current,
    request.type === "cas" ? { ...request, create_if_not_exists: false } : request
  )
  if (written === undefined) return [replica, reply]
  return [{ clock: clock + 1, entries: HashMap.set(entries, text, { value: written, at: clock }) }, reply]
}

const randomReplica = (random: Random.Random): 0 | 1 => (random.nextDoubleUnsafe() < 0.5 ? 0 : 1)

const withReplica = (replicas: State, index: 0 | 1, replica: Replica): State =>
  index === 0 ? [replica, replicas[1]] : [replicas[0], replica]

const applyToRandomReplica = (
  state: State,
  request: KeyValue.Request,
  random: Random.Random
): readonly [State, KeyValue.Reply] => {
  const index = randomReplica(random)
  const [replica, reply] = apply(state[index], request)
  return [withReplica(state, index, replica), reply]
}

/**
 * The server side, as Maelstrom documents it.
 *
 * @category instances
 * @since 0.1.0
 */
export const service = Service.make({
  name: "lww-kv",
  requests: KeyValue.Requests,
  initial: [empty, empty],
  step: (state: State, { body }, random): readonly [State, KeyValue.Reply] => {
    const source = randomReplica(random)
    const target = randomReplica(random)
    return applyToRandomReplica(withReplica(state, target, merge(state[source], state[target])), body, random)
  }
})

/**
 * The server side, as Maelstrom implements it: merges are discarded, so a write never leaves its replica.
 *
 * @category instances
 * @since 0.2.0
 */
export const serviceUnmerged = Service.make({
  name: "lww-kv",
  requests: KeyValue.Requests,
  initial: [empty, empty],
  step: (state: State, { body }, random) => applyToRandomReplica(state, body, random)
})

/**
 * The client of `lww-kv`. Keys and values are any JSON; `Kv.schema` gives them types.
 *
 * Its `cas` never creates a key. So `createIfAbsent` and `update` fail with `KeyDoesNotExist` on a missing key: `write`
 * it first.
 *
 * @category services
 * @since 0.1.0
 */
export class LwwKv extends Context.Service<LwwKv, Kv.Kv<Value, Value>>()("maelstrom-gossip/services/LwwKv") {
  /** Calls the service over the network. */
  static readonly layer = Layer.effect(LwwKv, Kv.make(service.name))
  /**
   * A private in-memory service, initially empty, for tests of at most one node. It takes its randomness from `Random`.
   * `TestCluster` and the simulator share one service among all nodes: use `layer` there.
   */
  static readonly layerMemory = Layer.provide(LwwKv.layer, Service.layerRpc(service))
}
