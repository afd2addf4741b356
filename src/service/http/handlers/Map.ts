/**
 * The endpoints of the map. Reads print the stored texts of values, and never parse them.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import { constUndefined } from "effect/Function"
import * as Ref from "effect/Ref"
import * as Semaphore from "effect/Semaphore"
import * as Stream from "effect/Stream"
import { mapIn } from "../../../node/api/Replicas.ts"
import * as Packed from "../../../node/gossip/data/Packed.ts"
import { tooLargeAdvice, tooLargeLabels } from "../../../node/replication/Freshness.ts"
import * as Chunked from "../../../node/runtime/parts/Chunked.ts"
import { NodeState } from "../../../node/runtime/step/State.ts"
import { BatchWriter } from "../../map/BatchWriter.ts"
import * as ChangeLog from "../../map/data/ChangeLog.ts"
import { visible } from "../../map/data/Keys.ts"
import * as Version from "../../map/data/Version.ts"
import * as Views from "../../map/data/Views.ts"
import { limits as mapLimits } from "../../map/Messages.ts"
import * as Reader from "../../map/Reader.ts"
import { LocalRemover } from "../../map/Remover.ts"
import * as ReplicatedMap from "../../map/ReplicatedMap.ts"
import * as Ttl from "../../map/Ttl.ts"
import * as Watchers from "../../map/Watchers.ts"
import * as BatchQueue from "../BatchQueue.ts"
import type * as Body from "../Body.ts"
import { etagOf, versionOf } from "../Conditions.ts"
import * as EventStreams from "../EventStreams.ts"
import type { Gate } from "../Gate.ts"
import { limits } from "../Limits.ts"
import * as Pages from "../Pages.ts"
import * as Problems from "../Problems.ts"
import { empty, json, printed, problem, type Response } from "../Responses.ts"
import type { Handlers } from "../Router.ts"
import * as Texts from "../Texts.ts"
import * as Batch from "./Batch.ts"

/** The 404 response is built only once, because it is the most common response when the map holds a blocklist. */
const noSuchKey = problem(new Problems.NotFound({ detail: "this node has no such key" }))

const announcedAt = (owner: string): Problems.Conflict =>
  new Problems.Conflict({
    detail: `the key is announced at the node ${owner}, and goes when its owner does; to end it now, send that node DELETE /v1/announcements/KEY`
  })

const valueOf = (versions: ReadonlyArray<Version.Version>, snapshot: Views.Snapshot): Response => {
  const [shown] = versions
  if (shown === undefined) return noSuchKey
  const parts = [Packed.textOf(shown.packed)]
  const ttlMs = Views.ttlMsOf(shown, snapshot.uptimeMs)
  const headers = { etag: etagOf(Version.format(shown)), "gossip-conflicts": String(versions.length - 1) }
  return printed(
    Texts.measure(() => parts, snapshot),
    ttlMs === undefined ? headers : { ...headers, "gossip-ttl-ms": String(ttlMs) }
  )
}

const printAt =
  (uptimeMs: number): Pages.Print<Version.Version> =>
  (version) =>
    Views.printEntry(version, uptimeMs)

const entriesOf = (versions: ReadonlyArray<Version.Version>, snapshot: Views.Snapshot, next?: string): Response =>
  printed(Texts.measure(Pages.partsOf("entries", versions, printAt(snapshot.uptimeMs), { next }), snapshot))

function* shownVersions(snapshot: Views.Snapshot, prefix: string, after: string | undefined) {
  for (const slot of Views.slotsWith(snapshot, prefix, after)) yield visible(slot, snapshot.uptimeMs)[0]
}

const snapshotBytes = ({ snapshot }: Watchers.View): number => snapshot.keys.counts.heapBytes + ChangeLog.capacity.bytes

/** The server-sent events between two views of the map, and the memory that they retain until they are sent. */
export const eventsOf = (advance: Watchers.Advance, prefix: string): Texts.Text => {
  const { from, to } = advance
  return {
    *parts() {
      for (const event of Watchers.eventsOf(advance, prefix)) {
        if (event === undefined) yield ""
        else if (event.type === "synced") yield* EventStreams.format(event.type, [JSON.stringify(event)])
        else yield* EventStreams.format(event.type, Views.printChange(event, to.snapshot.uptimeMs))
      }
    },
    pin: {
      sinceBytes: Texts.garbageBytesOf((from ?? to).snapshot),
      // `to` counts twice: at the next change, the watcher retains another snapshot of about that size.
      maxBytes: (from === undefined ? 0 : snapshotBytes(from)) + 2 * snapshotBytes(to)
    }
  }
}

/** The limit of concurrent removals by prefix. Each has hundreds of writes in flight, enough to keep the node busy. */
const maxRemovalsByPrefix = 2

/** Makes the handlers. */
export const make = Effect.fnUntraced(function* (gate: Gate, withValue: Body.WithValue) {
  const map = yield* ReplicatedMap.ReplicatedMap
  const reader = yield* Reader.make
  const state = yield* NodeState
  const remover = yield* LocalRemover
  /** Reads a key. If a peer has the key, but its value is too large to reach this node, the answer is 503, not 404. */
  const lookUp = (key: string, respond: typeof valueOf): Effect.Effect<Response, Problems.Unavailable> => {
    // This is the state of the snapshot. The node goes on while the snapshot waits for the disk.
    const replica = mapIn(Ref.getUnsafe(state))
    return Effect.flatMap(reader.snapshot, (snapshot) => {
      const versions = Views.visibleVersions(snapshot, key)
      if (versions.length > 0) return Effect.succeed(respond(versions, snapshot))
      if (replica === undefined || !tooLargeLabels(replica).has(key)) return Effect.succeed(noSuchKey)
      const detail = `the key's value is too large to reach this node: ${tooLargeAdvice}`
      return Effect.fail(new Problems.Unavailable({ detail }))
    })
  }
  const writeBatch = yield* BatchWriter
  const batches = yield* BatchQueue.make
  const removals = Semaphore.makeUnsafe(maxRemovalsByPrefix)
  const takeWatcherSlot = EventStreams.makeSlots(limits.watchers, "watchers")
  const takeAnnouncementSlot = EventStreams.makeSlots(limits.announcements, "announcements")

  return {
    put: ({ exchange, params: { key }, query }) =>
      withValue(exchange, limits.bodyBytes, (value) => {
        const ttl = query.ttl === undefined ? undefined : Ttl.parseMs(query.ttl)
        const written = Problems.mapRefusal(map.put(key, value, { ttl, replaces: query.replaces?.map(versionOf) }))
        return Effect.map(written, (version) => json({ version }, { etag: etagOf(version) }))
      }),

    putAll: ({ exchange }) =>
      withValue(
        exchange,
        limits.bodyBytes,
        (body) => Batch.putAll(writeBatch, body),
        (batch) => batches.run(exchange, batch)
      ),

    get: ({ params: { key } }) => lookUp(key, valueOf),

    remove: Effect.fnUntraced(function* ({ params: { key }, query: { replaces = [] } }) {
      const removal = yield* Problems.mapRefusal(remover.remove(key, replaces.map(versionOf)))
      // The node is in its initial sync, so the gate turns this 404 into a 503.
      if (removal === undefined) return noSuchKey
      if (removal.removed || replaces.length > 0) return empty(204)
      return removal.announcedAt === undefined ? noSuchKey : yield* announcedAt(removal.announcedAt)
    }),

    withdraw: Effect.fnUntraced(function* ({ params: { key } }) {
      // The node refuses only an invalid key, and no node can announce such a key.
      const removal = yield* Effect.orElseSucceed(remover.withdraw(key), constUndefined)
      if (removal?.removed === true) return empty(204)
      return yield* removal?.announcedAt === undefined
        ? new Problems.NotFound({ detail: "no node announces this key" })
        : announcedAt(removal.announcedAt)
    }),

    entries: ({ params: { key } }) => lookUp(key, entriesOf),

    list: Effect.fnUntraced(function* ({ query: { after, limit = mapLimits.pageSize, prefix = "" } }) {
      const snapshot = yield* reader.snapshot
      const all = Chunked.flatMap(Stream.succeed(snapshot), () => shownVersions(snapshot, prefix, after))
      const { elements, hasMore } = yield* Pages.first(all, Number(limit), printAt(snapshot.uptimeMs))
      return entriesOf(elements, snapshot, hasMore ? elements.at(-1)?.key : undefined)
    }),

    removePrefix: Effect.fnUntraced(function* ({ query: { all = "false", prefix = "" } }) {
      if (prefix === "" && all !== "true") {
        return yield* new Problems.BadRequest({
          detail: "prefix: is empty, which would remove every key; add all=true to do that"
        })
      }
      const removal = removals.withPermit(ReplicatedMap.removePrefix(map, prefix, { all: true }))
      return json({ removed: yield* Problems.mapRefusal(removal) })
    }),

    watch: ({ exchange, query: { prefix = "" } }) => {
      const advances = Stream.unwrap(Effect.as(gate.awaitReadable, reader.follow(prefix)))
      return Effect.as(
        takeWatcherSlot(exchange.client),
        EventStreams.respond(Stream.map(advances, (advance) => eventsOf(advance, prefix)))
      )
    },

    announce: Effect.fnUntraced(function* ({ exchange, params: { key } }) {
      const slot = yield* takeAnnouncementSlot(exchange.client)
      const lost = yield* Deferred.make<void>()
      const onLost = () => void Deferred.doneUnsafe(lost, Effect.void)
      const version = yield* withValue(exchange, mapLimits.announcedBytes, (value) =>
        Problems.mapRefusal(map.announce(key, value, { onLost }))
      )
      // Finalizers run in reverse order, so this one frees the slot before the withdrawal, which may have to wait.
      // Pending withdrawals stay bounded: a new announcement queues behind them, and holds its slot while it waits.
      yield* Effect.addFinalizer(() => slot.free)
      const parts = () => EventStreams.format("announced", [JSON.stringify({ type: "announced", key, version })])
      const announced = Stream.succeed({ parts, pin: undefined })
      return EventStreams.respond(Stream.concat(announced, Stream.fromEffectDrain(Deferred.await(lost))))
    })
  } satisfies Handlers<"map">
})
