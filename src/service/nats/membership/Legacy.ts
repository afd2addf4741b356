/**
 * What the membership does for peers of earlier versions. Those before 0.4.0 are not on the ring: they send every heartbeat to all nodes,
 * and expect the same.
 */
import * as Heartbeats from "../../Heartbeats.ts"
import * as Members from "./Members.ts"
import type { Description } from "./Messages.ts"

/** Whether such a peer is a member. */
export const hasPeers = ({ offRing }: Members.Members): boolean => offRing.length > 0

/** Whether they would miss a heartbeat after a silence of this length. */
export const needHeartbeat = (members: Members.Members, silenceMs: number): boolean =>
  hasPeers(members) && silenceMs > Heartbeats.intervalMs(Members.size(members))

/** After how long a silence they give up on each other. */
export const timeoutMs = (members: Members.Members): number => Heartbeats.timeoutMs(Members.size(members))

/** Whether a peer is older than 0.5.0. It echoes no question, so its heartbeats are believed without one. */
export const lacksHandshake = ({ timeout_ms }: Description): boolean => timeout_ms === undefined

/** Whether a peer is older than 0.3.0. It does not say whether it has caught up. */
export const isBeforeMap = ({ current }: Description): boolean => current === undefined

/** What a peer replicates. Those before 0.3.0 name nothing, and have only the set. */
export const componentsOf = ({ components = ["gossip"] }: Description): ReadonlyArray<string> => components
