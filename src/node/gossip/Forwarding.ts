/**
 * The forwarding policy, as a service: it decides for each new value of the set how far the value is forwarded.
 *
 * Without a policy, a node forwards every new value to K random peers. With one, you can limit a value's hops, forward
 * with a probability, or choose K by the value. A policy only forwards: meetings (gossip rounds) and anti-entropy still
 * reach the nodes that it leaves out. A policy has no state, so write a protocol such as Plumtree as a component.
 *
 * @module
 * @since 0.11.0
 */
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import * as Schema from "effect/Schema"
import * as Compiled from "../protocol/Compiled.ts"
import { assertJson } from "../protocol/JsonCheck.ts"
import * as JsonParse from "../protocol/JsonParse.ts"
import * as Message from "../protocol/Message.ts"
import { Value } from "../protocol/Value.ts"
import type { Env } from "../runtime/parts/Component.ts"

/**
 * A new value that the node has stored, and is about to forward.
 *
 * @category models
 * @since 0.11.0
 */
export interface Rumor<Header> {
  readonly value: Value
  /** The peer that has sent the value; undefined for a client. */
  readonly sender: Message.NodeId | undefined
  /** The header that came with the value. Undefined if there was none, or if it does not fit the policy's schema. */
  readonly header: Header | undefined
  /**
   * K, the node's present setting `fanout`, which may be 0. If the node's `Peers` have no `hosts`, as with
   * `Peers.layerTopology`, it is the number of nodes, so that the value goes to all neighbours.
   */
  readonly fanout: number
}

/**
 * Where a value goes, and with which header.
 *
 * @category models
 * @since 0.11.0
 */
export interface Decision<Header> {
  /**
   * How many peers the service `Peers` chooses, or a list of nodes. A fraction is rounded up. From a list, the node
   * drops itself, the sender, repeats, and names that are not members of the cluster.
   */
  readonly peers: number | ReadonlyArray<Message.NodeId>
  /** The header that the policy at those peers gets with the value. Default: none. */
  readonly header?: Header | undefined
}

/**
 * A forwarding policy.
 *
 * @category models
 * @since 0.11.0
 */
export interface Policy<Header = never> {
  /** The schema of the header, which travels in the field `header` of `gossip`. Default: the policy has no header. */
  readonly header?: Schema.Codec<Header, unknown>
  /**
   * Decides about one value. It must be pure, and take randomness from `env.random`. An exception, a negative number,
   * NaN, or a header that does not encode is a defect. The node then keeps the value, but does not forward it.
   */
  readonly forward: (rumor: Rumor<NoInfer<Header>>, env: Env) => Decision<NoInfer<Header>>
}

/**
 * A policy whose headers are JSON, as they are on the wire.
 *
 * @category models
 * @since 0.11.0
 */
export interface WirePolicy {
  readonly forward: (rumor: Rumor<unknown>, env: Env) => Decision<Value>
}

/** A header without a schema would be dropped silently, and the policy would take every value for a client's. */
const NoHeader = Schema.Never.annotate({ message: "the policy has no schema for a header: add the field `header`" })

const decodeValue = Schema.decodeUnknownSync(Value)

/** Wraps a policy in the codec of its header. The header is treated as any field of a message: a Set becomes a list. */
const toWire = <Header>(policy: Policy<Header>): WirePolicy => {
  const schema: Schema.Codec<Header, unknown> = policy.header ?? NoHeader
  const Body = Message.body("gossip", { header: schema })
  const decodeBody = Compiled.decode(Body)
  const encodeBody = Compiled.encode(Body)
  const decode = (header: unknown): Header | undefined => {
    const body = header === undefined ? undefined : decodeBody({ type: "gossip", header })
    return body instanceof Compiled.DecodeFailure ? undefined : body?.header
  }
  const encode = (header: Header): Value => {
    const encoded = encodeBody({ type: "gossip", header })["header"]
    assertJson(encoded, "header")
    // The copy drops undefined members. A peer would refuse the values too if their header were nested too deeply.
    return decodeValue(JsonParse.parse(JSON.stringify(encoded)))
  }
  return {
    forward: (rumor, env) => {
      const { header, peers } = policy.forward({ ...rumor, header: decode(rumor.header) }, env)
      return { peers, header: header === undefined ? undefined : encode(header) }
    }
  }
}

/**
 * The forwarding policy of the set. The map ignores it.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import * as Schema from "effect/Schema"
 * import { Forwarding, Gossip, Scenario, Simulation } from "maelstrom-gossip"
 *
 * // A value travels at most three hops. Meetings bring it to the other nodes.
 * const HopLimit = Forwarding.Forwarding.layer({
 *   header: Schema.Int,
 *   forward: ({ fanout, header: hops = 0 }) => ({ peers: hops < 3 ? fanout : 0, header: hops + 1 })
 * })
 *
 * const parts = Layer.provide(Gossip.Gossip.layer, HopLimit)
 * const { verdict } = await Effect.runPromise(Simulation.simulate({ scenario: Scenario.defaults, parts }))
 * assert.equal(verdict.valid, true)
 * ```
 *
 * @category services
 * @since 0.11.0
 */
export class Forwarding extends Context.Service<Forwarding, WirePolicy>()("maelstrom-gossip/gossip/Forwarding") {
  /** Makes the layer of a policy. Provide it to `Gossip.layer`. */
  static readonly layer = <Header = never>(policy: Policy<Header>): Layer.Layer<Forwarding> =>
    Layer.succeed(Forwarding, toWire(policy))
}
