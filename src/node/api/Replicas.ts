/**
 * Reads a node's replicas together: the set and, if the node has one, the map. The status and the metrics report on
 * both.
 */
import { name as setName } from "../replication/Component.ts"
import type { State } from "../replication/State.ts"
import * as Delivery from "../replication/Delivery.ts"
import * as LastCopy from "../replication/LastCopy.ts"
import * as Protocol from "../replication/Protocol.ts"
import * as Slices from "../runtime/contract/Slices.ts"
import type { State as Node } from "../runtime/step/State.ts"

/** The name under which the service registers the map's component. */
export const mapName = "map"

/** The part of the map component's state that this module reads. */
export interface MapState {
  readonly replication: State
}

/** The state of the protocol that replicates the set; undefined if the node has no set. */
export const setIn = ({ slices }: Node): State | undefined =>
  Slices.get<State | undefined>(slices, { name: setName, initial: undefined })

/** The state of the protocol that replicates the map; undefined if the node has no map. */
export const mapIn = ({ slices }: Node): State | undefined =>
  Slices.get<MapState | undefined>(slices, { name: mapName, initial: undefined })?.replication

const replicasIn = (node: Node): ReadonlyArray<State> =>
  [setIn(node), mapIn(node)].filter((state) => state !== undefined)

/** How many writes may not have reached another node. */
export const unconfirmedCount = (node: Node): number =>
  replicasIn(node).reduce((sum, state) => sum + Protocol.unconfirmedCount(state), 0)

/** For how long the oldest unconfirmed write has been waiting, in ms. `nowMs` is a time of `Env.now`. */
export const lagMs = (node: Node, nowMs: number): number =>
  Math.max(0, ...replicasIn(node).map((state) => Protocol.lagMs(state, Math.floor(nowMs))))

/** For a node that has ended without a disk: how many writes may be lost because it could not shut down gracefully. */
export const undrainedCount = (node: Node): number =>
  replicasIn(node).reduce((sum, state) => sum + Delivery.undrainedCount(state), 0)

/** For a node that has ended without a disk: how many keys and values it drops that may exist nowhere else. */
export const droppedCounts = (node: Node): { readonly keys: number; readonly values: number } => {
  const peerCount = (node.identity?.nodes.length ?? 1) - 1
  // If the transport has ended the node in the middle of its drain, a peer that looked ready may not have the data.
  const isDrainCutShort = node.health?.isDraining === true
  const count = (state: State | undefined): number =>
    state !== undefined && (isDrainCutShort || LastCopy.isDropped(state, peerCount)) ? state.gossip.store.size : 0
  return { keys: count(mapIn(node)), values: count(setIn(node)) }
}
