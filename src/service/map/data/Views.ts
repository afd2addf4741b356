/**
 * Reading a table: one key, the keys with a prefix, and the changes between two tables. Every value that a reader gets is a copy.
 */
import * as Packed from "../../../node/gossip/data/Packed.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import type * as ChangeLog from "./ChangeLog.ts"
import { isExpired, type Slot, visible } from "./Keys.ts"
import type { Table } from "./Table.ts"
import * as Version from "./Version.ts"

/** A key with one of its values, as messages have it. */
export interface Entry {
  readonly key: string
  readonly value: Value
  readonly version: string
  readonly ttl_ms?: number
  readonly node?: string
}

/** A change of what a key shows, as messages have it. */
export type Change = ({ readonly type: "put" } & Entry) | { readonly type: "remove" | "expire"; readonly key: string }

const entryOf = (version: Version.Version, { uptimeMs }: Table): Entry => {
  const { deadlineMs, key, owner, packed } = version
  return {
    key,
    value: Packed.unpack(packed),
    version: Version.format(version),
    ...(deadlineMs === undefined ? {} : { ttl_ms: Math.max(0, Math.floor(deadlineMs - uptimeMs - 1)) }),
    ...(owner === undefined ? {} : { node: owner })
  }
}

/** The entry that a key shows, and then its conflicts. Empty if it shows nothing. */
export const lookup = (table: Table, key: string): ReadonlyArray<Entry> => {
  const slot = table.keys.slots.get(key)
  return slot === undefined ? [] : visible(slot, table.uptimeMs).map((version) => entryOf(version, table))
}

/** All replicated versions of a key, hidden ones included. */
export const heldVersions = (table: Table, key: string): ReadonlyArray<Version.Version> =>
  table.keys.slots.get(key)?.versions.filter(({ owner }) => owner === undefined) ?? []

function* slotsWith(table: Table, prefix: string, after?: string): Generator<Slot, undefined> {
  for (const slot of table.keys.slots.values(after !== undefined && after > prefix ? after : prefix)) {
    if (!slot.key.startsWith(prefix)) return
    if (slot.key !== after) yield slot
  }
}

/** The keys with a prefix, in order, each with what it shows. A key that shows nothing is listed too, so that a reader can bound its work. */
export function* scan(
  table: Table,
  prefix: string,
  after?: string
): Iterable<readonly [key: string, entry: Entry | undefined]> {
  for (const slot of slotsWith(table, prefix, after)) {
    const [shown] = visible(slot, table.uptimeMs)
    yield [slot.key, shown && entryOf(shown, table)]
  }
}

/** A change of the log as readers get it. */
export const changeOf = (change: ChangeLog.Change, table: Table): Change =>
  change.type === "put" ? { type: "put", ...entryOf(change.version, table) } : change

/** Compares two tables key by key. It yields for every key, undefined if that is unchanged, so that a reader can bound its work. */
function* compare(before: Table, after: Table, prefix: string): Iterable<Change | undefined> {
  const olds = slotsWith(before, prefix)
  const news = slotsWith(after, prefix)
  let [old, next] = [olds.next().value, news.next().value]
  while (old !== undefined || next !== undefined) {
    const key = old !== undefined && (next === undefined || old.key < next.key) ? old.key : (next?.key ?? "")
    const was = old?.key === key ? old.shown : undefined
    const is = next?.key === key ? next.shown : undefined
    if (is === was) yield undefined
    else if (is !== undefined) yield { type: "put", ...entryOf(is, after) }
    else yield { type: was !== undefined && isExpired(was, after.uptimeMs) ? "expire" : "remove", key }
    if (old?.key === key) old = olds.next().value
    if (next?.key === key) next = news.next().value
  }
}

/**
 * What a watcher of a prefix is told who has seen `before`: every change in order or, if the log does not reach back that far, the net change of
 * each key. Undefined stands for work that has found nothing.
 */
export function* changesBetween(
  before: Table,
  after: Table,
  prefix: string,
  isFirst: boolean
): Iterable<Change | undefined> {
  const logged = isFirst ? undefined : after.keys.changes.since(before.keys.changes.next)
  if (logged === undefined) yield* compare(before, after, prefix)
  else for (const change of logged) yield change.key.startsWith(prefix) ? changeOf(change, after) : undefined
}
