/**
 * What Maelstrom's three key-value services share: their messages, and the effect of a request on a key.
 *
 * Keys and values are any JSON. They are compared structurally, so the order of an object's members does not matter.
 * The services differ only in which state of the store a request sees.
 */
import * as Effect from "effect/Effect"
import * as HashMap from "effect/HashMap"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import { unseal } from "../protocol/Literals.ts"
import { body, ErrorCode, ErrorReply, union } from "../protocol/Message.ts"
import { isComposite, key as textOf, Value } from "../protocol/Value.ts"

/** A key or a value in a request. As in Maelstrom, a missing one counts as null. */
const Field = Value.pipe(Schema.withDecodingDefaultKey(Effect.succeed(null)))

/** Reads a key. Error 20 if the key does not exist. */
export const Read = body("read", { key: Field })
/** The value of the key. */
export const ReadOk = body("read_ok", { value: Value })

/** Sets a key to a value, whether it exists or not. */
export const Write = body("write", { key: Field, value: Field })
/** Acknowledges a write. */
export const WriteOk = body("write_ok", {})

/**
 * Compare-and-set: sets a key to `to` if its value is `from`. Error 22 if it has another value. A missing key is error
 * 20, unless `create_if_not_exists` is anything but false or null: then it is created with the value `to`.
 */
export const Cas = body("cas", {
  key: Field,
  from: Field,
  to: Field,
  create_if_not_exists: Schema.optionalKey(Value)
})
/** Acknowledges a successful compare-and-set. */
export const CasOk = body("cas_ok", {})

/** The requests of a key-value service. */
export const Requests = union(Read, Write, Cas)
/** A request to a key-value service. */
export type Request = typeof Requests.Type

/** A reply of a key-value service. */
export type Reply = typeof ReadOk.Type | typeof WriteOk.Type | typeof CasOk.Type | typeof ErrorReply.Type

/** The result of a request. */
export interface Outcome {
  readonly reply: Reply
  /** The new value of the key; undefined if the request writes nothing. */
  readonly written: Value | undefined
}

const equal = (a: Value, b: Value): boolean => textOf(a) === textOf(b)

const refuse = (code: number, text: string): Outcome => ({
  reply: { type: "error", code, text },
  written: undefined
})

const printEdn = (value: Value): string => {
  if (!isComposite(value)) return value === null ? "nil" : unseal(JSON.stringify(value))
  if (Array.isArray(value)) return `[${value.map(printEdn).join(" ")}]`
  const members = Object.entries(value).map(([name, member]) => `${JSON.stringify(name)} ${printEdn(member)}`)
  return `{${members.join(", ")}}`
}

// Both error texts are exactly Maelstrom's. Some nodes match on these texts, and parse the key's current value out of
// the second text.
const missing = refuse(ErrorCode.keyDoesNotExist, "key does not exist")
const differs = (current: Value, from: Value): Outcome =>
  refuse(ErrorCode.preconditionFailed, `current value ${printEdn(current)} is not ${printEdn(from)}`)

/** Evaluates a request against the current value of its key, which is undefined if the key does not exist. */
export const respond = (current: Value | undefined, request: Request): Outcome =>
  Requests.match(request, {
    read: (): Outcome =>
      current === undefined ? missing : { reply: { type: "read_ok", value: current }, written: undefined },
    write: ({ value }): Outcome => ({ reply: { type: "write_ok" }, written: value }),
    cas: ({ create_if_not_exists, from, to }): Outcome => {
      if (current === undefined && (create_if_not_exists ?? false) === false) return missing
      if (current !== undefined && !equal(current, from)) return differs(current, from)
      return { reply: { type: "cas_ok" }, written: to }
    }
  })

/** The values of a store, indexed by the canonical JSON of their keys. */
export type Store = HashMap.HashMap<string, Value>

/** An empty store. */
export const empty: Store = HashMap.empty()

/** Applies a request. If no value changes, it returns the same store object. */
export const step = (store: Store, request: Request): readonly [store: Store, reply: Reply] => {
  const text = textOf(request.key)
  const current = Option.getOrUndefined(HashMap.get(store, text))
  const { reply, written } = respond(current, request)
  const isChange = written !== undefined && (current === undefined || !equal(current, written))
  return [isChange ? HashMap.set(store, text, written) : store, reply]
}
