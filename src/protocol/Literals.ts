/**
 * What in a message cannot be carried unaltered.
 *
 * JavaScript's numbers are 64-bit floats, and `JSON.parse` takes the nearest one in silence. So a number is refused unless
 * a float holds it to its last digit. 0.1 passes; 1e-400 does not. Digits alone that say an integer beyond ±(2^53 − 1) are refused in
 * any case, because most integers there are lost.
 * Only few texts can have such a number, and only these are read number by number.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type * as Schema from "effect/Schema"
import { nestsWithin } from "./Depth.ts"
import * as Issue from "./Issue.ts"
import { maxDepth } from "./Value.ts"

/**
 * Finds each text with a number that a float may not hold: 16 digits, or an exponent of three. It may find others. With each digit
 * spelled out, Node skips most of a text; with `{15}` it looks at every character.
 */
const suspect = new RegExp(`\\d${"[\\d.]".repeat(15)}[\\d.eE]|9${"\\d".repeat(15)}|\\d[eE][+-]?\\d{3}`)

/** The digits of a number without the zeros at either end. Without the lookbehind, a long run of zeros within takes quadratic time. */
const digitsOf = (number: string): string =>
  number
    .replace(/e.*/i, "")
    .replaceAll(/[-.]/g, "")
    .replaceAll(/^0+|(?<!0)0+$/g, "")

/** How many digits JavaScript can print of a float. */
const maxDigits = 100

/** Whether a float holds a number to its last digit: no other number with as many digits is nearer to the float. */
export const isHeld = (literal: string): boolean => {
  const digits = digitsOf(literal)
  if (digits === "") return true
  if (digits.length > maxDigits) return false
  const held = (count: number) => digitsOf(Number(literal).toExponential(count - 1))
  // Below a power of two, floats are closer together, so the shortest form of one may not be the nearest with its digits.
  if (digitsOf(String(Number(literal))) === digits) return true
  // Of two that are equally near, JavaScript prints the greater one, and others may print the lesser.
  return held(digits.length) === digits || held(maxDigits) === `${digits}5`
}

const reasonAgainst = (literal: string): string | undefined => {
  if (/^-?\d+$/.test(literal) && !Number.isSafeInteger(Number(literal))) return "the integer is beyond ±(2^53 − 1)"
  return isHeld(literal) ? undefined : "a 64-bit float cannot hold the number to its last digit"
}

/** Stands before the reason, in the place of a number that is refused. */
const mark = "\u0000refused: "

/** Where a value has a text that begins with the mark. */
const findMark = (value: unknown, path: ReadonlyArray<string>): string | undefined => {
  if (Predicate.isString(value) && value.startsWith(mark)) return Issue.sentence(path, value.slice(mark.length))
  if (!Predicate.isObjectOrArray(value)) return undefined
  for (const [name, member] of Object.entries(value)) {
    const found = findMark(member, [...path, name])
    if (found !== undefined) return found
  }
  return undefined
}

/** Puts a text in the place of each number against which there is a reason; left out, those that a float does not hold. */
const replaceNumbers = (
  text: string,
  put: (literal: string, reason: string, at: number) => string,
  against = reasonAgainst
): string => {
  // As long as the text, but a quotation mark ends a string in any case.
  const plain = text.replaceAll(/\\./g, "__")
  return plain.replaceAll(/"[^"]*"|-?\d[\d.eE+-]*/g, (token, at: number) => {
    const reason = token.startsWith('"') ? undefined : against(token)
    return reason === undefined ? text.slice(at, at + token.length) : put(token, reason, at)
  })
}

/**
 * What is wrong with the first number in the body of a message that a float does not hold. What stands beside the body is not
 * carried on, so its numbers do no harm.
 */
const wrongNumber = (text: string): string | undefined => {
  const marked = replaceNumbers(text, (_, reason) => JSON.stringify(mark + reason))
  return marked === text ? undefined : findMark(JSON.parse(marked).body, [])
}

/** Finds each text with an integer that is written as another kind of number. It may find others. */
const suspectInteger = /\.0|\d[eE]/

/** What is against a number if 1 and 1.0 are two: in many languages they are, and in Maelstrom's. */
const reasonToKeep = (literal: string): string | undefined =>
  /[.eE]/.test(literal) && /^-?\d+$/.test(String(Number(literal))) ? "the integer is a float" : reasonAgainst(literal)

/**
 * The text of a message in which a number is a string of its digits if JavaScript would take it for another: one that a float does
 * not hold, or 1.0 for 1. So two of them stay two. An integer `msg_id` stays a number, because nobody compares it.
 */
export const keepDigits = (text: string): string =>
  suspect.test(text) || suspectInteger.test(text)
    ? replaceNumbers(
        text,
        (literal, _, at) =>
          /"msg_id"\s*:\s*$/.test(text.slice(Math.max(0, at - 20), at)) && !/[.eE]/.test(literal)
            ? literal
            : JSON.stringify(literal),
        reasonToKeep
      )
    : text

/** Stands before the digits of a number that is carried as a string. */
const seal = "\u0000number: "

/** Like {@link keepDigits}, but {@link unseal} makes numbers of the strings again, in whatever message they are. */
export const sealNumbers = (text: string): string =>
  suspect.test(text) ? replaceNumbers(text, (literal) => JSON.stringify(seal + literal)) : text

/** The text of a message with the numbers that were sealed. */
export const unseal = (text: string): string => text.replaceAll(/"\\u0000number: ([^"]*)"/g, "$1")

/** What in a message cannot be carried unaltered, the field first. The text must be JSON, and the body what it says. */
export const findFlaw = (text: string, body: { readonly [name: string]: unknown }): string | undefined => {
  // Brackets come in pairs. A field may be a list of values.
  const deep = text.length > 2 * maxDepth && Object.keys(body).find((name) => !nestsWithin(body[name], maxDepth + 1))
  if (Predicate.isString(deep)) return Issue.sentence([deep], `nested deeper than ${maxDepth} levels`)
  return suspect.test(text) ? wrongNumber(text) : undefined
}

/**
 * Reads a value that somebody has typed. Fails with `hint` if it is no JSON, or says what in it cannot be carried unaltered;
 * `name` is how that calls the value.
 */
export const readValue = (text: string, name: string, hint: string): Result.Result<Schema.Json, string> =>
  Result.flatMap(Result.try({ try: (): Schema.Json => JSON.parse(text), catch: () => hint }), (value) => {
    const flaw = findFlaw(`{"body":{"${name}":${text}}}`, { [name]: value })
    return flaw === undefined ? Result.succeed(value) : Result.fail(flaw)
  })
