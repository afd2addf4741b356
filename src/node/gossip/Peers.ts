/**
 * Peer sampling, as a service: it chooses the peers that a node sends to.
 *
 * By default any node may send to any other. A node then chooses at random by walking through a shuffled list of its
 * peers, called a ring. To choose in another way, provide your own {@link Selection} as the service {@link Peers}. A
 * selection is part of the node's state, so it must be immutable.
 *
 * @module
 * @since 0.1.0
 */
import * as Context from "effect/Context"
import * as Layer from "effect/Layer"
import type { Env } from "../runtime/parts/Component.ts"
import type { NodeId } from "../protocol/Message.ts"
import * as Hosts from "./Hosts.ts"
import * as NodeIndex from "./data/NodeIndex.ts"
import * as Ring from "./data/Ring.ts"
import * as Sample from "./data/Sample.ts"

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
   * Chooses `count` distinct peers, and returns them with the next selection. It never chooses the node itself or
   * `except`, and returns fewer than `count` peers only if there are no others. All randomness must come from
   * `env.random`.
   */
  readonly take: (
    count: number,
    except: NodeId | undefined,
    env: Env
  ) => readonly [peers: ReadonlyArray<NodeId>, selection: Selection]
  /** Returns the selection to use after the node has received a `topology` message. */
  readonly withTopology: (topology: Topology, env: Env) => Selection
  /**
   * Returns the selection to use after a membership change. `env.nodes` has the members after the change. Default: the
   * selection stays as it is.
   */
  readonly withMembers?: (env: Env) => Selection
  /**
   * Chooses the hosts (coordinators) of the meeting (gossip round) that begins at time `begin`. It returns `count`
   * nodes, which may include this node, and should return the same nodes at every node. Default: this node takes no
   * part in meetings.
   */
  readonly hosts?: ((begin: number, count: number, env: Env) => ReadonlyArray<NodeId>) | undefined
}

const rendezvousHosts: Selection["hosts"] = (begin, count, { nodes }) => Hosts.of(nodes, begin, count)

/** The neighbours that are members, in the order of the members. */
const membersAmong = (neighbours: ReadonlyArray<NodeId>, members: ReadonlyArray<NodeId>): ReadonlyArray<NodeId> => {
  const indices = NodeIndex.of(members)
  return neighbours
    .map((node) => indices.get(node))
    .filter((index) => index !== undefined)
    .toSorted((a, b) => a - b)
    .map((index) => members[index] ?? "")
}

/**
 * The most peers that are shuffled into a ring. A lap around more peers would hardly ever end, and shuffling them would
 * dominate the node's running time. So with more peers, each choice is an independent sample.
 */
const maxShuffledPeers = 1000

/** Samples peers from a shuffled ring. A class, because a new instance is made for nearly every message sent. */
class RingSelection implements Selection {
  /** The nodes to choose from while there is no ring; undefined for all of `env.nodes`. */
  readonly candidates: ReadonlyArray<NodeId> | undefined
  /** Undefined until the first choice, and permanently if there are too many peers. */
  readonly ring: Ring.Ring | undefined
  /** How many peers have been chosen without a ring. The next sample is rotated by as many places. */
  readonly sampledCount: number
  readonly followsTopology: boolean
  /** The topology's neighbours; undefined before there is a topology, or if it is ignored. */
  readonly neighbours: ReadonlyArray<NodeId> | undefined
  readonly hosts: Selection["hosts"]

  constructor(
    followsTopology: boolean,
    neighbours?: ReadonlyArray<NodeId>,
    candidates?: ReadonlyArray<NodeId>,
    ring?: Ring.Ring,
    sampledCount = 0
  ) {
    this.candidates = candidates
    this.ring = ring
    this.sampledCount = sampledCount
    this.followsTopology = followsTopology
    this.neighbours = neighbours
    // A node that may send only to its neighbours cannot take part in meetings, which need all-to-all links.
    this.hosts = followsTopology ? undefined : rendezvousHosts
  }

  take(count: number, except: NodeId | undefined, env: Env) {
    const { candidates = env.nodes } = this
    if (this.ring === undefined && candidates.length - 1 > maxShuffledPeers) {
      const sample = Sample.take(candidates, env.self, count, except, env.random, this.sampledCount)
      const sampledCount = this.sampledCount + sample.length
      const next = new RingSelection(this.followsTopology, this.neighbours, this.candidates, undefined, sampledCount)
      return [sample, next] as const
    }
    const [peers, ring] = Ring.take(this.ring ?? Ring.make(candidates, env.self), count, except, env.random)
    return [peers, new RingSelection(this.followsTopology, this.neighbours, undefined, ring)] as const
  }

  withTopology(topology: Topology, env: Env): Selection {
    if (!this.followsTopology) return this
    const neighbours = Object.hasOwn(topology, env.self) ? topology[env.self] : undefined
    return new RingSelection(true, neighbours ?? []).withMembers(env)
  }

  withMembers(env: Env): Selection {
    const { followsTopology, neighbours } = this
    const candidates = neighbours === undefined ? env.nodes : membersAmong(neighbours, env.nodes)
    return new RingSelection(followsTopology, neighbours, candidates)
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
  /** Chooses at random among all nodes, and ignores the topology. */
  static readonly layer = Layer.succeed(Peers, new RingSelection(false))

  /**
   * Chooses at random among the node's neighbours in the topology, or among all nodes until a topology is known.
   * Neighbours that are not members of the cluster are ignored. A node with this layer takes no part in meetings.
   */
  static readonly layerTopology = Layer.succeed(Peers, new RingSelection(true))
}
