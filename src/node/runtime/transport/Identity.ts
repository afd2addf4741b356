/** Who a node is, and who its peers are. */
import type { NodeId } from "../../protocol/Message.ts"
import type { Link, Peer } from "../cluster/Link.ts"

/**
 * The node's name and the cluster's members. Either they come once, from `init`, or the transport reports them, and
 * reports them again after each change.
 *
 * @category models
 * @since 0.1.0
 */
export interface Identity {
  readonly self: NodeId
  /** All nodes of the cluster, this one included, in the order given. */
  readonly nodes: ReadonlyArray<NodeId>
  /**
   * The state of the connection to the other nodes. It is present only if the transport tracks the cluster's membership
   * itself, as the NATS transport does.
   *
   * @since 0.3.0
   */
  readonly link?: Link | undefined
}

/** What the peers say about themselves. Empty if the transport does not report that. */
export const peersOf = (identity: Identity | undefined): ReadonlyArray<Peer> => [
  ...(identity?.link?.peers?.values() ?? [])
]
