/**
 * The HTTP API of a node: its endpoints, with their parameters, bodies and statuses. Requests are decoded by it, and
 * the OpenAPI document is generated from it.
 */
import * as Record from "effect/Record"
import * as Schema from "effect/Schema"
import * as HttpApi from "effect/http-api/HttpApi"
import * as HttpApiEndpoint from "effect/http-api/HttpApiEndpoint"
import * as HttpApiGroup from "effect/http-api/HttpApiGroup"
import * as HttpApiMiddleware from "effect/http-api/HttpApiMiddleware"
import * as HttpApiSchema from "effect/http-api/HttpApiSchema"
import * as OpenApi from "effect/http-api/OpenApi"
import { GossipStatusOk } from "../../node/api/Status.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Messages from "../map/Messages.ts"
import * as Ttl from "../map/Ttl.ts"
import * as Problems from "./Problems.ts"

const text = (description: string) => Schema.String.annotate({ description })
const count = (description: string) => Schema.Int.annotate({ description })

/**
 * The status, with the ranges of the settings declared again. The node's own schemas check them in an opaque filter, so
 * the OpenAPI document would allow "NaN".
 */
const Status = Schema.Struct({
  ...GossipStatusOk.fields,
  settings: Schema.Struct(
    Record.map(Settings.descriptions, ({ range: { isInteger, maximum, minimum } }) =>
      (isInteger ? Schema.Int : Schema.Finite).check(Schema.isBetween({ minimum, maximum }))
    )
  )
})

/** An integer in a query or a header. Document.ts shows it as the number that it stands for. */
const digits = (description: string, range: { readonly minimum: number; readonly maximum?: number }) => {
  const { maximum = Infinity, minimum } = range
  return Schema.String.annotate({ description, contentSchema: { type: "integer", ...range } }).check(
    Schema.makeFilter(
      (given) =>
        (/^(?:0|[1-9]\d*)$/.test(given) && Number(given) >= minimum && Number(given) <= maximum) ||
        `must be an integer from ${minimum} to ${maximum}`
    )
  )
}

const about = (summary: string, description: string) => OpenApi.annotations({ summary, description })

const Value = Schema.Unknown.annotate({ description: "Any JSON" })
const Key = text(`1 to ${Messages.limits.keyBytes} bytes of UTF-8; it may have slashes`).pipe(
  Schema.decodeTo(Messages.Key)
)
const Version = text("Identifies a write, the same at every node")

const entryFields = {
  key: Schema.String,
  value: Value,
  version: Version,
  ttl_ms: Schema.optionalKey(count("What is left of the time to live, if there is one")),
  node: Schema.optionalKey(text("The node that announces the key, if it is announced"))
}
const Entry = Schema.Struct(entryFields).annotate({ identifier: "Entry" })

/** The body of `POST /v1/keys`, which sets many keys. A response of `GET /v1/keys` is valid as this body. */
export const PutAllBody = Schema.Struct({
  entries: Schema.Array(
    Schema.Struct({
      key: Key,
      value: Value,
      ttl_ms: Schema.optionalKey(
        count(
          "After how long the key expires, at least 1. Leave the field out for a key that never expires. " +
            "An entry with 0 and a version has expired, and is refused with 410"
        ).check(Schema.isBetween({ minimum: 0, maximum: Messages.limits.ttlMs }))
      ),
      version: Schema.optionalKey(text("Ignored: the write gets a new one")),
      node: Schema.optionalKey(text("Marks an announced entry, which is refused with 409"))
    }).check(Ttl.isNotZero)
  ).check(
    Schema.isMaxLength(Messages.limits.pageSize),
    Schema.makeFilter(
      (entries) => new Set(entries.map(({ key }) => key)).size === entries.length || "must not have a key twice"
    )
  ),
  next: Schema.optionalKey(text("Ignored"))
})

const Refusal = Schema.Struct({
  index: count("The place of the entry in the request, from 0"),
  status: count("The status that a PUT of it would get"),
  detail: Schema.String
})

/** A server-sent event. Its name is also the `type` of its data. */
const event = <const Type extends string, Fields extends Schema.Struct.Fields>(
  type: Type,
  description: string,
  fields: Fields
) =>
  Schema.Struct({
    event: Schema.Literal(type),
    data: Schema.fromJsonString(Schema.Struct({ type: Schema.Literal(type), ...fields }))
  }).annotate({ description })

const WatchEvent = Schema.Union([
  event("put", "The key shows this value", entryFields),
  event("synced", "All keys that were there have been sent. It comes again whenever `current` changes", {
    current: Schema.Boolean
  }),
  event("remove", "The key was removed, or its announcement has ended", { key: Schema.String }),
  event("expire", "The key's time to live is over", { key: Schema.String })
]).annotate({ identifier: "WatchEvent" })

const Health = Schema.Struct({
  node: Schema.String,
  ready: Schema.Boolean.annotate({ description: "Whether the node should be sent requests" }),
  current: Schema.Boolean.annotate({
    description: "Whether it is connected, hears its peers, and has caught up with them"
  }),
  reason: Schema.optionalKey(text("Why it is not current")),
  initial_sync_done: Schema.optionalKey(
    Schema.Boolean.annotate({ description: "Whether it has ever had its cluster's data" })
  ),
  connected: Schema.Boolean,
  keys: Schema.Int,
  values: Schema.Int,
  unconfirmed: count("Writes that may not have reached another node"),
  lag_ms: count("For how long the oldest of these has been waiting")
})

const params = { key: Key }

const prefix = Schema.optionalKey(text("Only the keys that begin with this"))
const all = Schema.optionalKey(
  Schema.String.annotate({
    description: "Allows an empty prefix, which removes every key",
    contentSchema: { type: "boolean" }
  }).check(Schema.makeFilter((given) => given === "true" || given === "false" || "must be true or false"))
)
const after = Schema.optionalKey(text("The `next` of the previous page"))
const next = Schema.optionalKey(text("The `after` of the next page; absent in the last one"))
const cursor = text("The `after` of the values that follow this page, also of those that are added later")
const { pageSize } = Messages.limits
const limit = Schema.optionalKey(
  digits("How many a page has at most. The default is the maximum", { minimum: 1, maximum: pageSize })
)
const ttl = Schema.optionalKey(
  text(`After how long the key expires: ${Ttl.expected}`).check(
    Schema.makeFilter((given) => Ttl.parseMs(given) !== undefined || `must be ${Ttl.expected}`)
  )
)
const replaces = Schema.optionalKey(
  Schema.Array(Schema.String)
    .check(Schema.isMaxLength(Messages.limits.replaces))
    .annotate({ description: "Versions seen elsewhere. They go too, even if this node has not heard of them yet" })
)

const etag = text("The version, in quotes")
const entryHeaders = {
  etag,
  "gossip-conflicts": digits("How many concurrent values the key has besides this one", { minimum: 0 }),
  "gossip-ttl-ms": Schema.optionalKey(digits("What is left of the time to live, if there is one", { minimum: 0 }))
}

const writeProblems = [Problems.TooLarge, Problems.UnsupportedEncoding, Problems.NoRoom] as const

/** Declares the errors that any request may get. */
class Checks extends HttpApiMiddleware.Service<Checks>()("maelstrom-gossip/http/Api/Checks", {
  error: [
    Problems.BadRequest,
    Problems.Unauthorized,
    Problems.Forbidden,
    Problems.ExpectationFailed,
    Problems.Unavailable
  ]
}) {}

const map = HttpApiGroup.make("map").add(
  HttpApiEndpoint.put("put", "/v1/keys/:key", {
    params,
    query: { ttl, replaces },
    payload: Value,
    success: HttpApiSchema.WithHeaders(Schema.Struct({ version: Version }), { etag }),
    error: writeProblems
  }).annotateMerge(
    about("Set a key", "Answered when the node has the write, on disk if it has one. Preconditions are refused.")
  ),
  HttpApiEndpoint.get("get", "/v1/keys/:key", {
    params,
    headers: {
      "if-none-match": Schema.optionalKey(text("304 if it names the version")),
      "if-match": Schema.optionalKey(text("412 unless it names the version"))
    },
    success: [
      HttpApiSchema.WithHeaders(Value, entryHeaders),
      HttpApiSchema.WithHeaders(HttpApiSchema.Empty(304).annotate({ description: "Not Modified" }), entryHeaders)
    ],
    error: [Problems.NotFound, Problems.PreconditionFailed]
  }).annotateMerge(about("Get a key's value", "Of concurrent values, every node shows the same one.")),
  HttpApiEndpoint.delete("remove", "/v1/keys/:key", {
    params,
    query: { replaces },
    success: HttpApiSchema.NoContent.annotate({ description: "Removed" }),
    error: [Problems.NotFound, Problems.Conflict, Problems.TooLarge, Problems.NoRoom]
  }).annotateMerge(
    about(
      "Remove a key",
      "Removes the versions that this node holds, and those in `replaces`. 404 if there are none; 409 if the key is only announced."
    )
  ),
  HttpApiEndpoint.get("entries", "/v1/entries/:key", {
    params,
    success: Schema.Struct({ entries: Schema.Array(Entry) }),
    error: Problems.NotFound
  }).annotateMerge(about("Get a key with its conflicts", "The entry that it shows, then those of concurrent writes.")),
  HttpApiEndpoint.get("list", "/v1/keys", {
    query: { prefix, after, limit },
    success: Schema.Struct({ entries: Schema.Array(Entry), next })
  }).annotateMerge(about("List keys", "One page, in the order of UTF-16 code units.")),
  HttpApiEndpoint.post("putAll", "/v1/keys", {
    payload: PutAllBody,
    success: Schema.Struct({ written: count("How many keys were set"), refused: Schema.Array(Refusal) }),
    error: [Problems.TooLarge, Problems.UnsupportedEncoding]
  }).annotateMerge(
    about(
      "Set many keys",
      "Each entry is a write of its own, and they share their fsyncs. Those that the node refuses are in `refused`, and the others are written. After a status of 4xx nothing is written; after one of 5xx, some may be."
    )
  ),
  HttpApiEndpoint.delete("removePrefix", "/v1/keys", {
    query: { prefix, all },
    success: Schema.Struct({ removed: count("How many keys went") }),
    error: [Problems.TooLarge, Problems.NoRoom]
  }).annotateMerge(
    about(
      "Remove the keys with a prefix",
      "Each is a write of its own, so some may be gone after an error. Announced keys stay. A node in its initial sync answers 503."
    )
  ),
  HttpApiEndpoint.get("watch", "/v1/watch", {
    query: { prefix },
    success: HttpApiSchema.StreamSse({ events: WatchEvent })
  }).annotateMerge(
    about(
      "Watch keys",
      "Server-sent events: a `put` for each key, then `synced`, then every change. A client that reconnects gets all keys again, and drops the others at the first `synced`. A node that has just started holds the events until it is readable."
    )
  ),
  HttpApiEndpoint.put("announce", "/v1/announcements/:key", {
    params,
    payload: Value,
    success: HttpApiSchema.StreamSse({
      events: event("announced", "The node announces the key", { key: Schema.String, version: Version })
    }),
    error: writeProblems
  }).annotateMerge(about("Announce a key", "The key is set for as long as the response's stream stays open.")),
  HttpApiEndpoint.delete("withdraw", "/v1/announcements/:key", {
    params,
    success: HttpApiSchema.NoContent.annotate({ description: "This node no longer announces the key" }),
    error: [Problems.NotFound, Problems.Conflict]
  }).annotateMerge(
    about(
      "End an announcement",
      "Also ends the streams that hold it. 404 if no node announces the key; 409 if only another one does."
    )
  )
)

const set = HttpApiGroup.make("set").add(
  HttpApiEndpoint.post("add", "/v1/values", {
    payload: Value,
    success: HttpApiSchema.NoContent.annotate({ description: "The node has the value, on disk if it has one" }),
    error: writeProblems
  }).annotateMerge(about("Add a value to the set", "The set only grows. Adding a value again changes nothing.")),
  HttpApiEndpoint.get("read", "/v1/values", {
    query: { after, limit },
    success: HttpApiSchema.WithHeaders(Schema.Struct({ values: Schema.Array(Value), next }), {
      "gossip-cursor": cursor
    }),
    error: Problems.Gone
  }).annotateMerge(about("Read the set", "One page, oldest first. 410 if `after` is from another process."))
)

const ok = Schema.String.pipe(HttpApiSchema.asText())

const node = HttpApiGroup.make("node").add(
  HttpApiEndpoint.get("members", "/v1/members", {
    success: Schema.Struct({ node: Schema.String, members: Schema.Array(Schema.String) })
  }).annotateMerge(about("List the members", "This node's name, and those of all that it knows, itself included.")),
  HttpApiEndpoint.get("health", "/v1/health", {
    success: Health,
    error: Health.pipe(HttpApiSchema.status(503))
  }).annotateMerge(about("Get the node's health", "200 if it is ready, and otherwise 503.")),
  HttpApiEndpoint.get("status", "/v1/status", { success: Status }).annotateMerge(
    about("Get the node's status", "Its counters, settings and memory, as the message `gossip_status_ok` has them.")
  ),
  HttpApiEndpoint.get("alive", "/healthz", { success: ok }).annotateMerge(
    about("Liveness probe", "200 while the process runs.")
  ),
  HttpApiEndpoint.get("ready", "/readyz", { success: ok }).annotateMerge(
    about("Readiness probe", "200 while the node should be sent requests.")
  ),
  HttpApiEndpoint.get("readable", "/readablez", { success: ok }).annotateMerge(
    about("Readiness probe of a sidecar", "200 while the node answers reads from its cluster's data, however old.")
  ),
  HttpApiEndpoint.get("openapi", "/openapi.json", {
    success: Schema.Record(Schema.String, Schema.Unknown)
  }).annotateMerge(about("Get this document", "OpenAPI 3.1."))
)

/** All endpoints. */
export const api = HttpApi.make("maelstrom-gossip")
  .add(map, set, node)
  .middleware(Checks)
  .annotateMerge(
    OpenApi.annotations({
      title: "maelstrom-gossip",
      description:
        "The replicated map and the set of one node. A request's body is JSON, whatever its Content-Type says."
    })
  )
