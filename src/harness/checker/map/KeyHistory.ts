/**
 * Splits the history of a map by key: the updates of each, and what reads have observed of it. Values are unique within a key, so a value
 * identifies its update.
 */
import type * as Messages from "../../../service/map/Messages.ts"
import { key as textOf } from "../../../node/protocol/Value.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { History, Operation } from "../../history/History.ts"
import { firstIndexWhere } from "./Periods.ts"

export type Put = Operation<typeof Messages.Put.Type, typeof Messages.PutOk.Type>
export type Remove = Operation<typeof Messages.Remove.Type, typeof Messages.RemoveOk.Type>
export type Announce = Operation<typeof Messages.Announce.Type, typeof Messages.AnnounceOk.Type>
export type Withdraw = Operation<typeof Messages.Withdraw.Type, typeof Messages.WithdrawOk.Type>
type Get = Operation<typeof Messages.Get.Type, typeof Messages.GetOk.Type>
type List = Operation<typeof Messages.List.Type, typeof Messages.ListOk.Type>

/** An update of a replicated key. */
export type Write = Put | Remove
/** An operation that changes a key. */
export type Update = Write | Announce | Withdraw
/** An operation of the map workload. */
export type MapOperation = Update | Get | List

/** What one successful read says about one key. */
export interface Observation {
  readonly read: Get | List
  /** The puts that it shows, the winner first, each with what is left of its time to live. A list has the winner only. */
  readonly puts: ReadonlyArray<readonly [put: Put, leftMs: number | undefined]>
  readonly announcements: ReadonlyArray<Announce>
  /** All puts that the node holds, hidden ones included; undefined if the read does not say. */
  readonly held: ReadonlySet<Put> | undefined
  /** The entries as they were returned, the winner first. */
  readonly entries: ReadonlyArray<Messages.Entry>
}

/** All that happened to a key. Each list is in order of invocation, and has no operation that certainly failed. */
export interface KeyHistory {
  readonly key: string
  readonly updates: ReadonlyArray<Update>
  readonly observations: ReadonlyArray<Observation>
  /** The puts whose version a reply has shown. */
  readonly byVersion: ReadonlyMap<string, Put>
}

interface Draft extends KeyHistory {
  readonly updates: Array<Update>
  readonly observations: Array<Observation>
  readonly byVersion: Map<string, Put>
  readonly byValue: Map<string, Put | Announce>
}

/** A `map_get` lists at most this many versions, so one with as many may leave some out. */
const maxVersions = 256

/** Whether an update is a put or a removal. */
export const isWrite = (update: Update): update is Write => update.f === "map_put" || update.f === "map_remove"

/** Formats a key for a sentence. */
export const formatKey = (key: string): string => JSON.stringify(key)

/** The entries in a reply to `map_get`, the winner first. */
export const entriesOf = ({ conflicts, entry }: typeof Messages.GetOk.Type): ReadonlyArray<Messages.Entry> =>
  entry === null ? conflicts : [entry, ...conflicts]

/** The keys that a read covers, each with its entries. A list also covers the known keys that it does not show. */
const covered = (
  read: Get | List,
  sortedKeys: ReadonlyArray<string>
): ReadonlyMap<string, ReadonlyArray<Messages.Entry>> => {
  if (read.ending !== "ok") return new Map()
  if (read.f === "map_get") return new Map([[read.request.key, entriesOf(read.reply)]])
  const { after = "", prefix = "" } = read.request
  const { entries, next } = read.reply
  const isPast = (key: string) => (key > prefix && !key.startsWith(prefix)) || (next !== undefined && key > next)
  const keys = sortedKeys.slice(
    firstIndexWhere(sortedKeys, (key) => key >= prefix && key > after),
    firstIndexWhere(sortedKeys, isPast)
  )
  const found = new Map<string, ReadonlyArray<Messages.Entry>>(keys.map((key) => [key, []]))
  for (const entry of entries) found.set(entry.key, [entry])
  return found
}

/** The histories of all keys, and the anomalies of reads that show what nobody has written. */
export const split = ({ operations }: History<MapOperation>) => {
  const drafts = new Map<string, Draft>()
  const draftOf = (key: string): Draft => {
    const draft = drafts.get(key) ?? { key, updates: [], observations: [], byVersion: new Map(), byValue: new Map() }
    drafts.set(key, draft)
    return draft
  }
  const reads: Array<Get | List> = []
  for (const operation of operations) {
    if (operation.f === "map_get" || operation.f === "map_list") reads.push(operation)
    else if (operation.ending !== "fail") {
      const { byValue, byVersion, updates } = draftOf(operation.request.key)
      updates.push(operation)
      if (operation.f === "map_put" || operation.f === "map_announce") {
        byValue.set(textOf(operation.request.value), operation)
      }
      if (operation.f === "map_put" && operation.ending === "ok") byVersion.set(operation.reply.version, operation)
    }
  }

  const anomalies: Array<Anomaly> = []
  const observe = (read: Get | List, key: string, entries: ReadonlyArray<Messages.Entry>): void => {
    const { byValue, byVersion, observations } = draftOf(key)
    const puts: Array<Observation["puts"][number]> = []
    const announcements: Array<Announce> = []
    for (const { node, ttl_ms, value, version } of entries) {
      const source = byValue.get(textOf(value))
      const owner = source?.f === "map_announce" ? source.node : undefined
      if (source === undefined || source.invoked > read.completed || node !== owner) {
        const verb = node === undefined ? "nobody had put" : `${node} had not announced`
        const text = `#1 shows ${textOf(value)} for the key ${formatKey(key)}, which ${verb}`
        anomalies.push({ name: "unexpected-value", text, requests: [read], value })
      } else if (source.f === "map_announce") announcements.push(source)
      else {
        puts.push([source, ttl_ms])
        // A put that timed out has no other way to tell its version.
        if (!byVersion.has(version)) byVersion.set(version, source)
      }
    }
    const versions = read.f === "map_get" ? read.reply?.versions : undefined
    // A version that no earlier reply has explained belongs to a put that has never been seen, so no check asks about it.
    const held =
      versions === undefined || versions.length >= maxVersions
        ? undefined
        : new Set([...puts.map(([put]) => put), ...versions.flatMap((version) => byVersion.get(version) ?? [])])
    observations.push({ read, puts, announcements, held, entries })
  }
  const sortedKeys = [...drafts.keys()].toSorted()
  for (const read of reads) for (const [key, entries] of covered(read, sortedKeys)) observe(read, key, entries)

  const keys: ReadonlyArray<KeyHistory> = [...drafts.values()]
  return { keys, anomalies }
}
