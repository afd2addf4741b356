/**
 * The endpoints of the map.
 */
import * as Deferred from "effect/Deferred"
import * as Effect from "effect/Effect"
import * as Ref from "effect/Ref"
import * as Schema from "effect/Schema"
import * as Stream from "effect/Stream"
import { mapIn } from "../../../node/api/Replicas.ts"
import * as Issue from "../../../node/protocol/Issue.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { NodeState } from "../../../node/runtime/State.ts"
import { type Entry, limits as mapLimits } from "../../map/Messages.ts"
import * as ReplicatedMap from "../../map/ReplicatedMap.ts"
import * as Ttl from "../../map/Ttl.ts"
import { PutAllBody } from "../Api.ts"
import * as Body from "../Body.ts"
import type { CatchUp } from "../CatchUp.ts"
import { etagOf, versionOf } from "../Conditions.ts"
import * as EventStreams from "../EventStreams.ts"
import { limits } from "../Limits.ts"
import * as Problems from "../Problems.ts"
import { empty, firstPage, json, problem, type Response } from "../Responses.ts"
import type { Handlers } from "../Router.ts"

const toWire = ({ ttlMs, ...entry }: ReplicatedMap.Entry): Entry =>
  ttlMs === undefined ? entry : { ...entry, ttl_ms: ttlMs }

const toEvent = (event: ReplicatedMap.Change | ReplicatedMap.Synced): EventStreams.Event =>
  event.type === "put" ? { ...toWire(event), type: "put" } : { ...event }

/** Made once, because it is the usual answer of a blocklist. */
const noSuchKey = problem(new Problems.NotFound({ detail: "this node has no such key" }))

const valueOf = (entries: ReadonlyArray<ReplicatedMap.Entry>): Response => {
  const [shown] = entries
  if (shown === undefined) return noSuchKey
  const headers = { etag: etagOf(shown.version), "gossip-conflicts": String(entries.length - 1) }
  return json(shown.value, shown.ttlMs === undefined ? headers : { ...headers, "gossip-ttl-ms": String(shown.ttlMs) })
}

type BatchEntry = (typeof PutAllBody.Type)["entries"][number]

// Other fields are refused: if a misspelt `ttl_ms` were ignored, its key would stay for ever.
const decodeStrictly = Schema.decodeUnknownEffect(PutAllBody, { onExcessProperty: "error" })

const decodeBatch = (body: Value) =>
  Effect.mapError(decodeStrictly(body), ({ issue }) => new Problems.BadRequest({ detail: Issue.format(issue) }))

/** Concurrent puts share their fsync. More than these would keep other clients waiting for too long. */
const maxPutsInFlight = 256

/** Makes the handlers. */
export const make = Effect.fnUntraced(function* (catchUp: CatchUp) {
  const map = yield* ReplicatedMap.ReplicatedMap
  const state = yield* NodeState
  /** A key that the node knows of must not be denied. */
  const lookUp = (key: string): Effect.Effect<ReadonlyArray<ReplicatedMap.Entry>, Problems.Unavailable> =>
    Effect.filterOrFail(
      map.entries(key),
      (found) => found.length > 0 || mapIn(Ref.getUnsafe(state))?.pulls.tooLarge.includes(key) !== true,
      () =>
        new Problems.Unavailable({
          detail: "the key's value is too large to reach this node: raise max_payload of the NATS servers"
        })
    )
  /** Returns the refusal of an entry, if any. A node that shuts down takes no further entry either, so that ends the request. */
  const putEntry = ({ key, ttl_ms, value }: BatchEntry, index: number) =>
    // The body was JSON, which the API's schema leaves unchecked.
    Effect.matchEffect(Problems.mapRefusal(map.put(key, value as Value, { ttl: ttl_ms })), {
      onSuccess: () => Effect.succeed([]),
      onFailure: (refusal) =>
        refusal._tag === "Unavailable"
          ? Effect.fail(refusal)
          : Effect.succeed([{ index, status: refusal.status, detail: refusal.detail ?? "" }])
    })
  const takeWatcherSlot = EventStreams.makeSlots(limits.watchers, "watchers")
  const takeAnnouncementSlot = EventStreams.makeSlots(limits.announcements, "announcements")

  return {
    put: Effect.fnUntraced(function* ({ exchange, params: { key }, query }) {
      const value = yield* Body.read(exchange, limits.bodyBytes)
      const ttl = query.ttl === undefined ? undefined : Ttl.parseMs(query.ttl)
      const replaces = query.replaces?.map(versionOf)
      const version = yield* Problems.mapRefusal(map.put(key, value, { ttl, replaces }))
      return json({ version }, { etag: etagOf(version) })
    }),

    putAll: Effect.fnUntraced(function* ({ exchange }) {
      const { entries } = yield* Effect.flatMap(Body.read(exchange, limits.bodyBytes), decodeBatch)
      const refused = (yield* Effect.forEach(entries, putEntry, { concurrency: maxPutsInFlight })).flat()
      return json({ written: entries.length - refused.length, refused })
    }),

    get: ({ params: { key } }) => Effect.map(lookUp(key), valueOf),

    remove: Effect.fnUntraced(function* ({ params: { key }, query: { replaces = [] } }) {
      const entries = yield* map.entries(key)
      // Also if the key shows nothing, because it may have hidden versions.
      yield* Problems.mapRefusal(map.remove(key, { replaces: replaces.map(versionOf) }))
      if (replaces.length > 0 || entries.some(({ node }) => node === undefined)) return empty(204)
      const owner = entries[0]?.node
      if (owner === undefined) return noSuchKey
      return yield* new Problems.Conflict({
        detail: `the key is announced at the node ${owner}, and goes when its owner does`
      })
    }),

    entries: ({ params: { key } }) =>
      Effect.map(lookUp(key), (found) => (found.length === 0 ? noSuchKey : json({ entries: found.map(toWire) }))),

    list: Effect.fnUntraced(function* ({ query: { after, limit = mapLimits.pageSize, prefix = "" } }) {
      const all = Stream.map(map.list(prefix, { after }), toWire)
      const { elements: entries, hasMore } = yield* firstPage(all, Number(limit))
      const next = hasMore ? entries.at(-1)?.key : undefined
      return json(next === undefined ? { entries } : { entries, next })
    }),

    removePrefix: Effect.fnUntraced(function* ({ query: { all = "false", prefix = "" } }) {
      if (prefix === "" && all !== "true") {
        return yield* new Problems.BadRequest({
          detail: "prefix: is empty, which would remove every key; add all=true to do that"
        })
      }
      return json({ removed: yield* Problems.mapRefusal(ReplicatedMap.removePrefix(map, prefix, { all: true })) })
    }),

    watch: ({ query: { prefix = "" } }) => {
      const events = Stream.unwrap(Effect.as(catchUp.await, map.mirror(prefix)))
      return Effect.as(takeWatcherSlot, EventStreams.respond(Stream.chunks(Stream.map(events, toEvent))))
    },

    announce: Effect.fnUntraced(function* ({ exchange, params: { key } }) {
      yield* takeAnnouncementSlot
      const value = yield* Body.read(exchange, mapLimits.announcedBytes)
      const lost = yield* Deferred.make<void>()
      const onLost = () => void Deferred.doneUnsafe(lost, Effect.void)
      const version = yield* Problems.mapRefusal(map.announce(key, value, { onLost }))
      const announced = Stream.succeed([{ type: "announced", key, version }])
      return EventStreams.respond(Stream.concat(announced, Stream.fromEffectDrain(Deferred.await(lost))))
    })
  } satisfies Handlers<"map">
})
