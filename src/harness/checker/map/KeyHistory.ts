/**
 * Splits the history of a map by key: the updates of each, and what reads have observed of it, and what watchers were
 * told. Values are unique within a key, so a value identifies its update.
 */
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import { firstIndexWhere } from "../../../node/collections/Sorted.ts"
import type { GossipStatus, GossipStatusOk } from "../../../node/api/Status.ts"
import type * as Messages from "../../../service/map/Messages.ts"
import { key as textOf, type Value } from "../../../node/protocol/Value.ts"
import type { Anomaly } from "../Anomaly.ts"
import type { History, Operation } from "../../history/History.ts"
import { Cursors } from "./Cursors.ts"

export type Put = Operation<typeof Messages.Put.Type, typeof Messages.PutOk.Type>
export type Remove = Operation<typeof Messages.Remove.Type, typeof Messages.RemoveOk.Type>
export type Announce = Operation<typeof Messages.Announce.Type, typeof Messages.AnnounceOk.Type>
export type Withdraw = Operation<typeof Messages.Withdraw.Type, typeof Messages.WithdrawOk.Type>
/** A read of one key. */
export type Get = Operation<typeof Messages.Get.Type, typeof Messages.GetOk.Type>
/** A read of a page of keys. */
export type List = Operation<typeof Messages.List.Type, typeof Messages.ListOk.Type>
type Watch = Operation<typeof Messages.Watch.Type, typeof Messages.WatchOk.Type>
/** A node's report on itself. */
export type Status = Operation<typeof GossipStatus.Type, typeof GossipStatusOk.Type>

/** An update of a replicated key. */
export type Write = Put | Remove
/** An operation that changes a key. */
export type Update = Write | Announce | Withdraw
/** An update that gives a key a value. */
export type Source = Put | Announce
/** An operation that reads keys. */
export type Read = Get | List | Watch
/** An operation of the map workload. */
export type MapOperation = Update | Read | Status

/** What one successful read says about one key. */
export interface Observation {
  readonly read: Get | List
  /**
   * The puts that it shows, the winner first, each with what is left of its time to live. A list has the winner only.
   */
  readonly puts: ReadonlyArray<readonly [put: Put, leftMs: number | undefined]>
  readonly announcements: ReadonlyArray<Announce>
  /** All puts that the node holds, hidden ones included; undefined if the read does not say. */
  readonly held: ReadonlySet<Put> | undefined
  /** The entries as they were returned, the winner first. */
  readonly entries: ReadonlyArray<Messages.Entry>
}

/** A change of one key that a watcher was told. */
export interface Event {
  readonly watch: Watch
  readonly type: Messages.Change["type"]
  /** The update whose value the key has after the change; undefined if the key has no value. */
  readonly source: Source | undefined
  /** The update whose value the same watcher last saw for this key; undefined if it saw no value. */
  readonly previous: Source | undefined
  /** The change has happened between this time and the reply, in ms since the start. */
  readonly sinceMs: number
}

/** All that happened to a key. Each list is in order of invocation, and has no operation that certainly failed. */
export interface KeyHistory {
  readonly key: string
  readonly updates: ReadonlyArray<Update>
  readonly observations: ReadonlyArray<Observation>
  readonly events: ReadonlyArray<Event>
  /** The version of each update, if a reply has shown it. */
  readonly versions: ReadonlyMap<Source, string>
  /** The puts whose version a reply has shown. */
  readonly byVersion: ReadonlyMap<string, Put>
}

interface Draft extends KeyHistory {
  readonly updates: Array<Update>
  readonly observations: Array<Observation>
  readonly events: Array<Event>
  readonly versions: Map<Source, string>
  readonly byVersion: Map<string, Put>
  readonly byValue: Map<string, Source>
}

/** A `map_get` lists at most this many versions, so a reply with that many versions may be incomplete. */
const maxVersions = 256

/** Whether an operation is a put or a removal. */
export const isWrite = (operation: MapOperation): operation is Write =>
  operation.f === "map_put" || operation.f === "map_remove"

/** Whether an operation changes a key. */
export const isUpdate = (operation: MapOperation): operation is Update => !operation.isQuery

/** Whether an operation reads keys. */
export const isRead = (operation: MapOperation): operation is Read =>
  operation.isQuery && operation.f !== "gossip_status"

/** Whether a read has succeeded, and its node says that it has caught up. */
export const saysCurrent = ({ reply }: Read | Status): boolean => reply?.current === true

/** The tolerance for TTLs. Nodes count whole ms, so each node that forwards a remaining TTL may round it. */
export const roundingMs = 10

const maxValueChars = 40

/** Formats a value for a sentence. A long one is cut short. */
export const formatValue = (value: Value): string => {
  const text = textOf(value)
  return text.length > maxValueChars ? `${text.slice(0, maxValueChars)}…` : text
}

/** The start of an anomaly's sentence, which refers to this put as #1. */
export const formatPut = ({ request: { key, value } }: Put): string =>
  `#1 put ${formatValue(value)} for the key ${formatKey(key)}`

/** Formats a key for a sentence. */
export const formatKey = (key: string): string => JSON.stringify(key)

/** The entries in a reply to `map_get`, the winner first. */
export const entriesOf = ({ conflicts, entry }: typeof Messages.GetOk.Type): ReadonlyArray<Messages.Entry> =>
  entry === null ? conflicts : [entry, ...conflicts]

/**
 * The keys that a read covers, each with its entries. A list also covers the known keys that it does not show. A key
 * whose values did not fit into the reply is not covered.
 */
const covered = (
  read: Get | List,
  sortedKeys: ReadonlyArray<string>
): ReadonlyMap<string, ReadonlyArray<Messages.Entry>> => {
  if (read.ending !== "ok") return new Map()
  const { too_large = [] } = read.reply
  if (read.f === "map_get") {
    const isWhole = too_large.length === 0 && read.reply.omitted === undefined
    return new Map(isWhole ? [[read.request.key, entriesOf(read.reply)]] : [])
  }
  const { after = "", prefix = "" } = read.request
  const { entries, next } = read.reply
  const isPast = (key: string) => (key > prefix && !key.startsWith(prefix)) || (next !== undefined && key > next)
  const keys = sortedKeys.slice(
    firstIndexWhere(sortedKeys, (key) => key >= prefix && key > after),
    firstIndexWhere(sortedKeys, isPast)
  )
  const found = new Map<string, ReadonlyArray<Messages.Entry>>(keys.map((key) => [key, []]))
  for (const entry of entries) found.set(entry.key, [entry])
  for (const key of too_large) found.delete(key)
  return found
}

/** Builds the histories of keys from operations in the order of invocation: first all updates, and then all reads. */
class Splitter {
  readonly drafts = new Map<string, Draft>()
  readonly anomalies: Array<Anomaly> = []
  readonly #cursors = new Cursors<Source>()

  addUpdate(update: Update): void {
    const draft = this.#draftOf(update.request.key)
    draft.updates.push(update)
    if (update.f !== "map_put" && update.f !== "map_announce") return
    draft.byValue.set(textOf(update.request.value), update)
    if (update.ending === "ok") this.#noteVersion(draft, update, update.reply.version)
  }

  addRead(read: Get | List, sortedKeys: ReadonlyArray<string>): void {
    if (read.f === "map_list" && read.ending === "ok") this.#cursors.advance(read.node, read.reply.cursor, read.invoked)
    for (const [key, entries] of covered(read, sortedKeys)) this.#observe(read, this.#draftOf(key), entries)
  }

  addWatch(watch: Watch): void {
    if (watch.ending !== "ok") return
    const { invoked, node, reply, request } = watch
    const { prefix = "" } = request
    const sinceMs = this.#cursors.sinceMs(node, request.cursor)
    let view = this.#cursors.viewAt(node, prefix, request.cursor)
    for (const change of reply.changes) {
      const { key, type } = change
      const draft = this.#draftOf(key)
      const source = change.type === "put" ? this.#sourceOf(watch, draft, change) : undefined
      draft.events.push({ watch, type, source, previous: Option.getOrUndefined(HashMap.get(view, key)), sinceMs })
      view = source === undefined ? HashMap.remove(view, key) : HashMap.set(view, key, source)
    }
    if (reply.cursor === null) return
    this.#cursors.setView(node, prefix, reply.cursor, view)
    // A reply with changes may have hit its size limit, so the next reply may still have changes from before this
    // request.
    this.#cursors.advance(node, reply.cursor, reply.changes.length === 0 ? invoked : sinceMs)
  }

  #draftOf(key: string): Draft {
    return this.drafts.getOrInsertComputed(key, () => ({
      key,
      updates: [],
      observations: [],
      events: [],
      versions: new Map(),
      byVersion: new Map(),
      byValue: new Map()
    }))
  }

  #noteVersion({ byVersion, versions }: Draft, source: Source, version: string): void {
    versions.set(source, version)
    if (source.f === "map_put") byVersion.set(version, source)
  }

  /** The update that an entry shows; undefined, with an anomaly, if there is none. */
  #sourceOf(read: Read, draft: Draft, { node, value, version }: Messages.Entry): Source | undefined {
    const source = draft.byValue.get(textOf(value))
    const owner = source?.f === "map_announce" ? source.node : undefined
    if (source === undefined || source.invoked > read.completed || node !== owner) {
      const verb = node === undefined ? "nobody had put" : `${node} had not announced`
      const text = `#1 shows ${formatValue(value)} for the key ${formatKey(draft.key)}, which ${verb}`
      this.anomalies.push({ name: "unexpected-value", text, requests: [read], value })
      return undefined
    }
    // If an update timed out, its version is known only from reads.
    if (!draft.versions.has(source)) this.#noteVersion(draft, source, version)
    return source
  }

  #observe(read: Get | List, draft: Draft, entries: ReadonlyArray<Messages.Entry>): void {
    const puts: Array<Observation["puts"][number]> = []
    const announcements: Array<Announce> = []
    for (const entry of entries) {
      const source = this.#sourceOf(read, draft, entry)
      if (source?.f === "map_announce") announcements.push(source)
      else if (source !== undefined) puts.push([source, entry.ttl_ms])
    }
    const versions = read.f === "map_get" ? read.reply?.versions : undefined
    // Skip the versions that no earlier reply has linked to a put. No reply has shown those puts, so no check needs
    // them.
    const held =
      versions === undefined || versions.length >= maxVersions
        ? undefined
        : new Set([...puts.map(([put]) => put), ...versions.flatMap((version) => draft.byVersion.get(version) ?? [])])
    draft.observations.push({ read, puts, announcements, held, entries })
  }
}

/** The histories of all keys, and the anomalies of reads that show what nobody has written. */
export const split = ({ operations }: History<MapOperation>) => {
  const splitter = new Splitter()
  for (const operation of operations)
    if (isUpdate(operation) && operation.ending !== "fail") splitter.addUpdate(operation)
  const sortedKeys = [...splitter.drafts.keys()].toSorted()
  for (const read of operations.filter(isRead)) {
    if (read.f === "map_watch") splitter.addWatch(read)
    else splitter.addRead(read, sortedKeys)
  }
  const keys: ReadonlyArray<KeyHistory> = [...splitter.drafts.values()]
  return { keys, anomalies: splitter.anomalies }
}
