/**
 * The values that gossip spreads: any JSON. A node never alters a value: it refuses a value that it cannot carry
 * exactly.
 *
 * Two values are the same if they are equal as JSON: the order of an object's keys does not matter, and 1, 1.0 and 1e0
 * are the same number, as are 0 and −0. So a set of values stores each one under its {@link key}: equal values have the
 * same key. Nesting depth is bounded, so that no traversal can overflow the stack.
 *
 * @module
 * @since 0.1.0
 */
import * as Schema from "effect/Schema"
import * as Depth from "./Depth.ts"
import { isPlain } from "./JsonCheck.ts"

/**
 * A JSON value from a client.
 *
 * @category models
 * @since 0.1.0
 */
export type Value = Schema.Json

/**
 * How deep arrays and objects may nest in one value: `[]` has depth 1, `[[]]` depth 2.
 *
 * @category constants
 * @since 0.1.0
 */
export const maxDepth: 1000 = Depth.maxDepth

/**
 * An array or an object.
 *
 * @category models
 * @since 0.1.0
 */
export type Composite = Schema.JsonArray | Schema.JsonObject

/**
 * Whether a value is an array or an object.
 *
 * @category guards
 * @since 0.1.0
 */
export const isComposite = (value: Value): value is Composite => typeof value === "object" && value !== null

const isArray = (value: Composite): value is Schema.JsonArray => Array.isArray(value)

/**
 * Checks in one traversal that a value is JSON, as `Schema.Json` does, and that it nests at most `depth` deep. It needs
 * no set of visited objects, because a cyclic value exceeds the depth limit.
 */
const isJsonWithin = (u: unknown, depth: number): boolean => {
  if (typeof u !== "object") return typeof u === "string" || typeof u === "boolean" || Number.isFinite(u)
  if (u === null) return true
  if (depth === 0 || !(Array.isArray(u) || isPlain(u))) return false
  for (const member of Array.isArray(u) ? u : Object.values(u)) {
    if (!isJsonWithin(member, depth - 1)) return false
  }
  return true
}

const isValue = (u: unknown): u is Value => isJsonWithin(u, maxDepth)

/**
 * Any JSON value that nests at most {@link maxDepth} deep. Most values are scalars, which need no traversal.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Value = Schema.Unknown.pipe(
  Schema.refine(isValue, { expected: `JSON nested at most ${maxDepth} levels deep` })
)

/**
 * Whether every element of a list is a {@link Value}.
 *
 * @category guards
 * @since 0.1.0
 */
export const areValues = (list: ReadonlyArray<unknown>): list is ReadonlyArray<Value> => {
  // An index loop, because this list may be a read's reply with all values, and `every` takes ten times as long in V8.
  for (let index = 0; index < list.length; index++) {
    if (!isValue(list[index])) return false
  }
  return true
}

/**
 * A list of {@link Value}s. It is checked as a whole, because running a schema per element would cost as much as all
 * the other handling of a message.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Values = Schema.Array(Schema.Unknown).pipe(
  Schema.refine(areValues, { expected: `a list of JSON, each value nested at most ${maxDepth} levels deep` })
)

/**
 * The canonical form of a value, the same for all values that are equal as JSON: keys sorted by UTF-16 code units, no
 * white space, numbers in JavaScript's shortest form (modelled on RFC 8785, JSON Canonicalization Scheme).
 *
 * @category converting
 * @since 0.1.0
 */
export const key = (value: Value): string => {
  if (typeof value === "number") return String(value)
  if (!isComposite(value)) return JSON.stringify(value)
  if (isArray(value)) return `[${value.map(key).join()}]`
  // A plain loop, because this is a hot path: every node runs it for every value.
  let text = ""
  for (const name of Object.keys(value).toSorted()) text += `,${JSON.stringify(name)}:${key(value[name] ?? null)}`
  return `{${text.slice(1)}}`
}
