/**
 * Discovery: when a node that has just connected may believe that it knows all others, or that there are none.
 *
 * It asks everybody for a heartbeat. If nobody subscribes to that subject, the server says so, which is better evidence than any silence.
 * All functions are pure; times are in ms of a monotonic clock.
 */

/** What a node has found out since it last connected. */
export interface Discovery {
  readonly connectedMs: number
  /** When the latest request was sent. */
  readonly askedMs: number
  /** When the latest request was sent that had no responders; −∞ if there was none. */
  readonly noRespondersMs: number
}

/** The time between two requests while no peer is known. */
export const askIntervalMs = 250

/** After a server has restarted, its other clients take this long to reconnect. Until then, having no responders proves nothing. */
const reconnectGraceMs = 700

/** Once a peer has answered, the others get this long from the connect: more than the interval of their heartbeats. */
const settleMs = 1500

/** Somebody subscribes and sends no heartbeat: a stalled node, or a tool that watches the subjects. */
const silenceTimeoutMs = 5000

/** A connection was established. */
export const start = (nowMs: number): Discovery => ({ connectedMs: nowMs, askedMs: nowMs, noRespondersMs: -Infinity })

/** The server has said that nobody subscribes. */
export const onNoResponders = (discovery: Discovery): Discovery => ({ ...discovery, noRespondersMs: discovery.askedMs })

/** Whether the server has said at some time that nobody subscribes. */
export const hadNoResponders = ({ noRespondersMs }: Discovery): boolean => noRespondersMs !== -Infinity

/** Whether the node knows all others by now. */
export const isComplete = ({ connectedMs, noRespondersMs }: Discovery, hasPeers: boolean, nowMs: number): boolean =>
  hasPeers
    ? nowMs - connectedMs >= settleMs
    : noRespondersMs - connectedMs >= reconnectGraceMs || nowMs - connectedMs >= silenceTimeoutMs
