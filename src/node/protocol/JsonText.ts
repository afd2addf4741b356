/**
 * Prints JSON as Maelstrom's own nodes do: with a space after each comma and colon, and with non-ASCII characters
 * unescaped. An integer beyond ±(2^53 − 1) is printed with an exponent, because a parser that guards precision, such as
 * ours, refuses such an integer if it is written in plain digits.
 */
import * as Predicate from "effect/Predicate"
import * as JsonParse from "./JsonParse.ts"

/**
 * A lazily serialized part of a message, for data that its sender can print faster than value by value, such as the
 * list of all values. It is printed only when the message is written.
 */
export class Printed {
  /** Prints the part, in this module's format. */
  readonly print: () => string
  constructor(print: () => string) {
    this.print = print
  }
}

/**
 * For each array that was parsed from a {@link Printed} part: the length of its text. The sender may have filled its
 * message up to a size limit with that text, so {@link print} leaves out the spaces if they would make the text longer.
 */
const parsedLengths = new WeakMap<object, number>()

/** Converts a {@link Printed} part to plain data. */
export const parsePrinted = (part: Printed): unknown => {
  const text = part.print()
  const value = JsonParse.parse(text)
  if (Array.isArray(value)) parsedLengths.set(value, text.length)
  return value
}

const encoder = new TextEncoder()
const scratch = new Uint8Array(16 * 1024)

/**
 * The UTF-8 length of a string. Browsers have no `Buffer.byteLength`. On a long text, such as a read's reply,
 * `encodeInto` is over ten times as fast as a regular expression that only tests for ASCII.
 */
export const byteLength = (text: string): number => {
  let bytes = 0
  for (let from = 0; from < text.length;) {
    const { read, written } = encoder.encodeInto(text.slice(from), scratch)
    from += read
    bytes += written
  }
  return bytes
}

/**
 * Prints a value. Members that are `undefined` are left out, as `JSON.stringify` does.
 *
 * Recursive: a value nested more than a few thousand deep, or a cyclic one, overflows the stack.
 */
export const print = (value: unknown): string => {
  switch (typeof value) {
    case "string":
      return JSON.stringify(value)
    case "number":
      if (!Number.isFinite(value)) return "null"
      return Number.isInteger(value) && !Number.isSafeInteger(value) ? value.toExponential() : String(value)
    case "boolean":
      return value ? "true" : "false"
    default:
      if (value instanceof Printed) return value.print()
      if (Array.isArray(value)) return printArray(value)
      return Predicate.isObject(value) ? `${printOpen(value)}}` : "null"
  }
}

const printArray = (array: ReadonlyArray<unknown>): string => {
  const text = `[${array.map(print).join(", ")}]`
  return text.length > (parsedLengths.get(array) ?? Infinity) ? printCompact(array) : text
}

/** Prints an object without its closing brace, so that more members can follow. */
export const printOpen = (object: { readonly [name: string]: unknown }): string => {
  let text = "{"
  for (const name of Object.keys(object)) {
    const member = object[name]
    if (member !== undefined) text += `${text.length === 1 ? "" : ", "}${JSON.stringify(name)}: ${print(member)}`
  }
  return text
}

/**
 * Matches 16 digits in a row. The pattern repeats `\d`, because V8 then skips most of a text. With `{16}`, V8 looks at
 * every character.
 */
const longInteger = new RegExp("\\d".repeat(16))

/**
 * Prints a value as JSON without white space. It uses the faster `JSON.stringify`, unless the value may contain an
 * integer that needs an exponent.
 */
export const printCompact = (value: unknown): string => {
  const text = JSON.stringify(value)
  return typeof value !== "string" && longInteger.test(text) ? printNested(value, Infinity) : text
}

/** As {@link printCompact}, for a value that may have {@link Printed} parts in its first `depth` levels of objects. */
export const printNested = (value: unknown, depth: number): string => {
  if (value instanceof Printed) return value.print()
  if (!Predicate.isObjectOrArray(value)) return print(value)
  if (Array.isArray(value))
    return depth === Infinity ? `[${value.map((one) => printNested(one, depth)).join()}]` : printCompact(value)
  if (depth === 0) return printCompact(value)
  let text = ""
  for (const name of Object.keys(value)) {
    const member = value[name]
    if (member !== undefined) text += `,${JSON.stringify(name)}:${printNested(member, depth - 1)}`
  }
  return `{${text.slice(1)}}`
}
