/**
 * A value as a node stores it: strings, arrays and objects as their JSON text, other values as they are.
 *
 * Text takes half the memory of a parsed object, and every reader gets a copy of its own.
 */
import * as JsonParse from "../../protocol/JsonParse.ts"
import { print, printCompact } from "../../protocol/JsonText.ts"
import { isComposite, key, type Value } from "../../protocol/Value.ts"
import * as Digest from "./Digest.ts"

/** A stored value. */
export type Packed = string | number | boolean | null

/** Packs a value. −0 becomes 0, as in JSON. */
export const pack = (value: Value): Packed => {
  if (typeof value === "number") return value === 0 ? 0 : value
  if (typeof value === "boolean" || value === null) return value
  return printCompact(value)
}

/** Whether `pack` prints a value in its canonical form: all keys are in order, and no integer needs an exponent. */
const isCanonical = (value: Value): boolean => {
  if (typeof value === "number") return Math.abs(value) <= Number.MAX_SAFE_INTEGER
  if (!isComposite(value)) return true
  if (Array.isArray(value)) return value.every(isCanonical)
  let last = ""
  for (const [name, member] of Object.entries(value)) {
    if (name < last || !isCanonical(member)) return false
    last = name
  }
  return true
}

/** The `Digest.hash` of a value that was just packed. It is not printed again if its text is canonical. */
export const hash = (packed: Packed, value: Value): number =>
  typeof packed === "string" && isCanonical(value) ? Digest.hashText(packed) : Digest.hash(value)

/** A value as JSON. */
export const textOf = (packed: Packed): string => (typeof packed === "string" ? packed : print(packed))

/** A new copy of the value. */
export const unpack = (packed: Packed): Value => (typeof packed === "string" ? JsonParse.parse(packed) : packed)

/** Whether two values are equal as JSON. Their texts may have the keys of an object in different orders. */
export const equals = (a: Packed, b: Packed): boolean => a === b || key(unpack(a)) === key(unpack(b))

/** V8's header of a string or of a boxed number, with padding. */
const headerBytes = 24

/** About what V8 takes for an array or an object, however small. */
const bytesPerContainer = 64

const countOf = (text: string, character: string): number => {
  let count = 0
  for (let at = text.indexOf(character); at !== -1; at = text.indexOf(character, at + 1)) count++
  return count
}

/** How much of V8's heap a text takes: one byte a character if all are Latin-1, else two. */
export const textHeapBytes = (text: string): number => headerBytes + (/[^\0-\xff]/.test(text) ? 2 : 1) * text.length

/**
 * How much of V8's heap a value counts for. Usually that is the size of its text. But a value is parsed whenever it is
 * sent or read, and many small arrays or objects then take far more: 1 MB of `{},` becomes 20 MB. Such a value counts
 * for its parsed size.
 */
export const heapBytes = (packed: Packed): number => {
  if (typeof packed !== "string") return headerBytes
  const containers = packed[0] === '"' ? 0 : countOf(packed, "[") + countOf(packed, "{")
  return Math.max(textHeapBytes(packed), headerBytes + bytesPerContainer * containers)
}
