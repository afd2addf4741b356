/**
 * The keys that this process announces, for service discovery. They are removed when the process ends.
 *
 * Unlike deltas, they are never journalled and never relayed, because a peer that passed them on would keep the keys of
 * a dead process alive. The owner sends all its entries after each change. The membership protocol carries their
 * revision number, from which a peer can tell that it has missed a change.
 */
import { mapName } from "../../../node/api/Replicas.ts"
import * as Admission from "../../../node/gossip/Admission.ts"
import * as Batches from "../../../node/gossip/data/Batches.ts"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import { maxMessageBytes, maxSharedBytes } from "../../../node/gossip/State.ts"
import { refusalOf } from "../../../node/replication/Admission.ts"
import { updateControls } from "../../../node/replication/State.ts"
import { tooLargeAdvice } from "../../../node/replication/Freshness.ts"
import * as Outbound from "../../../node/gossip/primitives/Outbound.ts"
import { byteLength } from "../../../node/protocol/JsonText.ts"
import type { NodeId } from "../../../node/protocol/Message.ts"
import type { Env } from "../../../node/runtime/parts/Component.ts"
import type { Note } from "../../../node/runtime/contract/Output.ts"
import { heapBytesOf } from "../data/Keys.ts"
import * as Version from "../data/Version.ts"
import { type Announce, type Announced, limits, reply, send, type Sent, type Withdraw } from "../Messages.ts"
import { type State, type Step, tableOf, updateAnnouncements, withTable } from "../State.ts"
import { announcedAtField, checkValueSize, nextStamp, refuse } from "../Writes.ts"
import * as Leases from "./Leases.ts"

/** Changes within this time are batched, because each message carries all entries. */
const debounceMs = 5

type Entry = NonNullable<(typeof Announced.Type)["entries"]>[number]

const entryOf = ({ at, key, packed, seq }: Version.Version): Entry => [seq, at, key, Packed.unpack(packed)]

const bytesOf = ({ replication: { gossip } }: State, version: Version.Version): number =>
  Admission.wireBytesOf(gossip, Packed.pack(entryOf(version))) + byteLength(", ")

const roomBytes = ({ replication: { gossip } }: State): number =>
  Batches.roomBytes({ message_bytes: maxSharedBytes(gossip) })

const totalBytes = (state: State, versions: ReadonlyArray<Version.Version>): number =>
  versions.reduce((sum, version) => sum + bytesOf(state, version), 0)

/** The size of one element of a message's `omitted` list. */
const omittedBytes = 16

/** The versions that do not fit into a message, because its limit has been lowered since they were announced. */
const omittedFrom = (
  state: State,
  versions: ReadonlyArray<Version.Version>,
  maxBytes: number
): ReadonlyArray<Version.Version> => {
  if (totalBytes(state, versions) <= maxBytes) return []
  const omitted: Array<Version.Version> = []
  let leftBytes = maxBytes - omittedBytes * versions.length
  for (const version of versions) {
    const bytes = bytesOf(state, version)
    if (bytes > leftBytes) omitted.push(version)
    else leftBytes -= bytes
  }
  return omitted
}

const tooLargeTopic = "announcement too large"

const allFit: Note = { _tag: "Note", topic: tooLargeTopic, endsTopic: true, text: "map: all announcements fit again" }

/** Sends all entries in one message. Entries that do not fit are listed in `omitted`, and logged. */
const sendEntries = (state: State, receivers: ReadonlyArray<NodeId>, maxBytes = roomBytes(state)): Step[1] => {
  const { revision, versions } = state.announcements.own
  const omitted = omittedFrom(state, versions, maxBytes)
  const entries = versions.filter((version) => !omitted.includes(version)).map(entryOf)
  const named = omitted.length === 0 ? {} : { omitted: omitted.map(({ seq }) => seq) }
  const body: Sent = { type: "gossip_announced", process: state.process?.id ?? "", revision, entries, ...named }
  const notes = omitted.map(({ key }): Note => {
    const text = `map: no message can carry the announcement of ${JSON.stringify(key)}: ${tooLargeAdvice}`
    return { _tag: "Note", level: "Warn", topic: tooLargeTopic, text }
  })
  // One peer may have a higher limit than the others.
  const fitsForAll = omitted.length === 0 && maxBytes <= roomBytes(state)
  return [...receivers.map((to) => send(to, body)), ...(fitsForAll ? [allFit] : notes)]
}

/** Revisions follow the wall clock, so that a process that was restored from a snapshot does not reuse a number. */
const nextRevision = ({ announcements }: State, { now, wall = now }: Env): number =>
  Math.max(announcements.own.revision + 1, Math.floor(wall))

const replaceOwn = (state: State, versions: ReadonlyArray<Version.Version>, env: Env): State => {
  const { own, sendMs } = state.announcements
  const next = updateAnnouncements(state, {
    own: { revision: nextRevision(state, env), versions },
    sendMs: Math.min(sendMs, env.now + debounceMs)
  })
  return withTable(next, tableOf(state).replaceAnnounced(own.versions, versions))
}

/** `map_announce`. */
export const onAnnounce = (state: State, { key, value }: typeof Announce.Type, env: Env): Step => {
  const { announcements, process, replication } = state
  const packed = Packed.pack(value)
  const writer = process?.id ?? ""
  const seq = nextRevision(state, env)
  const version = { writer, seq, at: nextStamp(state, key), key, packed, owner: env.self }
  const versions = [...announcements.own.versions.filter((other) => other.key !== key), version]
  if (
    totalBytes(state, versions) > limits.announcedBytes ||
    omittedFrom(state, versions, roomBytes(state)).includes(version)
  ) {
    const maxBytes = Math.min(limits.announcedBytes, roomBytes(state))
    const text = `value: all that one node announces may take ${maxBytes} bytes; withdraw something, or put it instead`
    return refuse(state, Admission.refusal("no-room", text))
  }
  const refusal = checkValueSize(state, key, packed) ?? refusalOf(replication, packed, heapBytesOf(version))
  if (refusal !== undefined) return refuse(state, refusal)
  return [replaceOwn(state, versions, env), [reply({ type: "map_announce_ok", version: Version.format(version) })]]
}

/**
 * `map_withdraw`: ends this process's announcement of a key, if there is one. With `version`, it does so only if the
 * announcement has that version.
 */
export const onWithdraw = (before: State, { key, version }: typeof Withdraw.Type, env: Env): Step => {
  const { versions } = before.announcements.own
  const rest = versions.filter((own) => own.key !== key || (version !== undefined && version !== Version.format(own)))
  const removed = rest.length < versions.length
  const state = removed ? replaceOwn(before, rest, env) : before
  return [state, [reply({ type: "map_withdraw_ok", removed, ...announcedAtField(state, key) })]]
}

/**
 * Sets the text that the membership protocol carries to the peers: this process's id, the revision that was last sent,
 * and the ids of the unresponsive processes whose keys this node still serves.
 */
export const advertise = (state: State): State => {
  const { sentRevision, silent } = state.announcements
  return updateAnnouncements(state, {
    revisions: { [mapName]: [state.process?.id, sentRevision, ...silent].join(" ") }
  })
}

/** Records that the present entries have been sent to all peers. */
export const markSent = (state: State): State =>
  advertise(updateAnnouncements(state, { sentRevision: state.announcements.own.revision }))

/** Sends the entries if they have changed, and else a heartbeat for the peers that hold leases. */
const sendToAll = (before: State, env: Env): Step => {
  const { own, sentRevision } = before.announcements
  const receivers = env.link?.all === undefined ? Outbound.peersOf(env) : [env.link.all]
  const sendMs = own.versions.length > 0 && Leases.areNeeded(env) ? env.now + Leases.heartbeatIntervalMs(env) : Infinity
  const state = updateAnnouncements(before, { sendMs })
  if (own.revision !== sentRevision) return [markSent(state), sendEntries(state, receivers)]
  const body: Sent = { type: "gossip_announced", process: state.process?.id ?? "", revision: own.revision }
  return [state, receivers.map((to) => send(to, body))]
}

/** Withdraws all keys and tells the peers without the debounce delay, because the process is about to end. */
export const withdrawAll = (state: State, env: Env): Step => {
  const { own, sentRevision } = state.announcements
  return own.versions.length === 0 && own.revision === sentRevision
    ? [state, []]
    : sendToAll(replaceOwn(state, [], env), env)
}

/** `gossip_announced_ask`. */
export const onAsk = (state: State, peer: NodeId): Step => {
  const { gossip, link } = state.replication
  const peerBytes = link?.peers?.get(peer)?.maxBytes ?? maxSharedBytes(gossip)
  const maxBytes = Batches.roomBytes({ message_bytes: Math.min(maxMessageBytes(gossip), peerBytes) })
  return [state, state.announcements.own.revision === 0 ? [] : sendEntries(state, [peer], maxBytes)]
}

/**
 * Handles a change of the members. A new member may need heartbeats for its leases. If the size limit of messages has
 * risen, the entries are sent again, because omitted entries may now fit.
 */
export const onMembers = (state: State, env: Env): State => {
  const { own, sendMs } = state.announcements
  const hasMoreRoom =
    roomBytes({ ...state, replication: updateControls(state.replication, { link: env.link }) }) > roomBytes(state)
  if (hasMoreRoom && totalBytes(state, own.versions) > roomBytes(state)) return replaceOwn(state, own.versions, env)
  const begins = sendMs === Infinity && own.versions.length > 0 && Leases.areNeeded(env)
  return begins ? updateAnnouncements(state, { sendMs: env.now }) : state
}

/** When the next tick is due, in ms of `Env.now`. */
export const dueMs = ({ announcements }: State): number => announcements.sendMs

/** Sends what is due. */
export const onTick = (state: State, env: Env): Step => (dueMs(state) <= env.now ? sendToAll(state, env) : [state, []])
