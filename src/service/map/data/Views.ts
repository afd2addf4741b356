/**
 * Reading a table: one key, the keys with a prefix, and the changes between two tables.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type * as ChangeLog from "./ChangeLog.ts"
import { contentsOf, isExpired, type Keys, type Slot, visible } from "./Keys.ts"
import * as Version from "./Version.ts"

/** A key with one of its values, in the wire format. */
export interface Entry {
  readonly key: string
  readonly value: Value
  readonly version: string
  readonly ttl_ms?: number
  readonly node?: string
}

/** The part of a table that readers see. */
export interface Snapshot {
  readonly keys: Pick<Keys, "changes" | "counts" | "slots">
  readonly uptimeMs: number
}

/** Extracts the snapshot from a table, so that a slow reader does not keep the table's other indexes in memory. */
export const snapshotOf = ({ keys: { changes, counts, slots }, uptimeMs }: Snapshot): Snapshot => ({
  keys: { changes, counts, slots },
  uptimeMs
})

/** What is left of a version's time to live; undefined if it has none. Never 0, which no write accepts. */
export const ttlMsOf = ({ deadlineMs }: Version.Version, uptimeMs: number): number | undefined =>
  deadlineMs === undefined ? undefined : Math.max(1, Math.floor(deadlineMs - uptimeMs - 1))

/** A version as an entry, with a copy of its value. */
export const entryOf = (version: Version.Version, uptimeMs: number, value = Packed.unpack(version.packed)): Entry => {
  const { key, owner } = version
  const ttl_ms = ttlMsOf(version, uptimeMs)
  return {
    key,
    value,
    version: Version.format(version),
    ...(ttl_ms === undefined ? {} : { ttl_ms }),
    ...(owner === undefined ? {} : { node: owner })
  }
}

/**
 * An entry as JSON, in string fragments. The value's fragment is its stored text, so all readers share it, and nobody
 * has to parse or serialize the value.
 */
export const printEntry = (version: Version.Version, uptimeMs: number, opening = "{"): ReadonlyArray<string> => {
  const { key, owner, packed } = version
  const ttlMs = ttlMsOf(version, uptimeMs)
  const ttl = ttlMs === undefined ? "" : `,"ttl_ms":${ttlMs}`
  const node = owner === undefined ? "" : `,"node":${JSON.stringify(owner)}`
  return [
    `${opening}"key":${JSON.stringify(key)},"value":`,
    Packed.textOf(packed),
    `,"version":${JSON.stringify(Version.format(version))}${ttl}${node}}`
  ]
}

/** A change as JSON, in parts. */
export const printChange = (change: ChangeLog.Change, uptimeMs: number): ReadonlyArray<string> =>
  change.type === "put"
    ? printEntry(change.version, uptimeMs, '{"type":"put",')
    : [`{"type":"${change.type}","key":${JSON.stringify(change.key)}}`]

/** The winning version of a key, and then its conflicts. Empty if the key has no visible version. */
export const visibleVersions = ({ keys, uptimeMs }: Snapshot, key: string): ReadonlyArray<Version.Version> => {
  const slot = keys.slots.get(key)
  return slot === undefined ? [] : visible(slot, uptimeMs)
}

/** {@link visibleVersions} as entries. */
export const lookup = (snapshot: Snapshot, key: string): ReadonlyArray<Entry> =>
  visibleVersions(snapshot, key).map((version) => entryOf(version, snapshot.uptimeMs))

/** All versions of a key except announcements, including expired and masked versions. */
export const heldVersions = ({ keys }: Snapshot, key: string): ReadonlyArray<Version.Version> =>
  contentsOf(keys.slots.get(key)).versions.filter(({ owner }) => owner === undefined)

/** The slots of the keys with a prefix, in order. */
export function* slotsWith({ keys }: Snapshot, prefix: string, after?: string): Generator<Slot, undefined> {
  for (const slot of keys.slots.values(after !== undefined && after > prefix ? after : prefix)) {
    if (!slot.key.startsWith(prefix)) return
    if (slot.key !== after) yield slot
  }
}

/**
 * The keys with a prefix, in order, each with its winning entry. An expired or masked key is yielded with undefined, so
 * that the caller can bound its work.
 */
export function* scan(
  snapshot: Snapshot,
  prefix: string,
  after?: string
): Iterable<readonly [key: string, entry: Entry | undefined]> {
  for (const slot of slotsWith(snapshot, prefix, after)) {
    const [shown] = visible(slot, snapshot.uptimeMs)
    yield [slot.key, shown && entryOf(shown, snapshot.uptimeMs)]
  }
}

/**
 * Compares two snapshots key by key. It yields undefined for each unchanged key, so that the caller can bound its work.
 */
function* compare(
  before: Snapshot | undefined,
  after: Snapshot,
  prefix: string
): Iterable<ChangeLog.Change | undefined> {
  const olds = before && slotsWith(before, prefix)
  const news = slotsWith(after, prefix)
  let old = olds?.next().value
  let next = news.next().value
  while (old !== undefined || next !== undefined) {
    const key = old !== undefined && (next === undefined || old.key < next.key) ? old.key : (next?.key ?? "")
    const was = old?.key === key ? contentsOf(old).shown : undefined
    const is = next?.key === key ? contentsOf(next).shown : undefined
    if (is === was) yield undefined
    else if (is !== undefined) yield { type: "put", key, version: is }
    else yield { type: was !== undefined && isExpired(was, after.uptimeMs) ? "expire" : "remove", key }
    if (old?.key === key) old = olds?.next().value
    if (next?.key === key) next = news.next().value
  }
}

/**
 * The changes between two snapshots of the keys with a prefix, in order. If the log does not reach back to `before`, it
 * yields the net change of each key instead. Without `before`, it yields a put for each key.
 *
 * It yields undefined for each key that it skips, so that the caller can bound its work.
 */
export function* changesBetween(
  before: Snapshot | undefined,
  after: Snapshot,
  prefix: string
): Iterable<ChangeLog.Change | undefined> {
  const logged = before && after.keys.changes.since(before.keys.changes.next)
  if (logged === undefined) yield* compare(before, after, prefix)
  else for (const change of logged) yield change.key.startsWith(prefix) ? change : undefined
}
