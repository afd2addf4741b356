/**
 * Peer sampling, as a service: it chooses the peers that a node sends to.
 *
 * By default any node may send to any other, and a shuffled ring makes the choice random. To choose otherwise, provide
 * another layer. A selection is part of the node's state, so it must be immutable.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import type { Env } from "../runtime/parts/Component.ts"
import type { NodeId } from "../protocol/Message.ts"
import * as Hosts from "./Hosts.ts"
import * as Ring from "./data/Ring.ts"

/**
 * Each node's neighbours, as in a `topology` message.
 *
 * @category models
 * @since 0.1.0
 */
export type Topology = Readonly<Record<string, ReadonlyArray<NodeId>>>

/**
 * The state of a peer sampler. Immutable: each choice returns the next state.
 *
 * @category models
 * @since 0.1.0
 */
export interface Selection {
  /**
   * Chooses `count` distinct peers, never the node itself and never `except`; fewer only if there are no more. Also
   * returns the next selection. All randomness comes from `env.random`.
   */
  readonly take: (
    count: number,
    except: NodeId | undefined,
    env: Env
  ) => readonly [peers: ReadonlyArray<NodeId>, selection: Selection]
  /** The selection once the topology is known. */
  readonly withTopology: (topology: Topology, env: Env) => Selection
  /** The selection after a membership change; the new members are in `env.nodes`. Default: unchanged. */
  readonly withMembers?: (env: Env) => Selection
  /**
   * Chooses the hosts (coordinators) of the meeting that begins at time `begin`: `count` nodes, which may include this
   * one, and the same at every node. Undefined: this node takes no part in meetings.
   */
  readonly hosts?: ((begin: number, count: number, env: Env) => ReadonlyArray<NodeId>) | undefined
}

const rendezvousHosts: Selection["hosts"] = (begin, count, { nodes }) => Hosts.of(nodes, begin, count)

/** Samples peers from a shuffled ring. A class, because a new instance is made for nearly every message sent. */
class RingSelection implements Selection {
  /**
   * Undefined until the first choice, because a node does not know its peers when it is created. That choice is among
   * all nodes.
   */
  readonly ring: Ring.Ring | undefined
  readonly followsTopology: boolean
  /** The topology's neighbours; undefined before there is a topology, or if it is ignored. */
  readonly neighbours: ReadonlySet<NodeId> | undefined
  readonly hosts: Selection["hosts"]

  constructor(ring: Ring.Ring | undefined, followsTopology: boolean, neighbours?: ReadonlySet<NodeId>) {
    this.ring = ring
    this.followsTopology = followsTopology
    this.neighbours = neighbours
    // A node that may send only to its neighbours cannot take part in meetings, which need all-to-all links.
    this.hosts = followsTopology ? undefined : rendezvousHosts
  }

  take(count: number, except: NodeId | undefined, env: Env) {
    const [peers, next] = Ring.take(this.ring ?? Ring.make(env.nodes, env.self), count, except, env.random)
    return [peers, next === this.ring ? this : new RingSelection(next, this.followsTopology, this.neighbours)] as const
  }

  withTopology(topology: Topology, env: Env): Selection {
    if (!this.followsTopology) return this
    return new RingSelection(
      undefined,
      true,
      new Set(Object.hasOwn(topology, env.self) ? topology[env.self] : [])
    ).withMembers(env)
  }

  withMembers(env: Env): Selection {
    const { followsTopology, neighbours } = this
    const candidates = neighbours === undefined ? env.nodes : env.nodes.filter((node) => neighbours.has(node))
    return new RingSelection(Ring.make(candidates, env.self), followsTopology, neighbours)
  }
}

/**
 * The peer sampler that a node starts with, before it knows its identity.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import { Gossip, Hosts, Peers, Scenario, Settings, Simulation } from "maelstrom-gossip"
 *
 * // Forwards to the next nodes in the list of all nodes. Every node hosts meetings in its turn.
 * const successors: Peers.Selection = {
 *   take: (count, except, { nodes, self }) => {
 *     const at = nodes.indexOf(self)
 *     const others = [...nodes.slice(at + 1), ...nodes.slice(0, at)].filter((node) => node !== except)
 *     return [others.slice(0, count), successors]
 *   },
 *   hosts: (begin, count, { nodes }) => Hosts.of(nodes, begin, count),
 *   withTopology: () => successors
 * }
 *
 * const parts = Gossip.Gossip.layerNoDeps.pipe(
 *   Layer.provide([Layer.succeed(Peers.Peers, successors), Settings.Settings.layer({ fanout: 1 })])
 * )
 *
 * const program = Effect.gen(function* () {
 *   const { verdict } = yield* Simulation.simulate({ scenario: Scenario.defaults, parts })
 *   assert.equal(verdict.valid, true)
 * })
 *
 * await Effect.runPromise(program)
 * ```
 *
 * @category services
 * @since 0.1.0
 */
export class Peers extends Context.Service<Peers, Selection>()("maelstrom-gossip/gossip/Peers") {
  /** Samples all nodes, from a shuffled ring; the topology is ignored. */
  static readonly layer = Layer.succeed(Peers, new RingSelection(undefined, false))

  /**
   * Samples the topology's neighbours, from a shuffled ring; all nodes until a topology is known. Names that are not
   * members of the cluster are ignored.
   */
  static readonly layerTopology = Layer.succeed(Peers, new RingSelection(undefined, true))
}
