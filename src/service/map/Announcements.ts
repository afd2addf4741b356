/**
 * Announced keys, for service discovery: they belong to a process, and go with it.
 *
 * Unlike deltas, they are never journalled and never relayed, because a peer that passed them on would keep a dead process alive. Their owner
 * sends a heartbeat with their revision; a node that is behind asks it for the entries, and drops them when the heartbeats stop.
 */
import * as Admission from "../../node/gossip/Admission.ts"
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as Packed from "../../node/gossip/data/Packed.ts"
import { maxMessageBytes } from "../../node/gossip/State.ts"
import * as Outbound from "../../node/gossip/transitions/Outbound.ts"
import type { Env } from "../../node/runtime/Component.ts"
import type { Output } from "../../node/runtime/Output.ts"
import type { NodeId } from "../../node/protocol/Message.ts"
import { heapBytesOf } from "./data/Keys.ts"
import * as Version from "./data/Version.ts"
import { type Announce, type Announced, limits, reply, send, type Sent, type Withdraw } from "./Messages.ts"
import { type Announcements, type Lease, type State, type Step, tableOf, withTable } from "./State.ts"
import { nextStamp, refuse } from "./Writes.ts"

/** A heartbeat is sent every second, or less often in a large cluster. A lease ends when four in a row are missing. */
const heartbeatIntervalMs = ({ nodes }: Env): number => Math.max(1000, 10 * nodes.length)
const missedHeartbeats = 4

/** How often leases are checked. */
const checkIntervalMs = 250

/** Changes within this time share a message, which has all entries. */
const debounceMs = 5

const update = (state: State, changes: Partial<Announcements>): State => ({
  ...state,
  announcements: { ...state.announcements, ...changes }
})

const entriesOf = (versions: ReadonlyArray<Version.Version>): NonNullable<(typeof Announced.Type)["entries"]> =>
  versions.map(({ at, key, packed, seq }) => [seq, at, key, Packed.unpack(packed)])

const heartbeatOf = ({ announcements: { own }, process }: State, hasEntries: boolean): Sent => ({
  type: "gossip_announced",
  process: process?.id ?? "",
  revision: own.revision,
  ...(hasEntries ? { entries: entriesOf(own.versions) } : {})
})

const sendToAll = (body: Sent, env: Env): ReadonlyArray<Output<Sent>> =>
  env.link?.all === undefined ? Outbound.peersOf(env).map((peer) => send(peer, body)) : [send(env.link.all, body)]

const replaceOwn = (state: State, versions: ReadonlyArray<Version.Version>, env: Env): State => {
  const { own, sendMs } = state.announcements
  const next = update(state, {
    own: { revision: own.revision + 1, versions },
    sendMs: Math.min(sendMs, env.now + debounceMs)
  })
  return withTable(next, tableOf(state).replaceAnnounced(own.versions, versions))
}

/** `map_announce`. */
export const onAnnounce = (state: State, { key, value }: typeof Announce.Type, env: Env): Step => {
  const { announcements, gossip, process } = state
  const packed = Packed.pack(value)
  const [writer, seq] = [process?.id ?? "", announcements.own.revision]
  const version = { writer, seq, at: nextStamp(state, key), key, packed, deadlineMs: undefined, owner: env.self }
  const versions = [...announcements.own.versions.filter((other) => other.key !== key), version]
  const maxBytes = Math.min(limits.announcedBytes, Batches.roomBytes({ message_bytes: maxMessageBytes(gossip) }))
  if (Batches.bytesOf(entriesOf(versions)) > maxBytes) {
    const text = `value: all that one node announces may take ${maxBytes} bytes; withdraw something, or put it instead`
    return refuse(state, Admission.refusal("no-room", text))
  }
  const refusal = Admission.refusalOf(gossip, value, packed, heapBytesOf(version))
  if (refusal !== undefined) return refuse(state, refusal)
  return [replaceOwn(state, versions, env), [reply({ type: "map_announce_ok", version: Version.format(version) })]]
}

/** Ends this process's announcement of a key, if there is one. With a `version`, only if it is still that one. */
export const withdraw = (state: State, { key, version }: Omit<typeof Withdraw.Type, "type">, env: Env): State => {
  const { versions } = state.announcements.own
  const rest = versions.filter((own) => own.key !== key || (version !== undefined && version !== Version.format(own)))
  return rest.length === versions.length ? state : replaceOwn(state, rest, env)
}

/** Sends the heartbeat, with the entries if they have changed. A process that announces nothing falls silent. */
const sendHeartbeat = (state: State, env: Env): Step => {
  const { own, sentRevision } = state.announcements
  const sendMs = own.versions.length === 0 ? Infinity : env.now + heartbeatIntervalMs(env)
  const body = heartbeatOf(state, own.revision !== sentRevision)
  return [update(state, { sentRevision: own.revision, sendMs }), sendToAll(body, env)]
}

/** The process is about to end: its keys go at once. */
export const withdrawAll = (state: State, env: Env): Step => {
  const { own, sentRevision } = state.announcements
  return own.versions.length === 0 && own.revision === sentRevision
    ? [state, []]
    : sendHeartbeat(replaceOwn(state, [], env), env)
}

/** `gossip_announced_ask`. */
export const onAsk = (state: State, peer: NodeId): Step => [
  state,
  state.announcements.own.revision === 0 ? [] : [send(peer, heartbeatOf(state, true))]
]

/** `gossip_announced`: renews a peer's lease, and takes its entries or asks for them. */
export const onAnnounced = (
  state: State,
  { entries, process, revision }: typeof Announced.Type,
  owner: NodeId,
  env: Env
): Step => {
  const { checkedMs, leases } = state.announcements
  const before = leases.get(process)
  if (before !== undefined && (before.owner !== owner || revision < before.revision)) return [state, []]
  const isBehind = revision !== before?.revision
  const ask = isBehind && entries === undefined ? [send(owner, { type: "gossip_announced_ask" })] : []
  const known = new Map(before?.versions.map((version) => [version.seq, version]))
  const versions =
    isBehind && entries !== undefined
      ? [...new Map(entries.map((entry) => [entry[2], entry])).values()].map(
          ([seq, at, key, value]): Version.Version => {
            const same = known.get(seq)
            if (same?.key === key) return same
            return { writer: process, seq, at, key, packed: Packed.pack(value), deadlineMs: undefined, owner }
          }
        )
      : undefined
  const announcement = versions === undefined ? before : { revision, versions }
  if (announcement === undefined) return [state, ask]
  const table =
    versions === undefined ? tableOf(state) : tableOf(state).replaceAnnounced(before?.versions ?? [], versions)
  if (table.heapBytes > Math.max(tableOf(state).heapBytes, Admission.maxPeerHeapBytes(state.gossip))) return [state, []]
  const lease = { ...announcement, owner, expiresMs: env.now + missedHeartbeats * heartbeatIntervalMs(env) }
  const next = update(state, {
    leases: new Map(leases).set(process, lease),
    checkedMs: leases.size === 0 ? env.now : checkedMs
  })
  return [withTable(next, table), ask]
}

const dropLeases = (state: State, isOver: (lease: Lease) => boolean): State => {
  const leases = [...state.announcements.leases]
  const over = leases.filter(([, lease]) => isOver(lease))
  if (over.length === 0) return state
  const table = over.reduce((before, [, { versions }]) => before.replaceAnnounced(versions, []), tableOf(state))
  return withTable(update(state, { leases: new Map(leases.filter(([, lease]) => !isOver(lease))) }), table)
}

/** Drops the leases that have run out. Time does not count in which this node could not listen: it was paused, or had no connection. */
const checkLeases = (state: State, env: Env): State => {
  const { checkedMs, leases } = state.announcements
  const elapsedMs = env.now - checkedMs
  if (env.link?.isConnected !== false && elapsedMs <= heartbeatIntervalMs(env)) {
    return dropLeases(update(state, { checkedMs: env.now }), ({ expiresMs }) => expiresMs <= env.now)
  }
  const latestMs = env.now + missedHeartbeats * heartbeatIntervalMs(env)
  const extended = [...leases].map(([process, lease]): [string, Lease] => [
    process,
    { ...lease, expiresMs: Math.min(latestMs, lease.expiresMs + elapsedMs) }
  ])
  return update(state, { checkedMs: env.now, leases: new Map(extended) })
}

const checkDueMs = ({ announcements: { checkedMs, leases } }: State): number =>
  leases.size === 0 ? Infinity : checkedMs + checkIntervalMs

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = (state: State): number => Math.min(state.announcements.sendMs, checkDueMs(state))

/** Checks the leases and sends the heartbeat, as far as these are due. */
export const onTick = (before: State, env: Env): Step => {
  const state = checkDueMs(before) <= env.now ? checkLeases(before, env) : before
  return state.announcements.sendMs <= env.now ? sendHeartbeat(state, env) : [state, []]
}

/** Asks peers for their keys. A node that has just met them need not wait for their heartbeats then. */
export const askPeers = (peers: ReadonlyArray<NodeId>): ReadonlyArray<Output<Sent>> =>
  peers.map((peer) => send(peer, { type: "gossip_announced_ask" }))

/** The table without any announced key, as it survives a crash. */
export const forgetAll = (state: State): State => {
  const dropped = dropLeases(state, () => true)
  return withTable(dropped, tableOf(dropped).replaceAnnounced(state.announcements.own.versions, []))
}
