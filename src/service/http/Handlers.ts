/**
 * What each endpoint does.
 */
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Stream from "effect/Stream"
import { HttpServerRequest } from "effect/http/HttpServerRequest"
import * as HttpServerResponse from "effect/http/HttpServerResponse"
import * as HttpApiBuilder from "effect/http-api/HttpApiBuilder"
import * as HttpApiMiddleware from "effect/http-api/HttpApiMiddleware"
import { limits as mapLimits } from "../map/Messages.ts"
import * as Ttl from "../map/Ttl.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import type { Value } from "../../node/protocol/Value.ts"
import { api, CatchUp, Checks } from "./Api.ts"
import type { Backend } from "./Backend.ts"
import * as Body from "./Body.ts"
import { etagOf, isRead, matches, versionOf } from "./Conditions.ts"
import * as EventStreams from "./EventStreams.ts"
import { print } from "./Json.ts"
import { limits } from "./Limits.ts"
import * as Problems from "./Problems.ts"

/** What the handlers need. */
export interface Options {
  readonly backend: Backend
  /** Done when the server shuts down. Event streams then end. */
  readonly closing: Effect.Effect<void>
  /** Makes the OpenAPI document. */
  readonly document: () => Readonly<Record<string, unknown>>
}

/** For bodies with users' values, whose numbers `HttpApi` would print otherwise than nodes take them. */
const json = (body: Value, headers: Readonly<Record<string, string | undefined>> = {}) =>
  HttpServerResponse.text(print(body), { contentType: "application/json", headers })

const noSuchKey = (): Problems.NotFound => new Problems.NotFound({ detail: "this node has no such key" })

const mapHandlers = ({ backend, closing }: Options) => {
  const takeWatcherSlot = EventStreams.makeSlots(limits.watchers, "watchers")
  const takeAnnouncementSlot = EventStreams.makeSlots(limits.announcements, "announcements")
  const entriesOf = (key: string) => Problems.read(() => backend.entries(key))

  return HttpApiBuilder.group(api, "map", (handlers) =>
    handlers
      .handleRaw(
        "put",
        Effect.fnUntraced(function* ({ params: { key }, query, request }) {
          const value = yield* Body.read(request, limits.bodyBytes)
          const ttl = query.ttl === undefined ? undefined : Ttl.parseMs(query.ttl)
          const replaces = query.replaces?.map(versionOf)
          const version = yield* Problems.write(() => backend.put(key, value, { ttl, replaces }))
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
          yield* Problems.write(() => backend.remove(key, { replaces: replaces.map(versionOf) }))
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
          const { elements: entries, hasMore } = yield* Problems.read(() => backend.list(prefix, after, Number(limit)))
          const next = hasMore ? entries.at(-1)?.key : undefined
          return json(next === undefined ? { entries } : { entries, next })
        })
      )
      .handle(
        "watch",
        Effect.fnUntraced(function* ({ query: { prefix = "" } }) {
          yield* takeWatcherSlot
          const batches = Stream.fromAsyncIterable(backend.watch(prefix), (defect) => new Error(String(defect)))
          return EventStreams.respond(Stream.orDie(batches), closing)
        })
      )
      .handleRaw(
        "announce",
        Effect.fnUntraced(function* ({ params: { key }, request }) {
          yield* takeAnnouncementSlot
          const value = yield* Body.read(request, mapLimits.announcedBytes)
          const { lost, version } = yield* Effect.acquireRelease(
            Problems.write(() => backend.announce(key, value)),
            ({ withdraw }) => Effect.promise(withdraw)
          )
          const announced = Stream.succeed([{ type: "announced", key, version }])
          return EventStreams.respond(
            Stream.concat(announced, Stream.never),
            Effect.raceFirst(
              closing,
              Effect.promise(() => lost)
            )
          )
        })
      )
  )
}

/** A cursor is an index and the id of the process, because another process may have learned the values in another order. */
const parseCursor = (cursor: string, processId: string): Effect.Effect<number, Problems.BadRequest | Problems.Gone> => {
  const [, id, index] = /^([0-9a-z]+)-(\d{1,15})$/.exec(cursor) ?? []
  if (id === processId) return Effect.succeed(Number(index))
  return id === undefined
    ? Effect.fail(new Problems.BadRequest({ detail: "after: must be the `next` of a page" }))
    : Effect.fail(new Problems.Gone({ detail: "after: is from another node, or from before a restart; begin again" }))
}

const setHandlers = ({ backend }: Options) =>
  HttpApiBuilder.group(api, "set", (handlers) =>
    handlers
      .handleRaw("add", ({ request }) =>
        Effect.flatMap(Body.read(request, limits.bodyBytes), (value) => Problems.write(() => backend.add(value)))
      )
      .handle(
        "read",
        Effect.fnUntraced(function* ({ query: { after = "", limit = mapLimits.pageSize } }) {
          const from = after === "" ? 0 : yield* parseCursor(after, backend.processId)
          const { elements: values, hasMore } = yield* Problems.read(() => backend.values(from, Number(limit)))
          return json(hasMore ? { values, next: `${backend.processId}-${from + values.length}` } : { values })
        })
      )
  )

const nodeHandlers = ({ backend, document }: Options) => {
  const status = Problems.read(backend.status)
  return HttpApiBuilder.group(api, "node", (handlers) =>
    handlers
      .handle("members", () => Effect.map(status, ({ members, node }) => ({ node, members })))
      .handle("health", () =>
        Effect.map(status, ({ connected, current, keys, lagMs, node, reason, unconfirmed, values }) =>
          HttpServerResponse.jsonUnsafe(
            { node, ready: current, reason, connected, keys, values, unconfirmed, lag_ms: Math.round(lagMs) },
            { status: current ? 200 : 503 }
          )
        )
      )
      .handle("alive", () => Effect.succeed("ok\n"))
      .handle("ready", () => {
        const detail = backend.whyNotCurrent()
        return detail === undefined ? Effect.succeed("ok\n") : Effect.fail(new Problems.Unavailable({ detail }))
      })
      .handle("openapi", () => Effect.sync(() => HttpServerResponse.jsonUnsafe(document())))
  )
}

/** Effect's own answer to a request that does not decode has no body. */
const checks = HttpApiMiddleware.layerSchemaErrorTransform(Checks, ({ cause }) =>
  Effect.fail(new Problems.BadRequest({ detail: Issue.format(cause.issue) }))
)

const catchUp = ({ backend }: Options) =>
  Layer.succeed(
    CatchUp,
    Effect.fnUntraced(function* (handler) {
      if (!backend.isReadable()) yield* Effect.promise(() => backend.started)
      const reason = backend.whyNotCurrent()
      if (!backend.isReadable() && isRead((yield* HttpServerRequest).method)) {
        return yield* new Problems.Unavailable({
          detail: `this node has not caught up with its cluster yet (${reason})`
        })
      }
      return HttpServerResponse.setHeader(yield* handler, "gossip-current", String(reason === undefined))
    })
  )

/** Adds all endpoints to the router. */
export const layer = (options: Options) =>
  HttpApiBuilder.layer(api).pipe(
    Layer.provide([mapHandlers(options), setHandlers(options), nodeHandlers(options)]),
    Layer.provide([checks, catchUp(options)])
  )
