/**
 * Membership by heartbeats, with a timeout as the failure detector. A node that shuts down says goodbye.
 *
 * A node that was paused or disconnected has received no heartbeats meanwhile, and does not declare its peers failed
 * for that. All functions are pure; times are in ms of a monotonic clock.
 */
import type { NodeId } from "../../node/protocol/Message.ts"

/** What a heartbeat says about its sender. */
export interface Heartbeat {
  /** The incarnation: distinguishes this process from earlier and later ones of the same name. */
  readonly process: string
  /** Whether it has caught up with its cluster. Nodes before 0.3.0 do not say. */
  readonly current?: boolean
  /** Its replicated components. Nodes before 0.3.0 do not say. */
  readonly components?: ReadonlyArray<string>
}

interface Peer extends Heartbeat {
  readonly seenMs: number
}

/** The other nodes, as one node knows them. */
export interface Membership {
  readonly peers: ReadonlyMap<NodeId, Peer>
  /** Peers that have timed out and not returned, the latest last. */
  readonly lost: ReadonlyArray<NodeId>
  /** When timeouts were last checked. */
  readonly checkedMs: number
  /** Incremented on every change that the node must be notified of. */
  readonly version: number
}

/** The membership before the first heartbeat. */
export const empty = (nowMs: number): Membership => ({ peers: new Map(), lost: [], checkedMs: nowMs, version: 0 })

/** A node receives about this many heartbeats a second at most. */
const maxHeartbeatsPerSecond = 100

/** The time between two heartbeats of a node: a second, or longer in a large cluster. */
export const heartbeatIntervalMs = ({ peers }: Membership): number =>
  Math.max(1000, (1000 * peers.size) / maxHeartbeatsPerSecond)

/** After this many intervals of silence a peer has failed. */
const missedHeartbeats = 4

/** Instances with generated names never return, so the list of lost peers needs a bound. */
const maxLost = 1024

/**
 * Records a heartbeat. A new process under a known name counts as a change, because it may know less than its
 * predecessor.
 */
export const onHeartbeat = (before: Membership, name: NodeId, heartbeat: Heartbeat, nowMs: number): Membership => {
  const peers = new Map(before.peers).set(name, { ...heartbeat, seenMs: nowMs })
  const after = { ...before, peers }
  const isSame =
    before.peers.get(name)?.process === heartbeat.process && hasCurrentPeer(after) === hasCurrentPeer(before)
  if (isSame) return after
  return { ...before, peers, lost: before.lost.filter((other) => other !== name), version: before.version + 1 }
}

/** Removes a peer that said goodbye, unless another process has taken its name since. */
export const onGoodbye = (before: Membership, name: NodeId, process: string): Membership => {
  if (before.peers.get(name)?.process !== process) return before
  const peers = new Map(before.peers)
  peers.delete(name)
  return { ...before, peers, version: before.version + 1 }
}

/**
 * Restarts every peer's timeout after this node was paused or disconnected. It counts as a change, because the peers
 * may have learned something meanwhile.
 */
export const resetTimeouts = ({ lost, peers, version }: Membership, nowMs: number): Membership => ({
  peers: new Map([...peers].map(([name, peer]) => [name, { ...peer, seenMs: nowMs }])),
  lost,
  checkedMs: nowMs,
  version: version + 1
})

/** Removes the peers that have timed out. It is called once per heartbeat interval. */
export const expire = (before: Membership, nowMs: number): Membership => {
  const intervalMs = heartbeatIntervalMs(before)
  // This node was paused: the heartbeats of that time are still to be read.
  if (nowMs - before.checkedMs > 2 * intervalMs) return resetTimeouts(before, nowMs)
  const peers = new Map([...before.peers].filter(([, { seenMs }]) => nowMs - seenMs <= missedHeartbeats * intervalMs))
  const failed = [...before.peers.keys()].filter((name) => !peers.has(name))
  if (failed.length === 0) return { ...before, checkedMs: nowMs }
  return { peers, lost: [...before.lost, ...failed].slice(-maxLost), checkedMs: nowMs, version: before.version + 1 }
}

/** All nodes, in an order that is the same everywhere. */
export const nodes = ({ peers }: Membership, self: NodeId): ReadonlyArray<NodeId> => [self, ...peers.keys()].toSorted()

/** The peers that run a version before 0.3.0. */
export const legacyPeers = ({ peers }: Membership): ReadonlySet<NodeId> =>
  new Set([...peers].flatMap(([name, { current }]) => (current === undefined ? [name] : [])))

/** Nodes before 0.3.0 replicate only the set. */
const legacyComponents = ["gossip"]

/** For each of these components, the peers that do not run it, if there are any. */
export const peersWithout = (
  { peers }: Membership,
  own: ReadonlyArray<string>
): ReadonlyMap<string, ReadonlySet<NodeId>> =>
  new Map(
    own.flatMap((component) => {
      const others = [...peers].filter(([, { components = legacyComponents }]) => !components.includes(component))
      return others.length === 0 ? [] : [[component, new Set(others.map(([name]) => name))] as const]
    })
  )

/** Whether some peer says that it has caught up with its cluster. */
export const hasCurrentPeer = ({ peers }: Membership): boolean =>
  [...peers.values()].some(({ current }) => current === true)
