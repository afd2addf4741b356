/**
 * Announcements where the membership does not carry their revision: those of peers of 0.3.0, and all under a transport
 * without a membership, such as Maelstrom's. The owner sends heartbeats, which renew a lease at each peer.
 */
import { mapName } from "../../../node/api/Replicas.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Env } from "../../../node/runtime/parts/Component.ts"
import * as Heartbeats from "../../Heartbeats.ts"
import { type PeerAnnouncement, type State, updateAnnouncements } from "../State.ts"

/** The time between two heartbeats of an owner. */
export const heartbeatIntervalMs = ({ nodes }: Env): number => Heartbeats.intervalMs(nodes.length)

/** By then the membership would have given up on a silent owner. So the name now belongs to another process. */
const maxUnansweredAsks = 30

/** How often leases are checked. */
const checkIntervalMs = 250

/** Whether the membership says nothing of a node's announcements. */
export const isNeededFor = (node: NodeId, { link }: Env): boolean =>
  link?.peers?.get(node)?.revisions?.[mapName] === undefined

/** Whether some peer needs this node's heartbeats. */
export const areNeeded = (env: Env): boolean => env.nodes.some((node) => node !== env.self && isNeededFor(node, env))

/** When a lease that is renewed now runs out. */
export const expiryMs = (env: Env): number => env.now + Heartbeats.timeoutMs(env.nodes.length)

/** When the next check is due, in ms of `Env.now`. */
export const dueMs = ({ announcements }: State): number => announcements.checkedMs + checkIntervalMs

/**
 * What a check has found: the processes whose leases are over, and the members to ask instead, because only the
 * membership judges them.
 */
export interface Checked {
  readonly state: State
  readonly ended: ReadonlyArray<string>
  readonly toAsk: ReadonlyArray<NodeId>
}

const isWorthAsking = ({ owner, unansweredAsks, versions }: PeerAnnouncement, env: Env): boolean =>
  versions.length > 0 &&
  unansweredAsks < maxUnansweredAsks &&
  env.link?.peers?.has(owner) === true &&
  isNeededFor(owner, env)

/** Checks the leases. Time does not count in which this node could not listen: it was paused, or had no connection. */
export const check = (state: State, env: Env): Checked => {
  const elapsedMs = env.now - state.announcements.checkedMs
  const wasDeaf = env.link?.isConnected === false || elapsedMs > heartbeatIntervalMs(env)
  const ofPeers = new Map<string, PeerAnnouncement>(state.announcements.ofPeers)
  const [ended, toAsk]: [Array<string>, Array<NodeId>] = [[], []]
  let hasLeases = false
  for (const [process, held] of ofPeers) {
    if (held.expiresMs === Infinity) continue
    hasLeases = true
    if (wasDeaf) ofPeers.set(process, { ...held, expiresMs: Math.min(expiryMs(env), held.expiresMs + elapsedMs) })
    else if (held.expiresMs > env.now) continue
    else if (isWorthAsking(held, env)) {
      toAsk.push(held.owner)
      ofPeers.set(process, {
        ...held,
        expiresMs: env.now + heartbeatIntervalMs(env),
        unansweredAsks: held.unansweredAsks + 1
      })
    } else ended.push(process)
  }
  return { state: updateAnnouncements(state, { ofPeers, checkedMs: hasLeases ? env.now : Infinity }), ended, toAsk }
}
