/**
 * What the membership protocol does for peers that run earlier versions. Peers before 0.4.0 are not on the ring: they
 * send every heartbeat to all nodes, and expect all nodes to do the same.
 */
import * as Heartbeats from "../../Heartbeats.ts"
import * as Members from "./Members.ts"
import type { Description } from "./Messages.ts"

/** Whether some member runs a version before 0.4.0. */
export const hasPeers = ({ offRing }: Members.Members): boolean => offRing.length > 0

/** Whether some member before 0.4.0 would miss a heartbeat if this node sent none to all for `silenceMs`. */
export const needHeartbeat = (members: Members.Members, silenceMs: number): boolean =>
  hasPeers(members) && silenceMs > Heartbeats.intervalMs(Members.size(members))

/** The failure timeout that nodes before 0.4.0 use. */
export const timeoutMs = (members: Members.Members): number => Heartbeats.timeoutMs(Members.size(members))

/**
 * Whether a peer runs a version before 0.5.0. Such a peer does not echo challenges, so its heartbeats are accepted
 * without a challenge.
 */
export const lacksHandshake = ({ timeout_ms }: Description): boolean => timeout_ms === undefined

/** Whether a peer runs a version before 0.3.0. Such a peer does not say whether it has caught up. */
export const isBeforeMap = ({ current }: Description): boolean => current === undefined

/** The components that a peer replicates. Peers before 0.3.0 do not list their components, and have only the set. */
export const componentsOf = ({ components = ["gossip"] }: Description): ReadonlyArray<string> => components
