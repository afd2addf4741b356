/**
 * Discovery: decides when a node that has connected may assume that it knows all its peers, or that it has none. It
 * counts rounds of probes (see FailureDetector.ts) rather than time, so that a node that was paused does not mistake
 * the pause for a lack of answers.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"
import * as Members from "./Members.ts"
import type { Message } from "./Messages.ts"

/** The evidence, since the last connect, of whether other nodes are running. */
export interface Discovery {
  readonly rounds: number
  /**
   * The number of members, as reported by the last ready peer whose count this node trusts. It is infinite until such a
   * peer has answered, and 1 if the NATS server reports that nobody subscribes to heartbeats.
   */
  readonly clusterSize: number
  /**
   * Whether this is the first discovery of the process. Only the first one waits for nodes that are still replaying
   * their journals.
   */
  readonly isFirst: boolean
  /**
   * The nodes that have sent `starting`. For each: the first process that sent it under this name, and the round in
   * which that process last sent it.
   */
  readonly starting: ReadonlyMap<NodeId, { readonly process: string; readonly round: number }>
}

/**
 * How many rounds to allow for each of these. A round takes 250 ms.
 *
 * - `reconnect`: for the other clients of a restarted NATS server to reconnect.
 * - `route`: for a restarted NATS server to restore its routes to the other servers, which are dialled once a second.
 * - `heartbeat`: for a heartbeat of a live peer to arrive.
 * - `stall`: for any message to arrive; after that, the node stops waiting.
 */
const roundsFor = { reconnect: 3, route: 6, heartbeat: 6, stall: 20 }

/** The state of discovery just after a connect. */
export const begin = (isFirst: boolean): Discovery => ({
  rounds: 0,
  clusterSize: Infinity,
  isFirst,
  starting: new Map()
})

/**
 * Whether this node is in its initial sync. If such a node finds no peers, it concludes permanently that its cluster is
 * new. So it waits until the routes between NATS servers are up, and then asks once more.
 */
const isInInitialSync = (members: Members.Members): boolean =>
  Members.get(members, members.self)?.initial_sync_done === false

/**
 * The NATS server has reported that nobody subscribes to heartbeats. Early reports are ignored, because the peers may
 * still be reconnecting.
 */
export const onNoResponders = (discovery: Discovery, members: Members.Members): Discovery =>
  discovery.rounds < (isInInitialSync(members) ? roundsFor.route : roundsFor.reconnect)
    ? discovery
    : { ...discovery, clusterSize: 1 }

/**
 * Handles a `starting` message, which makes discovery wait for its sender. A node in a crash loop must not make that
 * wait endless, so there are two limits:
 *
 * - A new process under a known name does not extend the wait.
 * - After `roundsFor.stall` rounds, a new name starts a wait only if it may have data. Journals are stored by node
 *   name, so a node that gets a new name at every crash has no data.
 */
export const onStarting = (
  discovery: Discovery,
  node: NodeId,
  { has_data, process }: typeof Message.cases.starting.Type
): Discovery => {
  const { isFirst, rounds, starting } = discovery
  const known = starting.get(node)
  const renews = known === undefined ? has_data || rounds < roundsFor.stall : known.process === process
  // A starting node answers every peer's `who`, so most of its messages in a round say nothing new.
  if (!isFirst || !renews || known?.round === rounds) return discovery
  return { ...discovery, starting: new Map(starting).set(node, { process, round: rounds }) }
}

/**
 * The starting nodes that discovery still waits for. It waits for them only while `clusterSize` is unknown, as in the
 * cold start of a cluster, when no peer is ready yet.
 */
export const awaited = (discovery: Discovery | undefined, members: Members.Members): ReadonlyArray<NodeId> => {
  if (discovery?.clusterSize !== Infinity) return []
  return [...discovery.starting].flatMap(([node, { round }]) =>
    Members.get(members, node) === undefined && discovery.rounds - round < roundsFor.stall ? [node] : []
  )
}

/** Whether the node sends another `who` to all nodes in this round. */
export const isAsking = (discovery: Discovery, members: Members.Members): boolean =>
  Members.size(members) === 1 ||
  awaited(discovery, members).length > 0 ||
  (isInInitialSync(members) && discovery.rounds === roundsFor.route)

/** Whether discovery is over. `answeredCount` is the number of members that have answered, including this node. */
export const isComplete = (discovery: Discovery, members: Members.Members, answeredCount: number): boolean => {
  const withPeers = isInInitialSync(members) ? roundsFor.route + 1 : roundsFor.heartbeat
  const hasWaited =
    answeredCount >= discovery.clusterSize ||
    discovery.rounds >= (Members.size(members) > 1 ? withPeers : roundsFor.stall)
  // `awaited` comes last, because it takes time in proportion to the cluster, and this runs for every message.
  return hasWaited && awaited(discovery, members).length === 0
}
