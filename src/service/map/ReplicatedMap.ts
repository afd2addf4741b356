/**
 * A replicated map, whose keys can be overwritten, be removed and expire. Any node accepts writes at any time, without
 * a quorum. All nodes converge to the same keys and values once they can reach each other. docs/service/MAP.md
 * describes the guarantees and their costs.
 *
 * @module
 * @since 0.3.0
 */
import * as Arr from "effect/Array"
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Duration from "effect/Duration"
import * as Effect from "effect/Effect"
import * as Layer from "effect/Layer"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import type * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import * as DefensiveCopy from "../../node/api/DefensiveCopy.ts"
import * as InitialSyncWait from "../../node/api/InitialSyncWait.ts"
import { mapIn } from "../../node/api/Replicas.ts"
import type { RefusalKind } from "../../node/gossip/Admission.ts"
import * as Packed from "../../node/gossip/data/Packed.ts"
import * as Options from "../../node/replication/Options.ts"
import { Peers } from "../../node/gossip/Peers.ts"
import * as Settings from "../../node/api/Settings.ts"
import { SharesSteps } from "../../node/runtime/loop/Batcher.ts"
import * as Chunked from "../../node/runtime/parts/Chunked.ts"
import * as Component from "../../node/runtime/parts/Component.ts"
import type { Registry } from "../../node/runtime/contract/Registry.ts"
import type { Self } from "../../node/runtime/loop/Self.ts"
import { textOf } from "../../node/runtime/diagnostics/Defect.ts"
import type { NodeState } from "../../node/runtime/step/State.ts"
import * as Compiled from "../../node/protocol/Compiled.ts"
import * as Issue from "../../node/protocol/Issue.ts"
import { ErrorCode, type WireBody } from "../../node/protocol/Message.ts"
import type { Value } from "../../node/protocol/Value.ts"
import * as Announcer from "./Announcer.ts"
import * as BatchWriter from "./BatchWriter.ts"
import { component } from "./Component.ts"
import type * as ChangeLog from "./data/ChangeLog.ts"
import * as Copies from "./data/Copies.ts"
import * as Views from "./data/Views.ts"
import * as Messages from "./Messages.ts"
import * as Reader from "./Reader.ts"
import { LocalRemover, type Remover, removalOf } from "./Remover.ts"
import * as Ttl from "./Ttl.ts"
import * as Watchers from "./Watchers.ts"
import * as WriteOptions from "./WriteOptions.ts"
import * as Configuration from "../../node/api/Configuration.ts"

/**
 * The limits of the map, such as the size of a key, the nesting depth of a value, the longest time to live, and the
 * number of entries in a page of results.
 *
 * @category constants
 * @since 0.3.0
 */
export const limits = Messages.limits

/**
 * A key with one of its values.
 *
 * @category models
 * @since 0.3.0
 */
export interface Entry<A = Value> {
  readonly key: string
  readonly value: A
  /** Identifies the write. It is the same at every node. */
  readonly version: string
  /** The remaining time to live in ms, if the key expires. */
  readonly ttlMs?: number
  /** The name of the node that has announced the key, if the key was set by `announce`. */
  readonly node?: string
}

/**
 * A change of a key: it has a new value, was removed, or has expired. An announced key gets a `remove` when its
 * announcement ends, for example because its process has stopped.
 *
 * @category models
 * @since 0.3.0
 */
export type Change<A = Value> =
  | ({ readonly type: "put" } & Entry<A>)
  | { readonly type: "remove" | "expire"; readonly key: string }

/**
 * An event of `mirror`. The first `synced` follows the puts of the keys that existed when the stream began. Another
 * `synced` comes whenever `current` changes.
 *
 * @category models
 * @since 0.3.0
 */
export interface Synced {
  readonly type: "synced"
  /**
   * Whether the node is up to date: at most 10 s behind the peers from which it receives messages. While this is false,
   * values may be stale, and announced keys may be missing.
   *
   * @since 0.4.0
   */
  readonly current?: boolean
}

/**
 * The options of a removal.
 *
 * @category models
 * @since 0.3.0
 */
export interface RemoveOptions {
  /**
   * Versions of the key that the caller has seen, perhaps at other nodes. The write replaces these versions too, even
   * if they have not reached this node yet. Default: none; the write replaces only the versions that this node holds.
   */
  readonly replaces?: ReadonlyArray<string> | undefined
}

/**
 * The options of a removal by prefix.
 *
 * @category models
 * @since 0.4.0
 */
export interface RemovePrefixOptions {
  /** Allows the empty prefix, which removes every key. Default: false. */
  readonly all?: boolean | undefined
}

/**
 * The options of a put.
 *
 * @category models
 * @since 0.3.0
 */
export interface PutOptions extends RemoveOptions {
  /**
   * The time to live. A number is in ms. The key may expire late, but never early. Default: the key does not expire.
   */
  readonly ttl?: Duration.Input | undefined
}

/**
 * The options of an announcement.
 *
 * @category models
 * @since 0.3.0
 */
export interface AnnounceOptions {
  /**
   * Called if the announcement ends before its scope closes. That happens in two cases:
   *
   * - Somebody has called `withdraw` for the key.
   * - A later announcement of the same key has ended, and the node refuses to restore the value of this announcement,
   *   for example because the announcements of the node would exceed their size limit.
   *
   * The function must not block. Default: the node logs a warning.
   */
  readonly onLost?: ((error: MapError) => void) | undefined
}

/**
 * A write was refused, and has changed nothing. With {@link schema}, this is also the error of a read that finds a
 * value that does not match the schema.
 *
 * @category errors
 * @since 0.3.0
 */
export class MapError extends Data.TaggedError("MapError")<{
  /**
   * The error code:
   *
   * - 11: the node is shutting down.
   * - 12: the key, the value or an option is invalid or too large.
   * - 14: the write would exceed the node's memory limit, or its limit for announcements.
   */
  readonly code: number
  readonly message: string
  /**
   * The reason as a name. Unlike `code`, it distinguishes a value that is too large from an invalid value.
   *
   * @since 0.4.0
   */
  readonly kind?: RefusalKind
}> {}

/**
 * A map with values of the type `A`. `E` is the error type of its reads. Every value that a reader gets is a copy.
 *
 * A node in its initial sync cannot know that a key does not exist. So `list` waits for the sync, and so does a read or
 * a removal of a key that the node lacks. If the node stops first, the call dies with a `RequestError` of code 11.
 *
 * @category models
 * @since 0.3.0
 */
export interface Api<A, E = never> {
  /**
   * Sets a key, and returns the new version. It completes when this node has stored the write (on disk, if the node has
   * a journal).
   */
  readonly put: (key: string, value: A, options?: PutOptions) => Effect.Effect<string, MapError>
  /** Removes the versions of a key that this node holds. A concurrent put at another node survives. */
  readonly remove: (key: string, options?: RemoveOptions) => Effect.Effect<void, MapError>
  /**
   * Sets a key until the scope closes or the process ends, and returns the key's version. The announcement is not
   * written to the journal.
   *
   * If a key is announced several times at this node, it has the value of the latest announcement. When that
   * announcement ends, the key returns to the value of the previous announcement, with a new version.
   */
  readonly announce: (key: string, value: A, options?: AnnounceOptions) => Effect.Effect<string, MapError, Scope.Scope>
  /**
   * Ends every announcement of a key at this node, whichever caller made it. The service {@link ReplicatedMap} has this
   * method, but a map that {@link schema} returns does not.
   *
   * @since 0.5.0
   */
  readonly withdraw?: (key: string) => Effect.Effect<void, MapError>
  /** Returns the value of a key, or `None` if this node has no such key. */
  readonly get: (key: string) => Effect.Effect<Option.Option<A>, E>
  /**
   * Returns all entries of a key: first the entry whose value `get` returns, then its conflicts, which are the entries
   * that were written concurrently. The array is empty if this node has no such key.
   */
  readonly entries: (key: string) => Effect.Effect<ReadonlyArray<Entry<A>>, E>
  /**
   * Streams the entries of the keys with a prefix, from a snapshot that is taken when the stream begins. Keys are
   * sorted by their UTF-16 code units. With `after`, the stream has only the keys that sort after that key.
   */
  readonly list: (prefix?: string, options?: { readonly after?: string | undefined }) => Stream.Stream<Entry<A>, E>
  /**
   * Streams a `put` for each existing key with a prefix, and then every change of such a key. The stream never ends.
   *
   * The node does not buffer changes for a slow reader. A reader that falls thousands of changes behind misses the
   * intermediate values, and gets one net change for each key instead.
   */
  readonly watch: (prefix?: string) => Stream.Stream<Change<A>, E>
  /**
   * Like `watch`, but also emits a {@link Synced} event after the puts of the existing keys, and another whenever the
   * node stops or starts being up to date.
   */
  readonly mirror: (prefix?: string) => Stream.Stream<Change<A> | Synced, E>
}

const invalid = (message: string): MapError =>
  new MapError({ code: ErrorCode.malformedRequest, kind: "invalid", message })

const fromWire = <A extends Views.Entry>({ ttl_ms, ...entry }: A) =>
  ttl_ms === undefined ? entry : { ...entry, ttlMs: ttl_ms }

function* shownEntries(
  snapshot: Views.Snapshot,
  prefix: string,
  after: string | undefined
): Iterable<Entry | undefined> {
  for (const [, entry] of Views.scan(snapshot, prefix, after)) yield entry && fromWire(entry)
}

const isRefused = Schema.is(Messages.Refused)

/** Copies a change for one watcher, because all watchers share the change log. */
const copyChange = (change: ChangeLog.Change, { to }: Watchers.Advance): Change =>
  change.type === "put"
    ? { type: "put", ...fromWire(Views.entryOf(change.version, to.snapshot.uptimeMs, Copies.valueOf(change.version))) }
    : { ...change }

function* changesIn(advance: Watchers.Advance, prefix: string): Iterable<Change | undefined> {
  for (const change of Watchers.changesOf(advance, prefix)) yield change && copyChange(change, advance)
}

function* eventsIn(advance: Watchers.Advance, prefix: string): Iterable<Change | Synced | undefined> {
  for (const event of Watchers.eventsOf(advance, prefix)) {
    yield event === undefined || event.type === "synced" ? event : copyChange(event, advance)
  }
}

const decodeRequest = Compiled.decode(Messages.Request)

type Body = { readonly type: string; readonly [field: string]: unknown }

/** Validates a request, and copies its value if the caller could change the original later. */
const requestOf = (body: Body): Effect.Effect<Messages.Request, MapError> =>
  Effect.suspend((): Effect.Effect<Messages.Request, MapError> => {
    const request = decodeRequest(body)
    if (request instanceof Compiled.DecodeFailure) return Effect.fail(invalid(Issue.format(request.issue)))
    if (!("value" in request)) return Effect.succeed(request)
    return Effect.map(DefensiveCopy.make(request.value), (value) =>
      value === request.value ? request : { ...request, value }
    )
  })

/** Warns that an announcement has ended early, except during a shutdown, which withdraws all keys anyway. */
const warnLost = (key: string, { code, message }: MapError): Effect.Effect<void> =>
  code === ErrorCode.temporarilyUnavailable
    ? Effect.void
    : Effect.logWarning(`an announcement of ${JSON.stringify(key)} has ended early (${message})`)

const ttlField = (ttl: PutOptions["ttl"]): Effect.Effect<{ readonly ttl_ms?: number }, MapError> => {
  if (ttl === undefined) return Effect.succeed({})
  if (Ttl.hasMonthsOrYears(ttl))
    return Effect.fail(
      invalid('ttl: months and years have no fixed length; give the whole ttl in days, as in "30 days"')
    )
  const ttlMs = Option.getOrUndefined(Option.map(Duration.fromInput(ttl), Duration.toMillis))
  return ttlMs !== undefined && ttlMs > 0 && ttlMs <= limits.ttlMs
    ? Effect.succeed({ ttl_ms: Math.ceil(ttlMs) })
    : Effect.fail(invalid('ttl: must be more than 0 and at most ten years, in ms or as in "30 seconds"'))
}

/**
 * The remover behind each node's function `remove`. A typed view has the same function, and a map that a program has
 * wrapped or mocked has another.
 */
const removers = new WeakMap<Api<unknown>["remove"], Remover<MapError>>()

const versionOf = (reply: WireBody | undefined): string => String(reply?.["version"])

const make = Effect.gen(function* () {
  const made = component(yield* Settings.Settings, yield* Peers, yield* Options.read)
  const { ask } = yield* Component.register(made)
  const { follow, snapshot } = yield* Reader.make
  const initialSync = yield* InitialSyncWait.make(mapIn)

  /** Sends a request to the component as if it came from a client, and returns the reply. */
  const submit = (request: Messages.Request): Effect.Effect<WireBody | undefined, MapError> =>
    Effect.tap(ask(request), (answer) =>
      answer?.type === "error" && isRefused(answer)
        ? Effect.fail(new MapError({ code: answer.code, kind: answer.kind, message: answer.text ?? "" }))
        : Effect.void
    )
  const write = (body: Body) => Effect.flatMap(requestOf(body), submit)

  const { end, hold } = Announcer.make((key, version) =>
    Effect.map(write({ type: "map_withdraw", key, ...(version !== undefined && { version }) }), removalOf)
  )

  /**
   * While a later announcement of the key hides this value, the value counts towards no limit. So it is kept as text,
   * which can take a twentieth of the memory of the parsed value.
   */
  const holdPacked = (key: string, packed: Packed.Packed, onLost: AnnounceOptions["onLost"]) =>
    hold(key, {
      announce: Effect.suspend(() =>
        Effect.map(submit({ type: "map_announce", key, value: Packed.unpack(packed) }), versionOf)
      ),
      onLost: (error) => (onLost === undefined ? warnLost(key, error) : Effect.sync(() => onLost(error)))
    })

  const entries = (key: string) => {
    const lookup = Effect.map(snapshot, (now) => Views.lookup(now, key).map(fromWire))
    return initialSync.unlessFound("a read of the map", lookup, Arr.isReadonlyArrayNonEmpty)
  }

  const remover: Remover<MapError> = {
    // The refusal in the initial sync is the only error that `submit` lets through.
    remove: (key, replaces) =>
      Effect.map(write({ type: "map_remove", key, replaces }), (reply) =>
        reply?.type === "error" ? undefined : removalOf(reply)
      ),
    withdraw: (key) => end(key, invalid("it was withdrawn"))
  }

  /** During the initial sync, the node refuses a removal that would remove nothing. So such a removal waits. */
  const remove: Api<Value>["remove"] = (key, { replaces = [] } = {}) => {
    const attempt = remover.remove(key, replaces)
    return Effect.flatMap(attempt, (removal) =>
      removal === undefined ? Effect.asVoid(initialSync.after("a removal from the map", attempt)) : Effect.void
    )
  }
  removers.set(remove, remover)

  const map = ReplicatedMap.of({
    put: (key, value, options = {}) => {
      const problem = WriteOptions.problemOf(options)
      if (problem !== undefined) return Effect.fail(invalid(problem))
      const { replaces = [], ttl } = options
      const written = Effect.flatMap(ttlField(ttl), (field) =>
        write({ type: "map_put", key, value, replaces, ...field })
      )
      return Effect.map(written, versionOf)
    },
    remove,
    announce: (key, value, { onLost } = {}) =>
      Effect.flatMap(requestOf({ type: "map_announce", key, value }), () =>
        holdPacked(key, Packed.pack(value), onLost)
      ),
    withdraw: (key) => Effect.asVoid(remover.withdraw(key)),
    get: (key) =>
      Effect.map(entries(key), ([entry]) => (entry === undefined ? Option.none() : Option.some(entry.value))),
    entries,
    list: (prefix = "", { after } = {}) =>
      Chunked.flatMap(Stream.fromEffect(initialSync.after("a list of the map", snapshot)), (now) =>
        shownEntries(now, prefix, after)
      ),
    watch: (prefix = "") => Chunked.flatMap(follow(prefix), (advance) => changesIn(advance, prefix)),
    mirror: (prefix = "") => Chunked.flatMap(follow(prefix), (advance) => eventsIn(advance, prefix))
  })
  return Context.make(ReplicatedMap, map).pipe(
    Context.add(BatchWriter.BatchWriter, BatchWriter.make(ask)),
    Context.add(LocalRemover, remover)
  )
})

/**
 * The map of this node, with any JSON as values. {@link schema} gives them a type.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Layer from "effect/Layer"
 * import * as Schema from "effect/Schema"
 * import * as TestClock from "effect/testing/TestClock"
 * import { Handler, Message, ReplicatedMap, TestCluster } from "maelstrom-gossip"
 *
 * const Block = Handler.layer({
 *   request: Message.body("block", { address: Schema.String }),
 *   sends: [Message.body("block_ok", {})],
 *   handle: Effect.fnUntraced(function* ({ address }, { reply }) {
 *     const blocks = ReplicatedMap.schema(yield* ReplicatedMap.ReplicatedMap, Schema.Struct({ why: Schema.String }))
 *     yield* blocks.put(`block/${address}`, { why: "abuse" }, { ttl: "1 hour" })
 *     return [reply({ type: "block_ok" })]
 *   })
 * })
 *
 * const parts = Layer.provideMerge(Block, ReplicatedMap.ReplicatedMap.layer)
 * const cluster = TestCluster.TestCluster.layer(parts, { nodes: 3, seed: 1 })
 *
 * const program = Effect.gen(function* () {
 *   const { ask } = yield* TestCluster.TestCluster
 *   const get = ask("n2", { type: "map_get", key: "block/203.0.113.9" })
 *   yield* ask("n0", { type: "block", address: "203.0.113.9" })
 *   yield* TestClock.adjust("1 second")
 *   assert.notEqual((yield* get)["entry"], null)
 *   yield* TestClock.adjust("1 hour")
 *   assert.equal((yield* get)["entry"], null)
 * })
 *
 * await Effect.runPromise(Effect.provide(program, Layer.provideMerge(cluster, TestClock.layer())))
 * ```
 *
 * @category services
 * @since 0.3.0
 */
export class ReplicatedMap extends Context.Service<ReplicatedMap, Api<Value>>()("maelstrom-gossip/map/ReplicatedMap") {
  /** Adds the map to a node. You provide the services `Settings` and `Peers`. */
  static readonly layerNoDeps: Layer.Layer<
    ReplicatedMap,
    never,
    NodeState | Registry | Self | Peers | Settings.Settings
  > = Layer.effectContext(Effect.suspend(() => make)).pipe(Configuration.refuseIgnored("ReplicatedMap"))

  /**
   * Adds the map to a node. It uses the `Settings` and `Peers` that you provide. Default: the default settings, and all
   * nodes as peers. If you provide neither, and the transport can reach all nodes with one message, as NATS can, the
   * node publishes each write that way.
   */
  static readonly layer = this.layerNoDeps.pipe(Configuration.provideDefaults("ReplicatedMap"))
}

/**
 * Removes the keys with a prefix that this node has, and returns how many it removed. Each removal is a separate write,
 * so a key that is put in the meantime may stay. Announced keys stay, and are not counted.
 *
 * @category combinators
 * @since 0.4.0
 */
export const removePrefix = Effect.fnUntraced(function* <A, E>(
  map: Api<A, E>,
  prefix: string,
  { all = false }: RemovePrefixOptions = {}
): Effect.fn.Return<number, E | MapError> {
  if (prefix === "" && !all)
    return yield* invalid("prefix: is empty, which would remove every key; pass all: true to do that")
  const remover = removers.get(map.remove)
  /** Returns how many values it has removed. Another client may have removed the key since it was listed. */
  const removeKey = Effect.fnUntraced(function* (entry: Pick<Entry<A>, "key" | "node">) {
    if (remover !== undefined) {
      const removal = yield* remover.remove(entry.key, [])
      return removal?.removed === true ? 1 : 0
    }
    // A program's own `remove` has no result. An announcement may hide a value that was put under the same key.
    const entries = entry.node === undefined ? [entry] : yield* map.entries(entry.key)
    // The key is removed even if it shows no stored value, because a mask may hide one.
    yield* map.remove(entry.key)
    return entries.some(({ node }) => node === undefined) ? 1 : 0
  })
  const withoutValues = Stream.map(map.list(prefix), ({ key, node }) => (node === undefined ? { key } : { key, node }))
  // Concurrent removals share their steps and their fsync.
  const removals = Stream.mapEffect(withoutValues, removeKey, { concurrency: 256, unordered: true })
  return yield* Effect.provideService(Stream.runSum(removals), SharesSteps, true)
})

/** A watch usually runs in a forked fiber, where nobody would see its failure. */
const warnWatchEnded = (key: string, reason: string): Effect.Effect<void> =>
  Effect.logWarning(
    `a typed watch or mirror has ended, because its schema cannot decode the value of ${JSON.stringify(key)} ` +
      `(${reason}); to skip such values, watch the untyped map and decode each value yourself`
  )

/**
 * Returns a typed view of a map. The view encodes and decodes values with a schema, and stores them in the schema's
 * JSON form. Reading a value that does not match the schema fails with a {@link MapError} whose message has the key.
 * Such a value also ends a `watch` or `mirror` with that error, and with a warning in the log.
 *
 * @category constructors
 * @since 0.3.0
 */
export const schema = <A>(map: Api<Value>, values: Schema.Codec<A, unknown>): Api<A, MapError> => {
  const json = Schema.toCodecJson(values)
  const misfit = (key: string) =>
    Effect.mapError(({ issue }: Schema.SchemaError) => invalid(Issue.format(issue, [key])))
  const encodeJson = Schema.encodeEffect(json)
  const decodeJson = Schema.decodeEffect(json)
  const encode = (key: string, value: A) => misfit(key)(encodeJson(value))
  const decode = (entry: Entry): Effect.Effect<Entry<A>, MapError> =>
    Effect.map(misfit(entry.key)(decodeJson(entry.value)), (value) => ({ ...entry, value }))
  const decodeChange = (change: Change): Effect.Effect<Change<A>, MapError> =>
    change.type === "put"
      ? decode(change).pipe(
          Effect.map((entry): Change<A> => ({ ...entry, type: "put" })),
          Effect.tapError(({ message }) => warnWatchEnded(change.key, message)),
          Effect.tapDefect((thrown) => warnWatchEnded(change.key, textOf(thrown)))
        )
      : Effect.succeed(change)
  return {
    put: (key, value, options) => Effect.flatMap(encode(key, value), (encoded) => map.put(key, encoded, options)),
    remove: map.remove,
    announce: (key, value, options) =>
      Effect.flatMap(encode(key, value), (encoded) => map.announce(key, encoded, options)),
    get: (key) =>
      Effect.flatMap(map.entries(key), ([entry]) =>
        entry === undefined ? Effect.succeedNone : Effect.map(decode(entry), ({ value }) => Option.some(value))
      ),
    entries: (key) => Effect.flatMap(map.entries(key), (found) => Effect.forEach(found, decode)),
    list: (prefix, options) => Stream.mapEffect(map.list(prefix, options), decode),
    watch: (prefix) => Stream.mapEffect(map.watch(prefix), decodeChange),
    mirror: (prefix) =>
      Stream.mapEffect(map.mirror(prefix), (event): Effect.Effect<Change<A> | Synced, MapError> =>
        event.type === "synced" ? Effect.succeed(event) : decodeChange(event)
      )
  }
}
