/**
 * Discovery: decides when a newly connected node may assume that it knows all its peers, or that it has none.
 *
 * The node asks all others for a heartbeat. If nobody subscribes to that subject, the server answers "no responders",
 * which is better evidence than silence. All functions are pure; times are in ms of a monotonic clock.
 */
import type { NodeId } from "../../../node/protocol/Message.ts"

/** The evidence, since the last connect, of whether other nodes are running. */
export interface Discovery {
  readonly connectedMs: number
  /** Since when the node could get answers: that of the connect or of the join, whichever is later. */
  readonly beganMs: number
  /** How many members there are according to the last peer that has answered and caught up; infinite before that. */
  readonly clusterSize: number
  /** When the latest request was sent. */
  readonly askedMs: number
  /** When the latest request was sent that had no responders; −∞ if there was none. */
  readonly noRespondersMs: number
  /** Nodes that are not members yet, because they replay their journals, and when each last said so. */
  readonly starting: ReadonlyMap<NodeId, number>
}

/** The time between two requests while no peer is known. */
export const askIntervalMs = 250

/** After a server has restarted, its other clients take this long to reconnect. Until then, having no responders proves nothing. */
const reconnectGraceMs = 700

/** Once a peer has answered, discovery ends this long after its beginning at the latest: more than one heartbeat interval. */
const settleMs = 1500

/**
 * Ends discovery when there is a subscriber that sends no heartbeat: a stalled node, or a tool that watches the
 * subjects.
 */
const silenceTimeoutMs = 5000

/** A connection was established. */
export const start = (nowMs: number): Discovery => ({
  connectedMs: nowMs,
  beganMs: nowMs,
  clusterSize: Infinity,
  askedMs: nowMs,
  noRespondersMs: -Infinity,
  starting: new Map()
})

/** The server answered the latest request with "no responders". */
export const onNoResponders = (discovery: Discovery): Discovery => ({ ...discovery, noRespondersMs: discovery.askedMs })

/** A node has answered that it is starting. */
export const onStarting = (discovery: Discovery, node: NodeId, nowMs: number): Discovery => ({
  ...discovery,
  starting: new Map(discovery.starting).set(node, nowMs)
})

/** Whether a node that may hold values is still starting. */
export const awaitsStart = ({ starting }: Discovery, hasJoined: (node: NodeId) => boolean, nowMs: number): boolean =>
  [...starting].some(([node, saidMs]) => !hasJoined(node) && nowMs - saidMs < silenceTimeoutMs)

/** Whether any request since the connect had no responders. */
export const hadNoResponders = ({ noRespondersMs }: Discovery): boolean => noRespondersMs !== -Infinity

/** Whether the node may assume by now that it knows all its peers. `memberCount` includes itself, and `answeredCount` those that have answered. */
export const isComplete = (
  discovery: Discovery,
  memberCount: number,
  answeredCount: number,
  nowMs: number
): boolean => {
  const { beganMs, clusterSize, connectedMs, noRespondersMs } = discovery
  if (memberCount > 1) return answeredCount >= clusterSize || nowMs - beganMs >= settleMs
  return noRespondersMs - connectedMs >= reconnectGraceMs || nowMs - beganMs >= silenceTimeoutMs
}
