/**
 * Checks that JSON can hold a value unaltered. A schema does not ensure that: `Schema.Number` allows NaN, which would
 * be printed as `null`, and `Schema.Unknown` allows a Set, which would be printed as `{}`.
 */
// typedoc needs TypeScript 6, which would refuse a tsconfig.json that lists this lib.
/// <reference lib="es2026.json" />
import * as Issue from "./Issue.ts"
import { Printed } from "./JsonText.ts"

/** Deep enough for a message around the deepest value that a node accepts, and shallow enough to be printed. */
const maxDepth = 2000

/**
 * Whether an object is plain, and not an instance of a class. A plain object from another realm, such as a `vm`
 * context, has a different `Object.prototype`, so any prototype that ends the chain is accepted. A `JSON.rawJSON` has
 * no prototype either, but stands for its text, and not for an object with the field `rawJSON`.
 */
export const isPlain = (object: object): boolean => {
  const prototype = Object.getPrototypeOf(object)
  if (prototype === null) return !JSON.isRawJSON(object)
  return prototype === Object.prototype || Object.getPrototypeOf(prototype) === null
}

/** A value that JSON cannot hold, and where it is. */
interface Flaw {
  readonly path: ReadonlyArray<string | number>
  readonly what: string
}

const tooDeep: Flaw = { path: [], what: `a value that is cyclic, or nested more than ${maxDepth} levels deep` }

const inMember = (name: string | number, flaw: Flaw): Flaw =>
  flaw === tooDeep ? flaw : { ...flaw, path: [name, ...flaw.path] }

const findInArray = (array: ReadonlyArray<unknown>, depth: number): Flaw | undefined => {
  for (let index = 0; index < array.length; index++) {
    const flaw = find(array[index], depth)
    if (flaw !== undefined) return inMember(index, flaw)
  }
  return undefined
}

const findInObject = (object: object, depth: number): Flaw | undefined => {
  for (const name of Object.keys(object)) {
    const member: unknown = Reflect.get(object, name)
    // An undefined member is left out, and the receiver reads it as undefined too.
    const flaw = member === undefined ? undefined : find(member, depth)
    if (flaw !== undefined) return inMember(name, flaw)
  }
  return undefined
}

const find = (value: unknown, depth: number): Flaw | undefined => {
  if (typeof value === "string" || typeof value === "boolean" || value === null || Number.isFinite(value))
    return undefined
  if (typeof value === "number" || value === undefined) return { path: [], what: String(value) }
  if (typeof value !== "object") return { path: [], what: `a ${typeof value}` }
  if (depth === maxDepth) return tooDeep
  if (Array.isArray(value)) return findInArray(value, depth + 1)
  if (isPlain(value)) return findInObject(value, depth + 1)
  if (JSON.isRawJSON(value)) return { path: [], what: "a JSON.rawJSON" }
  return value instanceof Printed ? undefined : { path: [], what: `an instance of ${value.constructor.name}` }
}

/** Whether JSON can hold a value. An undefined member of an object is allowed, and is left out. */
export const isJson = (value: unknown): boolean => find(value, 0) === undefined

/** Throws if JSON cannot hold a value. `name` begins the path in the error, as in `read_ok.mean`. */
export const assertJson = (value: unknown, name: string): void => {
  const flaw = find(value, 0)
  if (flaw === undefined) return
  const advice = "use plain JSON, or give the field a schema that converts it, such as Schema.ReadonlySet for a Set"
  throw new TypeError(Issue.withPath([name, ...flaw.path], `JSON cannot hold ${flaw.what}; ${advice}`))
}
