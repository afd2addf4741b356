/**
 * `map_put`, `map_remove` and `map_remove_prefix`. A write removes every version of its key that the node holds, in the
 * same delta that adds the new version. Apart from expiry, only a write that knows a version can remove it, so a put
 * survives a concurrent remove.
 */
import * as Arr from "effect/Array"
import * as Result from "effect/Result"
import * as Admission from "../../node/gossip/Admission.ts"
import * as Batches from "../../node/gossip/data/Batches.ts"
import * as Packed from "../../node/gossip/data/Packed.ts"
import { boundsOf, maxSharedBytes } from "../../node/gossip/State.ts"
import { refusalOf } from "../../node/replication/Admission.ts"
import { updateDelivery } from "../../node/replication/State.ts"
import { byteLength } from "../../node/protocol/JsonText.ts"
import { refuseDuringInitialSync } from "../../node/replication/Assessment.ts"
import * as Protocol from "../../node/replication/Protocol.ts"
import type { Env } from "../../node/runtime/parts/Component.ts"
import * as Deltas from "./data/Deltas.ts"
import { contentsOf, heapBytesOf, isExpired, visible } from "./data/Keys.ts"
import { rangeBytes } from "./data/Draft.ts"
import type { Table } from "./data/Table.ts"
import * as Version from "./data/Version.ts"
import { heldVersions, slotsWith, visibleVersions } from "./data/Views.ts"
import { limits, type Put, type PutAll, type Remove, type RemovePrefix, reply } from "./Messages.ts"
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
  const { mask, versions } = contentsOf(tableOf(state).keys.slots.get(key))
  return Math.max(state.replication.gossip.clock.timeMs, (versions[0]?.at ?? 0) + 1, (mask?.at ?? 0) + 1)
}

/** What a write of a key removes. */
interface Replaced {
  readonly dots: ReadonlyArray<Version.Dot>
  /** Whether it removes a version that only other nodes have. Such a write matters even if the map is empty. */
  readonly hasUnknown: boolean
  /** The net growth of the heap: each unknown dot adds a removed range, and the key's present versions are freed. */
  readonly addedBytes: number
}

/** The versions of a key that the node holds, and those that the client has named. */
const findReplaced = (
  table: Table,
  key: string,
  named: ReadonlyArray<string>
): Result.Result<Replaced, Admission.Refusal> => {
  const held = heldVersions(table, key)
  const dots: Array<Version.Dot> = [...held]
  let unknownCount = 0
  for (const text of named) {
    const parsed = Version.parse(text, key)
    if (parsed === undefined) {
      const reason = `replaces: ${JSON.stringify(text.slice(0, 60))} is no version of this key`
      return Result.fail(Admission.refusal("invalid", reason))
    }
    dots.push(...parsed)
    unknownCount += parsed.filter((dot) => table.dots.find(dot) === undefined).length
  }
  const freedBytes = held.reduce((sum, version) => sum + heapBytesOf(version), 0)
  return Result.succeed({ dots, hasUnknown: unknownCount > 0, addedBytes: rangeBytes.heap * unknownCount - freedBytes })
}

const removalOf = (dots: ReadonlyArray<Version.Dot>): Pick<Deltas.Delta, "gone"> =>
  dots.length === 0 ? {} : { gone: Version.coalesce(dots).map(Deltas.encodeRange) }

/** Stores and spreads deltas that have been admitted. */
const commit = (state: State, deltas: ReadonlyArray<Deltas.Delta>, hasRemovedUnknown: boolean, env: Env): Step => {
  if (deltas.length === 0) return [state, []]
  const replication = hasRemovedUnknown ? updateDelivery(state.replication, { hasRemovedUnknown }) : state.replication
  return lift(state, Protocol.write(replication, deltas, env))
}

const withOutputs = (step: Step, outputs: Step[1]): Step => andThen(step, (state) => [state, outputs])

/** The bytes that are reserved in a message for everything but the key and the value. */
const reservedBytes = 1024

/**
 * Refuses a value that is too large. The key counts twice, because a page of a list may repeat it as `next`. An
 * accepted value fits into a delta, and into the replies to `map_get`, `map_list` and `map_watch`.
 */
export const checkValueSize = (
  { replication: { gossip } }: State,
  key: string,
  packed: Packed.Packed
): Admission.Refusal | undefined =>
  Admission.checkSize(gossip, packed, maxSharedBytes(gossip) - reservedBytes - 2 * byteLength(JSON.stringify(key)))

/**
 * Sets distinct keys by one merge, which forks the table's trees only once. Each put is admitted or refused on its own,
 * so the second result has a dot or a refusal for each.
 */
const putAll = (
  state: State,
  puts: ReadonlyArray<Omit<typeof Put.Type, "type">>,
  env: Env
): readonly [Step, ReadonlyArray<Result.Result<Version.Dot, Admission.Refusal>>] => {
  const table = tableOf(state)
  const deltas: Array<Deltas.Delta> = []
  let nextDot = state.nextDot
  let admittedBytes = 0
  let hasRemovedUnknown = false
  const results = puts.map(({ key, replaces = [], ttl_ms, value }) => {
    const packed = Packed.pack(value)
    const tooLarge = checkValueSize(state, key, packed)
    const found = tooLarge === undefined ? findReplaced(table, key, replaces) : Result.fail(tooLarge)
    if (Result.isFailure(found)) return Result.fail(found.failure)
    const replaced = found.success
    const dot = takeDot(state, nextDot, replaced.dots, env)
    const delta: Deltas.Delta = {
      put: [dot.writer, dot.seq, nextStamp(state, key), key],
      value,
      // Add 1 ms, because the uptime is rounded down and a key must never expire early.
      ...(ttl_ms === undefined ? {} : { ttl: ttl_ms + 1 }),
      ...removalOf(replaced.dots)
    }
    const addedBytes = heapBytesOf({ key, packed }) + replaced.addedBytes
    const refusal = refusalOf(state.replication, Packed.pack(delta), addedBytes, admittedBytes)
    if (refusal !== undefined) return Result.fail(refusal)
    deltas.push(delta)
    nextDot = { writer: dot.writer, seq: dot.seq + 1 }
    admittedBytes += addedBytes
    hasRemovedUnknown ||= replaced.hasUnknown
    return Result.succeed(dot)
  })
  return [commit(deltas.length === 0 ? state : update(state, { nextDot }), deltas, hasRemovedUnknown, env), results]
}

/** `map_put`. */
export const onPut = (state: State, put: typeof Put.Type, env: Env): Step => {
  const [step, results] = putAll(state, [put], env)
  const result = Arr.getUnsafe(results, 0)
  if (Result.isFailure(result)) return refuse(state, result.failure)
  const version = Version.format({ writer: result.success.writer, seq: result.success.seq, key: put.key })
  return withOutputs(step, [reply({ type: "map_put_ok", version })])
}

/** `map_put_all`. */
export const onPutAll = (state: State, { puts }: PutAll, env: Env): Step => {
  const [step, results] = putAll(state, puts, env)
  const refusals = results.map((result) => (Result.isFailure(result) ? result.failure : undefined))
  const notes = refusals.flatMap((refusal) => (refusal === undefined ? [] : Admission.notesOn("map", refusal)))
  return withOutputs(step, [reply({ type: "map_put_all_ok", refusals }), ...notes])
}

/** The field `announced_at` of the reply to a removal or a withdrawal. */
export const announcedAtField = (state: State, key: string): { readonly announced_at?: string } => {
  const owner = visibleVersions(tableOf(state), key).find((version) => version.owner !== undefined)?.owner
  return owner === undefined ? {} : { announced_at: owner }
}

/**
 * `map_remove`. At a node that has heard of no version of the key, it does nothing. During the initial sync, such a
 * removal is refused, because the key may be about to arrive.
 */
export const onRemove = (state: State, { key, replaces = [] }: typeof Remove.Type, env: Env): Step => {
  const table = tableOf(state)
  const found = findReplaced(table, key, replaces)
  if (Result.isFailure(found)) return refuse(state, found.failure)
  const replaced = found.success
  if (replaced.dots.length === 0 && !state.replication.initialSync.isDone)
    return [state, [reply(refuseDuringInitialSync(state.replication))]]
  const delta = removalOf(replaced.dots)
  const refusal = refusalOf(state.replication, Packed.pack(delta), replaced.addedBytes)
  if (refusal !== undefined) return refuse(state, refusal)
  // A masked version counts: other nodes may show it, and this node would show it again.
  const removed = heldVersions(table, key).some((version) => !isExpired(version, table.uptimeMs))
  const ok = reply({ type: "map_remove_ok", removed, ...announcedAtField(state, key) })
  return withOutputs(commit(state, [delta], replaced.hasUnknown, env), [ok])
}

/** Handles `map_remove_prefix`. A page ends after `limits.pageSize` keys, or when the reply is full. */
export const onRemovePrefix = (state: State, { after, prefix }: typeof RemovePrefix.Type, env: Env): Step => {
  if (!state.replication.initialSync.isDone) return [state, [reply(refuseDuringInitialSync(state.replication))]]
  const table = tableOf(state)
  const keys: Array<string> = []
  const deltas: Array<Deltas.Delta> = []
  let scanned = 0
  let leftBytes = Batches.roomBytes(boundsOf(state.replication.gossip))
  let last: string | undefined
  let next: string | undefined
  for (const slot of slotsWith(table, prefix, after)) {
    const keyBytes = Batches.bytesOf(slot.key)
    // Leave space for the key twice, because the reply may repeat it as `next`.
    if (last !== undefined && (scanned === limits.pageSize || 2 * keyBytes > leftBytes)) {
      next = last
      break
    }
    scanned++
    leftBytes -= keyBytes
    last = slot.key
    if (visible(slot, table.uptimeMs).every(({ owner }) => owner !== undefined)) continue
    const delta = removalOf(heldVersions(table, slot.key))
    const refusal = refusalOf(state.replication, Packed.pack(delta), 0)
    if (refusal !== undefined) return refuse(state, refusal)
    keys.push(slot.key)
    deltas.push(delta)
  }
  const ok = reply({ type: "map_remove_prefix_ok", keys, ...(next === undefined ? {} : { next }) })
  return withOutputs(commit(state, deltas, false, env), [ok])
}
