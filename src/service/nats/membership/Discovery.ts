/**
 * Discovery: decides when a node that has connected may assume that it knows all its peers, or that it has none. It counts rounds of probes
 * rather than time, so a pause of the node proves nothing.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Members from "./Members.ts"
import type { Message } from "./Messages.ts"

/** The evidence, since the last connect, of whether other nodes are running. */
export interface Discovery {
  readonly rounds: number
  /** How many members there are according to the last reliable peer that has answered. It is 1 if nobody subscribes, and at first infinite. */
  readonly clusterSize: number
  /** Whether this is the first discovery of the process. Only that waits for what is on the disks of starting nodes. */
  readonly isFirst: boolean
  /** Nodes that are not members yet: the first process that has said so, and the round in which it last did. */
  readonly starting: ReadonlyMap<NodeId, { readonly process: string | undefined; readonly round: number }>
}

/**
 * After a server has restarted, its other clients take 3 rounds to reconnect, and its routes to other servers, which
 * are dialled once a second, are up within 6. A heartbeat comes within 6 too, and a silence of 20 is a stall.
 */
const roundsFor = { reconnect: 3, route: 6, heartbeat: 6, stall: 20 }

/** A connection was established. */
export const begin = (isFirst: boolean): Discovery => ({
  rounds: 0,
  clusterSize: Infinity,
  isFirst,
  starting: new Map()
})

/** Such a node would conclude for good that its cluster is new, so it asks once more when the routes are up. */
const isInInitialSync = (members: Members.Members): boolean =>
  Members.get(members, members.self)?.initial_sync_done === false

/** The server says that nobody subscribes to heartbeats. */
export const onNoResponders = (discovery: Discovery, members: Members.Members): Discovery =>
  discovery.rounds < (isInInitialSync(members) ? roundsFor.route : roundsFor.reconnect)
    ? discovery
    : { ...discovery, clusterSize: 1 }

/**
 * A node says that it is starting. A crash loop must not make the wait endless. So a new process does not renew it, and
 * after `roundsFor.stall` rounds a new name begins one only if it may have data. Journals are kept by name, so a
 * loop under new names has none.
 */
export const onStarting = (
  discovery: Discovery,
  node: NodeId,
  { has_data, process }: typeof Message.cases.starting.Type
): Discovery => {
  const { isFirst, rounds, starting } = discovery
  const known = starting.get(node)
  const renews = known === undefined ? has_data !== false || rounds < roundsFor.stall : known.process === process
  if (!isFirst || !renews) return discovery
  return { ...discovery, starting: new Map(starting).set(node, { process, round: rounds }) }
}

/** The starting nodes. They are awaited only if no current peer has answered, as in the cold start of a cluster. */
export const awaited = (discovery: Discovery | undefined, members: Members.Members): ReadonlyArray<NodeId> => {
  if (discovery?.clusterSize !== Infinity) return []
  return [...discovery.starting].flatMap(([node, { round }]) =>
    Members.get(members, node) === undefined && discovery.rounds - round < roundsFor.stall ? [node] : []
  )
}

/** Whether the node asks all others again in this round. */
export const isAsking = (discovery: Discovery, members: Members.Members): boolean =>
  Members.size(members) === 1 ||
  awaited(discovery, members).length > 0 ||
  (isInInitialSync(members) && discovery.rounds === roundsFor.route)

/** Whether discovery is over, if so many of the members have answered. */
export const isComplete = (discovery: Discovery, members: Members.Members, answeredCount: number): boolean => {
  if (awaited(discovery, members).length > 0) return false
  const withPeers = isInInitialSync(members) ? roundsFor.route + 1 : roundsFor.heartbeat
  return (
    answeredCount >= discovery.clusterSize ||
    discovery.rounds >= (Members.size(members) > 1 ? withPeers : roundsFor.stall)
  )
}
