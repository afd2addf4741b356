/**
 * Gossip fanout: a node forwards each new value to K random peers, and these peers do the same.
 *
 * transitions/Forwarding.ts wraps this with batching and bookkeeping. Fanout alone may miss some nodes. Meetings and
 * anti-entropy reach those nodes.
 */
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import type { Env } from "../runtime/parts/Component.ts"
import type { Merged, Replica } from "./data/Replica.ts"
import type { Selection } from "./Peers.ts"

/** Is a value new? Store it, and send it to K random peers other than its sender. */
export const gossip = (node: Gossiper, { sender, values }: Rumor, fanout: number, env: Env): Gossiped => {
  const merged = node.store.merge(values, node.maxHeapBytes)
  if (merged.fresh.length === 0 || fanout === 0) return { merged, sendTo: [], selection: node.selection }

  const [sendTo, selection] = node.selection.take(fanout, sender, env)
  return { merged, sendTo, selection }
}

/** What a node needs to gossip. */
export interface Gossiper {
  /** The values that it knows. */
  readonly store: Replica
  /** New values that would make the store larger than this are dropped. */
  readonly maxHeapBytes: number
  /** Draws peers without replacement, and never the node itself. */
  readonly selection: Selection
}

/** Values, and where they come from. */
export interface Rumor {
  readonly values: ReadonlyArray<Value>
  /** The peer that has sent them; undefined for a client. */
  readonly sender: NodeId | undefined
}

/** The node's next store and selection, and the peers to which the fresh values go. */
export interface Gossiped {
  readonly merged: Merged
  readonly sendTo: ReadonlyArray<NodeId>
  readonly selection: Selection
}
