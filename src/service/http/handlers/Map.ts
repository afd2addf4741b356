/**
 * The endpoints of the map.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Stream from "effect/Stream"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as HttpApiBuilder from "effect/http-api/HttpApiBuilder"
import { isCurrent } from "../../../node/runtime/Readiness.ts"
import { NodeState, readiness } from "../../../node/runtime/State.ts"
import { type Entry, limits as mapLimits } from "../../map/Messages.ts"
import * as ReplicatedMap from "../../map/ReplicatedMap.ts"
import * as Ttl from "../../map/Ttl.ts"
import { api } from "../Api.ts"
import * as Body from "../Body.ts"
import { etagOf, matches, versionOf } from "../Conditions.ts"
import * as EventStreams from "../EventStreams.ts"
import { limits } from "../Limits.ts"
import * as Problems from "../Problems.ts"
import { firstPage, json } from "../Responses.ts"

const toWire = ({ ttlMs, ...entry }: ReplicatedMap.Entry): Entry =>
  ttlMs === undefined ? entry : { ...entry, ttl_ms: ttlMs }

const noSuchKey = (): Problems.NotFound => new Problems.NotFound({ detail: "this node has no such key" })

/** `closing` is done when the server shuts down. Event streams then end. */
export const layer = (closing: Effect.Effect<void>) =>
  HttpApiBuilder.group(
    api,
    "map",
    Effect.fnUntraced(function* (handlers) {
      const map = yield* ReplicatedMap.ReplicatedMap
      const state = yield* NodeState
      const takeWatcherSlot = EventStreams.makeSlots(limits.watchers, "watchers")
      const takeAnnouncementSlot = EventStreams.makeSlots(limits.announcements, "announcements")
      const entriesOf = (key: string) => Problems.read(Effect.map(map.entries(key), (found) => found.map(toWire)))

      const toEvent = (event: ReplicatedMap.Change | ReplicatedMap.Synced): EventStreams.Event => {
        if (event.type === "synced") return { ...event, current: isCurrent(readiness(Ref.getUnsafe(state))) }
        return event.type === "put" ? { ...toWire(event), type: "put" } : event
      }

      return handlers
        .handleRaw(
          "put",
          Effect.fnUntraced(function* ({ params: { key }, query, request }) {
            const value = yield* Body.read(request, limits.bodyBytes)
            const ttl = query.ttl === undefined ? undefined : Ttl.parseMs(query.ttl)
            const replaces = query.replaces?.map(versionOf)
            const version = yield* Problems.write(map.put(key, value, { ttl, replaces }))
            return json({ version }, { etag: etagOf(version) })
          })
        )
        .handle(
          "get",
          Effect.fnUntraced(function* ({ headers: conditions, params: { key } }) {
            const [entry, ...conflicts] = yield* entriesOf(key)
            if (entry === undefined) return yield* noSuchKey()
            if (!matches(conditions["if-match"] ?? "*", entry.version)) {
              return yield* new Problems.PreconditionFailed({ detail: `If-Match: the version is ${entry.version}` })
            }
            const headers = {
              etag: etagOf(entry.version),
              "gossip-conflicts": String(conflicts.length),
              "gossip-ttl-ms": entry.ttl_ms?.toString()
            }
            return matches(conditions["if-none-match"] ?? "", entry.version)
              ? HttpServerResponse.empty({ status: 304, headers })
              : json(entry.value, headers)
          })
        )
        .handle(
          "remove",
          Effect.fnUntraced(function* ({ params: { key }, query: { replaces = [] } }) {
            const entries = yield* entriesOf(key)
            // Also if the key shows nothing, because it may have hidden versions.
            yield* Problems.write(map.remove(key, { replaces: replaces.map(versionOf) }))
            if (replaces.length > 0 || entries.some(({ node }) => node === undefined)) return
            const owner = entries[0]?.node
            return yield* owner === undefined
              ? noSuchKey()
              : new Problems.Conflict({
                  detail: `the key is announced at the node ${owner}, and goes when its owner does`
                })
          })
        )
        .handle("entries", ({ params: { key } }) =>
          Effect.flatMap(entriesOf(key), (entries) =>
            entries.length === 0 ? Effect.fail(noSuchKey()) : Effect.succeed(json({ entries }))
          )
        )
        .handle(
          "list",
          Effect.fnUntraced(function* ({ query: { after, limit = mapLimits.pageSize, prefix = "" } }) {
            const { elements: entries, hasMore } = yield* Problems.read(
              firstPage(Stream.map(map.list(prefix, { after }), toWire), Number(limit))
            )
            const next = hasMore ? entries.at(-1)?.key : undefined
            return json(next === undefined ? { entries } : { entries, next })
          })
        )
        .handle(
          "watch",
          Effect.fnUntraced(function* ({ query: { prefix = "" } }) {
            yield* takeWatcherSlot
            return EventStreams.respond(Stream.chunks(Stream.map(map.mirror(prefix), toEvent)), closing)
          })
        )
        .handleRaw(
          "announce",
          Effect.fnUntraced(function* ({ params: { key }, request }) {
            yield* takeAnnouncementSlot
            const value = yield* Body.read(request, mapLimits.announcedBytes)
            const lost = yield* Deferred.make<void>()
            const onLost = () => void Deferred.doneUnsafe(lost, Effect.void)
            const version = yield* Problems.write(map.announce(key, value, { onLost }))
            const announced = Stream.succeed([{ type: "announced", key, version }])
            return EventStreams.respond(
              Stream.concat(announced, Stream.never),
              Effect.raceFirst(closing, Deferred.await(lost))
            )
          })
        )
    })
  )
