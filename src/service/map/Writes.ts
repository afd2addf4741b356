/**
 * `map_put`, `map_remove` and `map_remove_prefix`. A write removes every version of its key that the node holds, in the
 * same delta that adds the new version. Apart from expiry, only a write that knows a version can remove it, so a put
 * survives a concurrent remove.
 */
import * as Admission from "../../node/gossip/Admission.ts"
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as Packed from "../../node/gossip/data/Packed.ts"
import { boundsOf, maxSharedBytes, updateDelivery } from "../../node/gossip/State.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import { refuseDuringInitialSync } from "../../node/gossip/transitions/Assessment.ts"
import * as Protocol from "../../node/gossip/transitions/Protocol.ts"
import type { Env } from "../../node/runtime/parts/Component.ts"
import * as Deltas from "./data/Deltas.ts"
import { heapBytesOf, visible } from "./data/Keys.ts"
import { rangeBytes } from "./data/Draft.ts"
import * as Version from "./data/Version.ts"
import { heldVersions, slotsWith } from "./data/Views.ts"
import { limits, type Put, type Remove, type RemovePrefix, reply, type Sent } from "./Messages.ts"
import { andThen, lift, type State, type Step, tableOf, update } from "./State.ts"
import { takeDot } from "./Writer.ts"

/** Answers with an error, and changes nothing. */
export const refuse = (state: State, refusal: Admission.Refusal): Step => [
  state,
  [reply({ type: "error", ...refusal }), ...Admission.notesOn("map", refusal)]
]

/**
 * The timestamp for a new version of a key. It is later than every timestamp that the node has for the key, so that the
 * node reads its own write even if its clock is behind.
 */
export const nextStamp = (state: State, key: string): number => {
  const slot = tableOf(state).keys.slots.get(key)
  return Math.max(state.gossip.clock.timeMs, (slot?.versions[0]?.at ?? 0) + 1, (slot?.mask?.at ?? 0) + 1)
}

/** The dots that a write replaces. If an element of `named` is not a version of this key, returns that element. */
const replacedDots = (state: State, key: string, named: ReadonlyArray<string>): ReadonlyArray<Version.Dot> | string => {
  const dots: Array<Version.Dot> = [...heldVersions(tableOf(state), key)]
  for (const text of named) {
    const parsed = Version.parse(text, key)
    if (parsed === undefined) return text
    dots.push(...parsed)
  }
  return dots
}

const refuseVersion = (state: State, text: string): Step =>
  refuse(
    state,
    Admission.refusal("invalid", `replaces: ${JSON.stringify(text.slice(0, 60))} is no version of this key`)
  )

const removalOf = (dots: ReadonlyArray<Version.Dot>): Pick<Deltas.Delta, "gone"> =>
  dots.length === 0 ? {} : { gone: Version.coalesce(dots).map(Deltas.encodeRange) }

const countUnknown = (state: State, dots: ReadonlyArray<Version.Dot>): number =>
  dots.filter((dot) => tableOf(state).dots.find(dot) === undefined).length

/** Records if a write removes a version that only other nodes have. That write matters even if the map is empty. */
const noteRemoval = (state: State, replaced: ReadonlyArray<Version.Dot>): State =>
  countUnknown(state, replaced) === 0
    ? state
    : update(state, { gossip: updateDelivery(state.gossip, { hasRemovedUnknown: true }) })

/**
 * The net growth of the heap when these dots are replaced. Each dot that this node does not know adds a removed range,
 * and the key's present versions are freed.
 */
const growthByReplacing = (state: State, key: string, replaced: ReadonlyArray<Version.Dot>): number => {
  const freedBytes = heldVersions(tableOf(state), key).reduce((sum, version) => sum + heapBytesOf(version), 0)
  return rangeBytes.heap * countUnknown(state, replaced) - freedBytes
}

/** Stores and spreads a delta, if it is admitted. */
const commit = (before: State, after: State, delta: Deltas.Delta, addedBytes: number, ok: Sent, env: Env): Step => {
  const refusal = Admission.refusalOf(before.gossip, Packed.pack(delta), addedBytes)
  if (refusal !== undefined) return refuse(before, refusal)
  return andThen(lift(after, Protocol.write(after.gossip, [delta], env)), (next) => [next, [reply(ok)]])
}

/** The bytes that are reserved in a message for everything but the key and the value. */
const reservedBytes = 1024

/**
 * Refuses a value that is too large. The key counts twice, because a page of a list may repeat it as `next`. An
 * accepted value fits into a delta, and into the replies to `map_get`, `map_list` and `map_watch`.
 */
export const checkValueSize = ({ gossip }: State, key: string, packed: Packed.Packed): Admission.Refusal | undefined =>
  Admission.checkSize(gossip, packed, maxSharedBytes(gossip) - reservedBytes - 2 * byteLength(JSON.stringify(key)))

/** `map_put`. */
export const onPut = (state: State, { key, replaces = [], ttl_ms, value }: typeof Put.Type, env: Env): Step => {
  const packed = Packed.pack(value)
  const tooLarge = checkValueSize(state, key, packed)
  if (tooLarge !== undefined) return refuse(state, tooLarge)
  const replaced = replacedDots(state, key, replaces)
  if (typeof replaced === "string") return refuseVersion(state, replaced)
  const { seq, writer } = takeDot(state, replaced, env)
  const delta: Deltas.Delta = {
    put: [writer, seq, nextStamp(state, key), key],
    value,
    // Add 1 ms, because the uptime is rounded down and a key must never expire early.
    ...(ttl_ms === undefined ? {} : { ttl: ttl_ms + 1 }),
    ...removalOf(replaced)
  }
  const addedBytes = heapBytesOf({ key, packed }) + growthByReplacing(state, key, replaced)
  const version = Version.format({ writer, seq, key, owner: undefined })
  return commit(
    state,
    update(noteRemoval(state, replaced), { nextDot: { writer, seq: seq + 1 } }),
    delta,
    addedBytes,
    { type: "map_put_ok", version },
    env
  )
}

/**
 * `map_remove`. At a node that has heard of no version of the key, it does nothing. During the initial sync, such a
 * removal is refused, because the key may be about to arrive.
 */
export const onRemove = (state: State, { key, replaces = [] }: typeof Remove.Type, env: Env): Step => {
  const replaced = replacedDots(state, key, replaces)
  if (typeof replaced === "string") return refuseVersion(state, replaced)
  if (replaced.length === 0 && !state.gossip.initialSync.isDone)
    return [state, [reply(refuseDuringInitialSync(state.gossip))]]
  const addedBytes = growthByReplacing(state, key, replaced)
  return commit(state, noteRemoval(state, replaced), removalOf(replaced), addedBytes, { type: "map_remove_ok" }, env)
}

/** Handles `map_remove_prefix`. A page ends after `limits.pageSize` keys, or when the reply is full. */
export const onRemovePrefix = (state: State, { after, prefix }: typeof RemovePrefix.Type, env: Env): Step => {
  if (!state.gossip.initialSync.isDone) return [state, [reply(refuseDuringInitialSync(state.gossip))]]
  const table = tableOf(state)
  const [keys, deltas]: [Array<string>, Array<Deltas.Delta>] = [[], []]
  let [scanned, leftBytes] = [0, Batches.roomBytes(boundsOf(state.gossip))]
  let [last, next]: ReadonlyArray<string | undefined> = []
  for (const slot of slotsWith(table, prefix, after)) {
    const keyBytes = Batches.bytesOf(slot.key)
    // Leave space for the key twice, because the reply may repeat it as `next`.
    if (last !== undefined && (scanned === limits.pageSize || 2 * keyBytes > leftBytes)) {
      next = last
      break
    }
    ;[scanned, leftBytes, last] = [scanned + 1, leftBytes - keyBytes, slot.key]
    if (visible(slot, table.uptimeMs).every(({ owner }) => owner !== undefined)) continue
    const delta = removalOf(heldVersions(table, slot.key))
    const refusal = Admission.refusalOf(state.gossip, Packed.pack(delta), 0)
    if (refusal !== undefined) return refuse(state, refusal)
    keys.push(slot.key)
    deltas.push(delta)
  }
  const ok = reply({ type: "map_remove_prefix_ok", keys, ...(next === undefined ? {} : { next }) })
  return deltas.length === 0
    ? [state, [ok]]
    : andThen(lift(state, Protocol.write(state.gossip, deltas, env)), (written) => [written, [ok]])
}
