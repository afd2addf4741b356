/**
 * Leases, for announcements that the membership protocol does not track. The owner of the keys sends heartbeats, which
 * renew a lease at each peer. This is needed on transports without a membership protocol, such as Maelstrom's.
 */
import { mapName } from "../../../node/api/Replicas.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Env } from "../../../node/runtime/parts/Component.ts"
import * as Heartbeats from "../../Heartbeats.ts"
import { type State, updateAnnouncements } from "../State.ts"

/** The time between two heartbeats of an owner. */
export const heartbeatIntervalMs = ({ nodes }: Env): number => Heartbeats.intervalMs(nodes.length)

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
 * Checks the leases, and returns the processes whose leases have expired. If this node was paused or disconnected, and
 * so missed heartbeats, it extends the leases instead.
 */
export const check = (state: State, env: Env): readonly [state: State, ended: ReadonlyArray<string>] => {
  const elapsedMs = env.now - state.announcements.checkedMs
  const wasDeaf = env.link?.isConnected === false || elapsedMs > heartbeatIntervalMs(env)
  const ofPeers = new Map(state.announcements.ofPeers)
  const ended: Array<string> = []
  let hasLeases = false
  for (const [process, held] of ofPeers) {
    if (held.expiresMs === Infinity) continue
    hasLeases = true
    if (wasDeaf) ofPeers.set(process, { ...held, expiresMs: Math.min(expiryMs(env), held.expiresMs + elapsedMs) })
    else if (held.expiresMs <= env.now) ended.push(process)
  }
  return [updateAnnouncements(state, { ofPeers, checkedMs: hasLeases ? env.now : Infinity }), ended]
}
