/**
 * Discovery: decides when a node that has connected may assume that it knows all its peers, or that it has none. It counts rounds of probes
 * rather than time, so a pause of the node proves nothing.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Members from "./Members.ts"

/** The evidence, since the last connect, of whether other nodes are running. */
export interface Discovery {
  readonly rounds: number
  /** How many members there are according to the last reliable peer that has answered. It is 1 if nobody subscribes, and at first infinite. */
  readonly clusterSize: number
  /** Nodes that are not members yet, because they replay their journals, and the round in which each last said so. */
  readonly starting: ReadonlyMap<NodeId, number>
}

/** After a server has restarted, its other clients take 3 rounds to reconnect. A heartbeat comes within 6, and a silence of 20 is a stall. */
const roundsFor = { reconnect: 3, heartbeat: 6, stall: 20 }

/** A connection was established. */
export const start: Discovery = { rounds: 0, clusterSize: Infinity, starting: new Map() }

/** The server says that nobody subscribes to heartbeats. */
export const onNoResponders = (discovery: Discovery): Discovery =>
  discovery.rounds < roundsFor.reconnect ? discovery : { ...discovery, clusterSize: 1 }

/** A starting node is awaited only if no current peer has answered, as in the cold start of a whole cluster. */
const awaitsStart = ({ clusterSize, rounds, starting }: Discovery, members: Members.Members): boolean =>
  clusterSize === Infinity &&
  [...starting].some(([node, round]) => Members.get(members, node) === undefined && rounds - round < roundsFor.stall)

/** Whether the node asks all others again in each round. */
export const isAsking = (discovery: Discovery, members: Members.Members): boolean =>
  Members.size(members) === 1 || awaitsStart(discovery, members)

/** Whether discovery is over, if so many of the members have answered. */
export const isComplete = (discovery: Discovery, members: Members.Members, answeredCount: number): boolean =>
  !awaitsStart(discovery, members) &&
  (answeredCount >= discovery.clusterSize ||
    discovery.rounds >= (Members.size(members) > 1 ? roundsFor.heartbeat : roundsFor.stall))
