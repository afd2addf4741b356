/**
 * The replicated map with promises.
 */
import * as Effect from "effect/Effect"
import * as Exit from "effect/Exit"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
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
import * as Ttl from "../map/Ttl.ts"
import { ErrorCode } from "../../node/protocol/Message.ts"
import { areValues, type Value } from "../../node/protocol/Value.ts"

/**
 * The options of a put.
 *
 * @category models
 * @since 0.3.0
 */
export interface PutOptions extends RemoveOptions {
  /** The time to live; the key never expires earlier. It is a number of ms, or a text such as `"30s"` or `"1 hour"`. Default: never. */
  readonly ttl?: number | string | undefined
}

/**
 * A key that this process announces.
 *
 * @category models
 * @since 0.3.0
 */
export interface Announcement {
  readonly version: string
  /** Ends this announcement. The key stays while this node holds another one of it, and shows the latest of those. */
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
   * Sets a key, and resolves to the new version when this node has it, durably if it has a journal. The other nodes get
   * it eventually.
   */
  readonly put: (key: string, value: Value | object, options?: PutOptions) => Promise<string>
  /** The value that a key shows; undefined if there is none. */
  readonly get: (key: string) => Promise<Value | undefined>
  /** The entry that a key shows, and then those of concurrent writes: its conflicts. */
  readonly entries: (key: string) => Promise<ReadonlyArray<Entry>>
  /** Removes the versions of a key that this node holds. A concurrent put survives, and so does an announcement. */
  readonly remove: (key: string, options?: RemoveOptions) => Promise<void>
  /** The keys with a prefix, in order. */
  readonly list: (prefix?: string) => Promise<ReadonlyArray<Entry>>
  /** A put for each key with a prefix, and then their puts, removals and expiries. It ends when the node leaves. */
  readonly watch: (prefix?: string) => AsyncIterable<Change>
  /** Sets a key for as long as this process is in the cluster. To change its value, announce the new one, and then withdraw the old one. */
  readonly announce: (key: string, value: Value | object) => Promise<Announcement>
}

/**
 * The map of a node that `join` has started. {@link SharedMap} stays as it is, so that programs may implement it.
 *
 * @category models
 * @since 0.4.0
 */
export interface NodeMap extends SharedMap {
  /**
   * Removes the keys with a prefix that this node holds, and resolves to their number. The empty prefix needs `all: true`.
   *
   * @since 0.4.0
   */
  readonly removePrefix: (prefix: string, options?: RemovePrefixOptions) => Promise<number>
  /**
   * As `watch`, with a `synced` after the first puts and whenever the node ceases or begins to be current.
   *
   * @since 0.4.0
   */
  readonly mirror: (prefix?: string) => AsyncIterable<Change | Synced>
}

/** How effects are run against a node that may end at any time. */
export interface Runner {
  /** Rejects if the node has ended. */
  readonly run: <A, E>(effect: Effect.Effect<A, E>) => Promise<A>
  /** Ends when the node has left, and throws if it has failed. */
  readonly iterate: <A, E>(stream: Stream.Stream<A, E>) => AsyncIterable<A>
}

const invalid = (message: string): Effect.Effect<never, MapError> =>
  Effect.fail(new MapError({ code: ErrorCode.malformedRequest, kind: "invalid", message }))

// Arguments are validated at run time, because JavaScript callers have no type checks.
const checkText = (name: string, text: unknown): Effect.Effect<string, MapError> =>
  typeof text === "string" ? Effect.succeed(text) : invalid(`${name}: must be a string`)

const isValue = (value: unknown): value is Value => areValues([value])

const checkValue = (value: unknown): Effect.Effect<Value, MapError> =>
  isValue(value) ? Effect.succeed(value) : invalid("value: must be JSON, with finite numbers and nothing undefined")

/** A misspelt option must not be ignored: its key would never expire. */
const checkOptions = <A extends object>(
  options: A,
  names: ReadonlyArray<keyof A & string>
): Effect.Effect<A, MapError> => {
  if (!Predicate.isObject(options)) return invalid("options: must be an object")
  const unknown = Object.keys(options).find((key) => !names.some((name) => name === key))
  return unknown === undefined
    ? Effect.succeed(options)
    : invalid(`options.${unknown}: is unknown; use ${names.join(" or ")}`)
}

const ttlMsOf = (ttl: PutOptions["ttl"]): Effect.Effect<number | undefined, MapError> => {
  if (typeof ttl !== "string") return Effect.succeed(ttl)
  const ms = Ttl.parseMs(ttl)
  return ms === undefined ? invalid(`ttl: must be ${Ttl.expected}`) : Effect.succeed(ms)
}

/** The map of a running node. */
export const make = (map: Api<Value>, { iterate, run }: Runner): NodeMap => ({
  put: (key, value, options = {}) =>
    run(
      Effect.gen(function* () {
        const { replaces, ttl } = yield* checkOptions(options, ["ttl", "replaces"])
        return yield* map.put(key, yield* checkValue(value), { replaces, ttl: yield* ttlMsOf(ttl) })
      })
    ),
  get: (key) => run(Effect.map(Effect.flatMap(checkText("key", key), map.get), Option.getOrUndefined)),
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
  watch: (prefix = "") => iterate(Stream.unwrap(Effect.map(checkText("prefix", prefix), map.watch))),
  mirror: (prefix = "") => iterate(Stream.unwrap(Effect.map(checkText("prefix", prefix), map.mirror))),
  announce: async (key, value) => {
    const scope = Scope.makeUnsafe()
    const version = await run(
      Effect.flatMap(checkValue(value), (json) => Scope.provide(map.announce(key, json), scope))
    )
    return { version, withdraw: () => Effect.runPromise(Scope.close(scope, Exit.void)) }
  }
})
