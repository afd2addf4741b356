/**
 * Leases, for announcements that the membership protocol does not track. The owner of the keys sends heartbeats, which
 * renew a lease at each peer. This is needed with peers that run 0.3.0, and on transports without a membership
 * protocol, such as Maelstrom's.
 */
import { mapName } from "../../../node/api/Replicas.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Env } from "../../../node/runtime/parts/Component.ts"
import * as Heartbeats from "../../Heartbeats.ts"
import { type PeerAnnouncement, type State, updateAnnouncements } from "../State.ts"

/** The time between two heartbeats of an owner. */
export const heartbeatIntervalMs = ({ nodes }: Env): number => Heartbeats.intervalMs(nodes.length)

/**
 * A lease ends after this many unanswered requests. An unresponsive owner would have been declared dead by then. So if
 * its name is still in the membership, that name belongs to a new process.
 */
const maxUnansweredAsks = 30

/** How often leases are checked. */
const checkIntervalMs = 250

/** Whether a node needs leases, because the membership protocol carries no revision of its announcements. */
export const isNeededFor = (node: NodeId, { link }: Env): boolean =>
  link?.peers?.get(node)?.revisions?.[mapName] === undefined

/** Whether some peer needs this node's heartbeats. */
export const areNeeded = (env: Env): boolean => env.nodes.some((node) => node !== env.self && isNeededFor(node, env))

/** When a lease that is renewed now runs out. */
export const expiryMs = (env: Env): number => env.now + Heartbeats.timeoutMs(env.nodes.length)

/** When the next check is due, in ms of `Env.now`. */
export const dueMs = ({ announcements }: State): number => announcements.checkedMs + checkIntervalMs

/**
 * The result of checking the leases. If a peer's lease has expired but the peer is still a member, it may be alive. It
 * is then listed in `toAsk`: this node keeps the peer's keys, and asks it to send them again, a limited number of
 * times. `ended` lists the other processes whose leases have expired.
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

/** Checks the leases. If this node was paused or disconnected, and so missed heartbeats, it extends the leases. */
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
