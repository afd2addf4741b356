/**
 * A client that asks one node at its HTTP port.
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as Struct from "effect/Struct"
import { GossipStatusOk } from "../../../node/api/Status.ts"
import { printCompact } from "../../../node/protocol/JsonText.ts"
import type { Value } from "../../../node/protocol/Value.ts"
import { limits } from "../../http/Limits.ts"
import { Entry } from "../../map/Messages.ts"
import {
  type Client,
  type Lookup,
  makeStaleWarning,
  NotCurrent,
  type Page,
  type PrefixRemoval,
  type Removal,
  type Status,
  type ValuePage,
  type Write,
  writeAll
} from "../Client.ts"
import * as Batches from "./Batches.ts"
import * as Requests from "./Requests.ts"
import { hasStatus, HttpError, isRefusal } from "./Requests.ts"
import * as Watch from "./Watch.ts"

const Members = Schema.Struct({ node: Schema.String, members: Schema.Array(Schema.String) })
const Entries = Schema.Struct({ entries: Schema.Array(Entry), next: Schema.optionalKey(Schema.String) })
const Removed = Schema.Struct({ removed: Schema.Int })
const StatusBody = Schema.Struct(Struct.omit(GossipStatusOk.fields, ["type"]))

const keyPath = (key: string): string => `/v1/keys/${encodeURIComponent(key)}`

const isIndeterminate = ({ isTransient, status }: HttpError): boolean =>
  status === undefined ? isTransient !== true : status >= 500 && status !== 507

/** Adds to the error of an indeterminate write that the write may have been carried out. */
const orIndeterminate = <A>(write: Effect.Effect<A, HttpError>): Effect.Effect<A, HttpError> =>
  Effect.mapError(write, (error) =>
    isIndeterminate(error) ? new HttpError({ message: `${error.message}; the write may have been carried out` }) : error
  )

const getStatus = (requests: Requests.Requests): Effect.Effect<Status, HttpError> =>
  Effect.map(requests.json(StatusBody, { method: "GET", path: "/v1/status" }), (status) => ({
    type: "gossip_status_ok",
    ...status
  }))

const get = ({ decode, send }: Requests.Requests, key: string): Effect.Effect<Lookup, HttpError> =>
  send({ method: "GET", path: `/v1/entries/${encodeURIComponent(key)}` }).pipe(
    Effect.flatMap(({ headers, text }) =>
      Effect.map(decode(Entries, text), ({ entries }) => ({
        entries,
        omitted: 0,
        isCurrent: Requests.isCurrent(headers)
      }))
    ),
    Effect.catchIf(hasStatus(404), ({ isCurrent = true }) => Effect.succeed({ entries: [], omitted: 0, isCurrent }))
  )

const list = ({ decode, send }: Requests.Requests, prefix: string) =>
  Stream.paginate<string | undefined, Page, HttpError>(
    undefined,
    Effect.fnUntraced(function* (after) {
      const { headers, text } = yield* send({ method: "GET", path: "/v1/keys", query: { prefix, after } })
      const { entries, next } = yield* decode(Entries, text)
      return [
        [{ entries, tooLarge: [], isCurrent: Requests.isCurrent(headers) }],
        Option.fromUndefinedOr(next)
      ] as const
    })
  )

/** Returns whether the key had a value that could be removed. */
const removeKey = ({ send }: Requests.Requests, key: string): Effect.Effect<boolean, HttpError> =>
  orIndeterminate(send({ method: "DELETE", path: keyPath(key) })).pipe(
    Effect.as(true),
    Effect.catchIf(hasStatus(404, 409), () => Effect.succeed(false))
  )

/** For the read before a removal. A node in its initial sync answers it with 503, and would remove nothing. */
const orNotCurrent = <A>(read: Effect.Effect<A, HttpError>): Effect.Effect<A, HttpError | NotCurrent> =>
  Effect.mapError(read, (error) =>
    error.status === 503 && error.isCurrent === false ? new NotCurrent({ message: error.message }) : error
  )

const remove = Effect.fnUntraced(function* (
  requests: Requests.Requests,
  key: string
): Effect.fn.Return<Removal, HttpError | NotCurrent> {
  const { entries, isCurrent } = yield* orNotCurrent(get(requests, key))
  return { wasThere: yield* removeKey(requests, key), owners: entries.flatMap(({ node }) => node ?? []), isCurrent }
})

const removePrefix = Effect.fnUntraced(function* (
  { decode, send }: Requests.Requests,
  prefix: string
): Effect.fn.Return<PrefixRemoval, HttpError | NotCurrent> {
  // Only a read is retried after a 503, and its failure means that no key was removed.
  yield* orNotCurrent(send({ method: "GET", path: "/v1/keys", query: { prefix, limit: 1 } }))
  const query = { prefix, all: prefix === "" ? "true" : undefined }
  const { headers, text } = yield* orIndeterminate(
    send({ method: "DELETE", path: "/v1/keys", query, timeout: "10 minutes" })
  )
  const { removed } = yield* orIndeterminate(decode(Removed, text))
  return { count: removed, isCurrent: Requests.isCurrent(headers) }
})

/**
 * Connects until the scope closes. It first checks that the server is a node, because the 404 of any other web server
 * would be mistaken for a missing key.
 */
export const connect = Effect.fnUntraced(function* (
  options: Requests.Options
): Effect.fn.Return<Client, HttpError, Scope.Scope> {
  const warnIfStale = makeStaleWarning()
  const requests = yield* Requests.make(options, ({ headers: { "gossip-current": current } }) =>
    current === undefined ? Effect.void : warnIfStale(options.url.origin, { current: current === "true" })
  )
  yield* Effect.catchIf(
    requests.json(Members, { method: "GET", path: "/v1/members" }),
    hasStatus(404),
    () => new HttpError({ message: `${requests.name} has no /v1/members, so it is not a node's --http-port` })
  )
  const add = (value: Value) =>
    Effect.asVoid(requests.send({ method: "POST", path: "/v1/values", body: printCompact(value) }))
  const put = ({ key, ttlMs, value }: Write) => {
    const ttl = ttlMs === undefined ? undefined : `${ttlMs}ms`
    return Effect.asVoid(
      requests.send({ method: "PUT", path: keyPath(key), query: { ttl }, body: printCompact(value) })
    )
  }
  return {
    limit: { bytes: limits.bodyBytes, source: "the limit of the HTTP port" },
    survey: Effect.map(getStatus(requests), (status) => ({ statuses: [status], unanswered: [], errors: [] })),
    add,
    // On several connections, values would overtake each other.
    addAll: (values) => writeAll(values, add, { concurrency: 1, isRefusal }),
    values: Stream.paginate<string | undefined, ValuePage, HttpError>(undefined, (after) =>
      Effect.map(Watch.readPage(requests, after), ({ isCurrent, next, values }) => [
        [{ values, isCurrent }],
        Option.fromUndefinedOr(next)
      ])
    ),
    watchValues: Watch.values(requests),
    get: (key) => get(requests, key),
    list: (prefix) => list(requests, prefix),
    watch: (prefix) => Watch.changes(requests, warnIfStale, prefix),
    put: (write) => orIndeterminate(put(write)),
    beginPuts: Effect.succeed({ putAll: (writes) => Batches.putAll(requests, writes), end: Effect.void }),
    remove: (key) => remove(requests, key),
    removePrefix: (prefix) => removePrefix(requests, prefix)
  }
})
