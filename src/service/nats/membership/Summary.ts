/**
 * What a node's components are told about its peers: the fields of a `Link` that are derived from the membership.
 */
import * as HashMap from "effect/HashMap"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Link } from "../../../node/runtime/cluster/Link.ts"
import * as Discovery from "./Discovery.ts"
import * as Disks from "./Disks.ts"
import { isIsolated, isViewStale } from "./FailureDetector.ts"
import * as Members from "./Members.ts"
import type { State } from "./State.ts"

/** The members, and the fields of the link that describe them. */
export interface Summary extends Required<
  Omit<Link, "all" | "connects" | "isConnected" | "isStandalone" | "maxBytes">
> {
  /** All nodes, in an order that is the same everywhere. */
  readonly nodes: ReadonlyArray<NodeId>
}

/** Derives the summary from the state of the membership protocol. */
export const summarize = (state: State, nowMs: number): Summary => {
  const { discovery, epoch, lost, lostJoiners, members, own, sources } = state
  // An unresponsive peer does not count as ready, whatever its last heartbeat said.
  const peers = Members.peers(members).map(
    ([name, peer]) =>
      [name, members.silent.includes(name) ? { ...peer, current: false, isSilent: true } : peer] as const
  )
  const peersWithout = own.components.flatMap((component) => {
    const others = peers.filter(([, peer]) => !peer.components.includes(component))
    return others.length === 0 ? [] : [[component, new Set(others.map(([name]) => name))] as const]
  })
  return {
    nodes: [...HashMap.keys(members.descriptions)].toSorted(),
    epoch,
    isDiscovered: discovery === undefined,
    isIsolated: isIsolated(state),
    isViewStale: isViewStale(state, nowMs),
    hasLostPeers: !HashMap.isEmpty(lost),
    clusterMayHaveDisk: Disks.mayExist(state),
    hasReadyPeer: peers.some(([, { current }]) => current),
    currentPeers: new Set(peers.flatMap(([name, { current, stale }]) => (current && stale !== true ? [name] : []))),
    awaited: Discovery.awaited(discovery, members),
    sources: new Set([...sources].flatMap(([name, { hasLeftWithoutDisk }]) => (hasLeftWithoutDisk ? [] : [name]))),
    departedSources: [...sources].flatMap(([name, { hasLeftWithoutDisk }]) => (hasLeftWithoutDisk ? [name] : [])),
    joiners: [
      ...peers.flatMap(([name, peer]) => (peer.initial_sync_done === false ? [name] : [])),
      ...HashMap.keys(lostJoiners)
    ],
    peersWithout: new Map(peersWithout),
    peers: new Map(peers.map(([name, peer]) => [name, { ...peer, isDurable: peer.durable, maxBytes: peer.max_bytes }])),
    sharedMaxBytes: peers.reduce((min, [, { max_bytes = min }]) => Math.min(min, max_bytes), own.max_bytes ?? Infinity)
  }
}
