/**
 * The client interface of a key-value service, shared by `SeqKv`, `LinKv` and `LwwKv`.
 *
 * Each operation is one call, except {@link Kv.update}, which is a read and a `cas`. An operation that times out is not
 * retried. If it is idempotent, add `Effect.retry`.
 *
 * @module
 * @since 0.1.0
 */
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Result from "effect/Result"
import * as Schema from "effect/Schema"
import {
  BadReply,
  type CallError,
  type KeyDoesNotExist,
  type PreconditionFailed
} from "../runtime/contract/CallError.ts"
import * as Rpc from "../runtime/loop/Rpc.ts"
import * as Issue from "../protocol/Issue.ts"
import type { NodeId } from "../protocol/Message.ts"
import type { Value } from "../protocol/Value.ts"
import * as Client from "./Client.ts"
import * as KeyValue from "./KeyValue.ts"

/**
 * A key-value client with keys `K` and values `V`. Each call times out after `Rpc.CallTimeout`.
 *
 * @category models
 * @since 0.1.0
 */
export interface Kv<K, V> {
  /** The service's address: the `dest` of messages to it. */
  readonly name: NodeId
  /** Reads a key. Fails with `KeyDoesNotExist` if it does not exist. */
  readonly read: (key: K) => Effect.Effect<V, CallError>
  /** Reads a key; none if it does not exist. */
  readonly readOption: (key: K) => Effect.Effect<Option.Option<V>, Exclude<CallError, KeyDoesNotExist>>
  /** Sets a key to a value, whether it exists or not. */
  readonly write: (key: K, value: V) => Effect.Effect<void, CallError>
  /**
   * Compare-and-set: sets a key to `to` if its value is `from`. Fails with `PreconditionFailed` if it has another
   * value. A missing key fails with `KeyDoesNotExist`, unless `createIfNotExists` is true: then it is created.
   */
  readonly cas: (
    key: K,
    from: V,
    to: V,
    options?: { readonly createIfNotExists?: boolean }
  ) => Effect.Effect<void, CallError>
  /**
   * Read-modify-write: sets a key to `f` of its value, and returns the new value. It reads and then calls `cas`, and
   * retries after a concurrent write or a stale read. A missing key counts as `initial` and is created; without
   * `initial`, it fails with `KeyDoesNotExist`.
   *
   * `f` runs again in every attempt, and may return an Effect. If that Effect fails, `update` fails with the same error
   * and writes nothing.
   *
   * Stale reads of `seq-kv` cost extra attempts, but lose no update. The result can be based on a stale value only if
   * `f` changes nothing or fails.
   */
  // Declared as a method, whose parameters TypeScript compares bivariantly. So a user's own implementation of `Kv`
  // still compiles if its `update` does not accept an `f` that returns an Effect.
  update<E = never, R = never>(
    key: K,
    f: (value: V) => V | Effect.Effect<V, E, R>,
    options?: { readonly initial?: V }
  ): Effect.Effect<V, Exclude<CallError, PreconditionFailed> | E, R>
  /**
   * Creates a key with this value unless the key exists. Returns whether it was created, which is true for only one
   * caller.
   */
  readonly createIfAbsent: (key: K, value: V) => Effect.Effect<boolean, Exclude<CallError, PreconditionFailed>>
}

/** Converts keys or values to and from JSON. */
interface Codec<A> {
  readonly encode: (value: A) => Effect.Effect<Value>
  readonly decode: (json: Value) => Effect.Effect<A, BadReply>
}

/**
 * The `from` of the `cas` that implements `createIfAbsent`. No key should ever have this value, so the `cas` fails for
 * every existing key.
 */
const neverStored: Value = "the value of a key that does not exist (maelstrom-gossip)"

/** The primitive operations, one call each, and the name of the service. */
type Calls = Pick<Kv<Value, Value>, "cas" | "name" | "read" | "write">

/** Builds the full client from the primitives, encoding keys and values with these codecs. */
const withCodecs = <K, V>({ cas, name, read, write }: Calls, key: Codec<K>, value: Codec<V>): Kv<K, V> => ({
  name,
  read: (k) => key.encode(k).pipe(Effect.flatMap(read), Effect.flatMap(value.decode)),
  readOption: Effect.fnUntraced(function* (k) {
    const found = yield* read(yield* key.encode(k)).pipe(
      Effect.asSome,
      Effect.catchTag("KeyDoesNotExist", () => Effect.succeedNone)
    )
    return Option.isNone(found) ? Option.none() : Option.some(yield* value.decode(found.value))
  }),
  write: Effect.fnUntraced(function* (k, v) {
    yield* write(yield* key.encode(k), yield* value.encode(v))
  }),
  cas: Effect.fnUntraced(function* (k, from, to, options) {
    yield* cas(yield* key.encode(k), yield* value.encode(from), yield* value.encode(to), options)
  }),
  update: <E, R>(k: K, f: (v: V) => V | Effect.Effect<V, E, R>, { initial }: { readonly initial?: V } = {}) => {
    // A failure of `f` is returned as a `Result`, so that it cannot be mistaken for an error of the service.
    type Attempt = Effect.Effect<Result.Result<V, E>, Exclude<CallError, PreconditionFailed>, R>
    const attempt: Attempt = Effect.gen(function* () {
      const json = yield* key.encode(k)
      // Pass the raw JSON to `cas`: decoding and re-encoding it might give a different value.
      const from = yield* initial === undefined
        ? read(json)
        : Effect.catchTag(read(json), "KeyDoesNotExist", () => value.encode(initial))
      // `f` gets a copy, because it may mutate its argument.
      const returned = f(yield* value.decode(structuredClone(from)))
      const next = Effect.isEffect(returned) ? yield* Effect.result(returned) : Result.succeed(returned)
      if (Result.isSuccess(next)) {
        yield* cas(json, from, yield* value.encode(next.success), { createIfNotExists: initial !== undefined })
      }
      return next
    }).pipe(Effect.catchTag("PreconditionFailed", () => attempt))
    return Effect.flatMap(attempt, Effect.fromResult)
  },
  createIfAbsent: (k, v) =>
    Effect.gen(function* () {
      yield* cas(yield* key.encode(k), neverStored, yield* value.encode(v), { createIfNotExists: true })
      return true
    }).pipe(Effect.catchTag("PreconditionFailed", () => Effect.succeed(false)))
})

const identityCodec: Codec<Value> = { encode: Effect.succeed, decode: Effect.succeed }

/**
 * A client of the key-value service with this name. Keys and values are any JSON.
 *
 * @category constructors
 * @since 0.1.0
 */
export const make = (dest: NodeId): Effect.Effect<Kv<Value, Value>, never, Rpc.Rpc> =>
  Effect.map(Client.bindRpc, (withRpc) => {
    const { Cas, CasOk, Read, ReadOk, Write, WriteOk } = KeyValue
    const calls: Calls = {
      name: dest,
      read: (key) =>
        Rpc.call(dest, { type: "read", key }, { sends: Read, reply: ReadOk }).pipe(
          Effect.map(({ value }) => value),
          withRpc
        ),
      write: (key, value) =>
        Rpc.call(dest, { type: "write", key, value }, { sends: Write, reply: WriteOk }).pipe(Effect.asVoid, withRpc),
      cas: (key, from, to, { createIfNotExists = false } = {}) =>
        Rpc.call(
          dest,
          { type: "cas", key, from, to, ...(createIfNotExists ? { create_if_not_exists: true } : {}) },
          { sends: Cas, reply: CasOk }
        ).pipe(Effect.asVoid, withRpc)
    }
    return withCodecs(calls, identityCodec, identityCodec)
  })

/**
 * Makes a codec from a schema. A value that cannot be encoded is a bug in this program, so that is a defect. A value
 * that cannot be decoded is an ordinary error, because other clients may store anything.
 */
const codec = <A>(name: NodeId, schema: Schema.Codec<A, unknown>): Codec<A> => {
  const json = Schema.toCodecJson(schema)
  const encode = Schema.encodeEffect(json)
  const decode = Schema.decodeUnknownEffect(json)
  const toBadReply = ({ issue }: Schema.SchemaError) =>
    new BadReply({ dest: name, request: "read", text: `the value does not fit its schema: ${Issue.format(issue)}` })
  return {
    encode: (value) => Effect.orDie(encode(value)),
    decode: (value) => Effect.mapError(decode(value), toBadReply)
  }
}

/**
 * A typed client whose keys and values have these schemas. A schema may map JSON to anything, such as dates. Reading a
 * value that does not match its schema fails with `BadReply`. Writing such a value is a defect.
 *
 * @example
 * ```ts
 * import * as assert from "node:assert/strict"
 * import * as Effect from "effect/Effect"
 * import * as Schema from "effect/Schema"
 * import { Kv, SeqKv } from "maelstrom-gossip"
 *
 * const program = Effect.gen(function* () {
 *   const visits = Kv.schema(yield* SeqKv.SeqKv, { key: Schema.Date, value: Schema.Int })
 *   const today = new Date("2026-11-24")
 *   assert.equal(yield* visits.update(today, (n) => n + 1, { initial: 0 }), 1)
 * })
 *
 * await Effect.runPromise(Effect.provide(program, SeqKv.SeqKv.layerMemory))
 * ```
 *
 * @category transforming
 * @since 0.1.0
 */
export const schema = <K, V>(
  kv: Kv<Value, Value>,
  schemas: { readonly key: Schema.Codec<K, unknown>; readonly value: Schema.Codec<V, unknown> }
): Kv<K, V> => withCodecs(kv, codec(kv.name, schemas.key), codec(kv.name, schemas.value))
