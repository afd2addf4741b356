/**
 * The replicated map with promises.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Option from "effect/Option"
import * as Scope from "effect/Scope"
import * as Stream from "effect/Stream"
import {
  type Api,
  type Change,
  type Entry,
  MapError,
  removePrefix,
  type RemoveOptions,
  type RemovePrefixOptions,
  type Synced
} from "../map/ReplicatedMap.ts"
import * as Copies from "../map/data/Copies.ts"
import * as Views from "../map/data/Views.ts"
import * as Ttl from "../map/Ttl.ts"
import * as WriteOptions from "../map/WriteOptions.ts"
import { isJson } from "../../node/protocol/JsonCheck.ts"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { areValues, type Value } from "../../node/protocol/Value.ts"
import type { LoopOptions } from "./Loops.ts"
import * as UnknownOption from "./UnknownOption.ts"

/**
 * The options of a put.
 *
 * @category models
 * @since 0.3.0
 */
export interface PutOptions extends RemoveOptions {
  /**
   * The time to live: a number of ms, or a text such as `"30s"` or `"1 hour"`. The key may expire late, but never
   * early. Default: the key does not expire.
   */
  readonly ttl?: number | string | undefined
}

/**
 * An announcement: a key that exists until it is withdrawn, or until this process leaves the cluster.
 *
 * @category models
 * @since 0.3.0
 */
export interface Announcement {
  readonly version: string
  /**
   * Ends this announcement. If this node has other announcements of the same key, the key stays, and takes the value of
   * the latest of them.
   */
  readonly withdraw: () => Promise<void>
}

/**
 * An eventually consistent map, with removal and expiry. Values are any JSON, and readers get copies. A write that is
 * refused rejects with a `MapError`.
 *
 * @category models
 * @since 0.3.0
 */
export interface SharedMap {
  /**
   * Sets a key. Resolves to the new version when this node has stored the write (on disk, if it has a journal). The
   * other nodes get the write eventually. A field whose value is `undefined` is dropped, as by `JSON.stringify`.
   */
  readonly put: (key: string, value: Value | object, options?: PutOptions) => Promise<string>
  /** Resolves to the value of a key, or to undefined if this node has no such key. */
  readonly get: (key: string) => Promise<Value | undefined>
  /**
   * Resolves to all entries of a key: first the entry whose value `get` returns, then its conflicts, which are the
   * entries that were written concurrently.
   */
  readonly entries: (key: string) => Promise<ReadonlyArray<Entry>>
  /**
   * Removes the versions of a key that this node holds. It removes neither a concurrent put at another node nor an
   * announcement of the key.
   */
  readonly remove: (key: string, options?: RemoveOptions) => Promise<void>
  /** Resolves to the entries of all keys with a prefix, sorted by key. */
  readonly list: (prefix?: string) => Promise<ReadonlyArray<Entry>>
  /**
   * Yields a `put` for each existing key with a prefix, and then a `put`, `remove` or `expire` for each change of such
   * a key. The iteration ends when the node leaves the cluster.
   */
  readonly watch: (prefix?: string, options?: LoopOptions) => AsyncIterable<Change>
  /**
   * Sets a key for as long as this process is in the cluster. To change the value, announce the key again with the new
   * value, and then withdraw the old announcement.
   */
  readonly announce: (key: string, value: Value | object) => Promise<Announcement>
}

/**
 * The map of a node that `join` has started. It has all methods of {@link SharedMap}, and a few more. New methods are
 * added only here, so that your own implementations of {@link SharedMap} keep compiling.
 *
 * @category models
 * @since 0.4.0
 */
export interface NodeMap extends SharedMap {
  /**
   * Returns a copy of the value of a key, or undefined if this node has no such key. Unlike `get`, it never waits for
   * the journal, but reads the map as of the latest commit. That includes every write of this node whose promise has
   * resolved. While the disk is stalled, which `status` reports, a key that a peer has renewed since can be missing. It
   * throws if the node has left its cluster or has failed.
   *
   * @since 0.10.0
   */
  readonly getSync: (key: string) => Value | undefined
  /**
   * Removes the keys with a prefix that this node holds, and resolves to their number. Announced keys stay. The empty
   * prefix matches every key, and so needs the option `all: true`.
   *
   * @since 0.4.0
   */
  readonly removePrefix: (prefix: string, options?: RemovePrefixOptions) => Promise<number>
  /**
   * Like `watch`, but also yields a `synced` event after the puts of the existing keys. It yields another `synced`
   * whenever the node stops or starts being up to date, which the field `current` of the event reports.
   *
   * @since 0.4.0
   */
  readonly mirror: (prefix?: string, options?: LoopOptions) => AsyncIterable<Change | Synced>
}

/** How effects are run against a node that may end at any time. */
export interface Runner {
  /** Rejects if the node has ended. */
  readonly run: <A, E>(effect: Effect.Effect<A, E>) => Promise<A>
  /** Ends when the node has left, and throws if it has failed. */
  readonly iterate: <A, E>(stream: Stream.Stream<A, E>, options: LoopOptions | undefined) => AsyncIterable<A>
  /** Returns the map as of the latest commit, and throws if the node has ended. */
  readonly getCommitted: () => Views.Snapshot
}

const invalid = (message: string): MapError =>
  new MapError({ code: ErrorCode.malformedRequest, kind: "invalid", message })

// Arguments are validated at run time, because JavaScript callers have no type checks.
const checkText = (name: string, text: unknown): Effect.Effect<string, MapError> =>
  typeof text === "string" ? Effect.succeed(text) : invalid(`${name}: must be a string`)

const isValue = (value: unknown): value is Value => areValues([value])

/** Drops the fields that are `undefined`, as `JSON.stringify` does. Anything else that JSON would alter is refused. */
const checkValue = (given: unknown): Effect.Effect<Value, MapError> => {
  if (isValue(given)) return Effect.succeed(given)
  const value: unknown = isJson(given) ? JSON.parse(JSON.stringify(given)) : undefined
  return isValue(value)
    ? Effect.succeed(value)
    : invalid("value: must be JSON, with finite numbers, no JSON.rawJSON, and undefined only as a field of an object")
}

/** A misspelt option must not be ignored: with a misspelt `ttl`, the key would never expire. */
const checkOptions = <A extends object>(
  options: A,
  names: ReadonlyArray<keyof A & string>
): Effect.Effect<A, MapError> => {
  const problem = WriteOptions.problemOf(options) ?? UnknownOption.find("options", options, names)
  return problem === undefined ? Effect.succeed(options) : invalid(problem)
}

const ttlMsOf = (ttl: PutOptions["ttl"]): Effect.Effect<number | undefined, MapError> => {
  if (typeof ttl !== "string") return Effect.succeed(ttl)
  const ms = Ttl.parseMs(ttl)
  return ms === undefined ? invalid(`ttl: must be ${Ttl.expected}`) : Effect.succeed(ms)
}

/** The map of a running node. */
export const make = (map: Api<Value>, { getCommitted, iterate, run }: Runner): NodeMap => ({
  put: (key, value, options = {}) =>
    run(
      Effect.gen(function* () {
        const { replaces, ttl } = yield* checkOptions(options, ["ttl", "replaces"])
        return yield* map.put(key, yield* checkValue(value), { replaces, ttl: yield* ttlMsOf(ttl) })
      })
    ),
  get: (key) => run(Effect.map(Effect.flatMap(checkText("key", key), map.get), Option.getOrUndefined)),
  getSync: (key) => {
    const snapshot = getCommitted()
    if (typeof key !== "string") throw invalid("key: must be a string")
    const [version] = Views.visibleVersions(snapshot, key)
    return version && Copies.valueOf(version)
  },
  entries: (key) => run(Effect.flatMap(checkText("key", key), map.entries)),
  remove: (key, options = {}) =>
    run(Effect.flatMap(checkOptions(options, ["replaces"]), (checked) => map.remove(key, checked))),
  removePrefix: (prefix, options = {}) =>
    run(
      Effect.gen(function* () {
        const { all } = yield* checkOptions(options, ["all"])
        return yield* removePrefix(map, yield* checkText("prefix", prefix), { all: all === true })
      })
    ),
  list: (prefix = "") => run(Effect.flatMap(checkText("prefix", prefix), (text) => Stream.runCollect(map.list(text)))),
  watch: (prefix = "", options) => iterate(Stream.unwrap(Effect.map(checkText("prefix", prefix), map.watch)), options),
  mirror: (prefix = "", options) =>
    iterate(Stream.unwrap(Effect.map(checkText("prefix", prefix), map.mirror)), options),
  announce: async (key, value) => {
    const scope = Scope.makeUnsafe()
    const version = await run(
      Effect.flatMap(checkValue(value), (json) => Scope.provide(map.announce(key, json), scope))
    )
    return { version, withdraw: () => Effect.runPromise(Scope.close(scope, Exit.void)) }
  }
})
