/**
 * Finds what keeps a message from being parsed exactly: imprecise numbers, and nesting beyond the limit.
 *
 * JavaScript's numbers are 64-bit floats, and `JSON.parse` silently rounds to the nearest one. So a number is refused
 * unless a float preserves all its digits: 0.1 passes, 1e-400 does not. A plain integer literal beyond ±(2^53 − 1) is
 * always refused, because a float cannot represent most integers of that size. A quick regular expression rules out
 * such numbers for most texts. Only the other texts are scanned number by number.
 */
import * as Predicate from "effect/Predicate"
import * as Result from "effect/Result"
import type * as Schema from "effect/Schema"
import { nestsWithin } from "./Depth.ts"
import * as Issue from "./Issue.ts"
import * as JsonParse from "./JsonParse.ts"
import { maxDepth } from "./Value.ts"

/**
 * Prefilter: matches every text with a number that may be imprecise (16 digits, or a three-digit exponent), and some
 * others. The pattern repeats its digit class 15 times, because V8 then skips most of a text. With `{15}`, V8 looks at
 * every character.
 */
const mayBeImprecise = new RegExp(`\\d${"[\\d.]".repeat(15)}[\\d.eE]|9${"\\d".repeat(15)}|\\d[eE][+-]?\\d{3}`)

/**
 * The significant digits of a number literal. Without the lookbehind, a long inner run of zeros takes quadratic time.
 */
const digitsOf = (number: string): string =>
  number
    .replace(/e.*/i, "")
    .replaceAll(/[-+.]/g, "")
    .replaceAll(/^0+|(?<!0)0+$/g, "")

/** The maximum number of digits that are compared. JavaScript cannot print a float with many more. */
const maxDigits = 100

/** Whether a float preserves all digits of a literal: no other number with as many digits is nearer to the float. */
export const isPreserved = (literal: string): boolean => {
  const digits = digitsOf(literal)
  if (digits === "") return true
  if (digits.length > maxDigits) return false
  const printed = (count: number) => digitsOf(Number(literal).toExponential(count - 1))
  // The literal may be the float's shortest form, which is always accepted. The check below could miss that case:
  // floats are closer together below a power of two, so the shortest form may not be the nearest number with as many
  // digits.
  if (digitsOf(String(Number(literal))) === digits) return true
  // If the float lies exactly between two such numbers, JavaScript rounds up, while other languages may round down.
  // Both results are accepted.
  return printed(digits.length) === digits || printed(maxDigits) === `${digits}5`
}

const precisionProblem = (literal: string): string | undefined => {
  if (/^-?\d+$/.test(literal) && !Number.isSafeInteger(Number(literal))) return "the integer is beyond ±(2^53 − 1)"
  return isPreserved(literal) ? undefined : "a 64-bit float cannot hold the number to its last digit"
}

/** The prefix of a string that stands in for a refused number. The rest of the string is the reason for the refusal. */
const mark = "\u0000refused: "

/** Finds the first marked string in a value, and formats its path and its reason. */
const findMark = (value: unknown, path: ReadonlyArray<string>): string | undefined => {
  if (Predicate.isString(value) && value.startsWith(mark)) return Issue.withPath(path, value.slice(mark.length))
  if (!Predicate.isObjectOrArray(value)) return undefined
  for (const [name, member] of Object.entries(value)) {
    const found = findMark(member, [...path, name])
    if (found !== undefined) return found
  }
  return undefined
}

/** A number literal that has a problem, and its offset in the text. */
interface Problem {
  readonly literal: string
  readonly reason: string
  readonly at: number
}

/** Yields the number literals for which `findProblem` returns a reason. It takes no memory for the other tokens. */
function* problemsIn(text: string, findProblem = precisionProblem): Generator<Problem, undefined> {
  const outsideString = /"|-?\d[\d.eE+-]*/g
  const insideString = /"|\\./g
  let pattern = outsideString
  for (let match = pattern.exec(text); match !== null; match = pattern.exec(text)) {
    const token = match[0]
    const end = pattern.lastIndex
    if (token === '"') pattern = pattern === outsideString ? insideString : outsideString
    else if (pattern === outsideString) {
      const reason = findProblem(token)
      if (reason !== undefined) yield { literal: token, reason, at: match.index }
    }
    pattern.lastIndex = end
  }
}

/**
 * Replaces each number literal for which `findProblem` returns a reason. By default, these are the literals that a
 * float does not preserve.
 */
const replaceNumbers = (
  text: string,
  replace: (literal: string, reason: string, at: number) => string,
  findProblem = precisionProblem
): string => {
  let replaced = ""
  let end = 0
  for (const { at, literal, reason } of problemsIn(text, findProblem)) {
    replaced += text.slice(end, at) + replace(literal, reason, at)
    end = at + literal.length
  }
  return replaced + text.slice(end)
}

/**
 * To find the path of a number takes memory for each member of the message. With more members, the path is left out.
 */
const maxMembersWithPath = 100_000

/**
 * Describes the first imprecise number in a message's body. Fields outside the body are not forwarded, so their numbers
 * are harmless.
 */
const findImpreciseNumber = (text: string): string | undefined => {
  const first = problemsIn(text).next().value
  if (first === undefined) return undefined
  if (text.split(/[,[{]/, maxMembersWithPath).length === maxMembersWithPath) return first.reason
  return findMark(JSON.parse(replaceNumbers(text, (_, reason) => JSON.stringify(mark + reason))).body, [])
}

/** Prefilter: matches every text with an integer written as a float, such as 1.0 or 1e0, and some others. */
const mayHaveIntegralFloat = /\.0|\d[eE]/

const isIntegralFloat = (literal: string): boolean => /[.eE]/.test(literal) && /^-?\d+$/.test(String(Number(literal)))

/**
 * Like {@link precisionProblem}, but also reports an integer that is written as a float, such as 1.0. Clojure, in which
 * Maelstrom is written, and many other languages distinguish 1.0 from 1. JavaScript does not.
 */
const identityProblem = (literal: string): string | undefined =>
  isIntegralFloat(literal) ? "the integer is a float" : precisionProblem(literal)

/** Replaces the number literals that JavaScript would confuse with others. */
const replaceAmbiguous = (text: string, replace: (literal: string, reason: string, at: number) => string): string =>
  mayBeImprecise.test(text) || mayHaveIntegralFloat.test(text) ? replaceNumbers(text, replace, identityProblem) : text

/**
 * Quotes the number literals that JavaScript would confuse with others: imprecise numbers, and floats such as 1.0,
 * which it would parse as the integer 1. So distinct numbers stay distinct after parsing. An integer `msg_id` stays a
 * number, because it is never compared.
 */
export const keepDigits = (text: string): string =>
  replaceAmbiguous(text, (literal, _, at) =>
    /"msg_id"\s*:\s*$/.test(text.slice(Math.max(0, at - 20), at)) && !/[.eE]/.test(literal)
      ? literal
      : JSON.stringify(literal)
  )

/** The prefix of a string that stands in for a number. The rest of the string is the number's literal. */
const seal = "\u0000number: "

/**
 * Like {@link keepDigits}, but reversible: {@link unseal} restores the numbers, in whichever message they end up. 1.00
 * and 1e0 become 1.0, because they are the same float.
 */
export const sealNumbers = (text: string): string =>
  replaceAmbiguous(text, (literal) =>
    JSON.stringify(seal + (isIntegralFloat(literal) ? `${Number(literal)}.0` : literal))
  )

/** Restores the numbers that {@link sealNumbers} turned into strings. */
export const unseal = (text: string): string => text.replaceAll(/"\\u0000number: ([^"]*)"/g, "$1")

/**
 * Describes why a message cannot be parsed exactly, beginning with the path of the field. Returns undefined if there is
 * no such flaw. `text` must be valid JSON, and `body` its parsed body.
 */
export const findFlaw = (text: string, body: { readonly [name: string]: unknown }): string | undefined => {
  // Each level takes two brackets, so a short text cannot be too deep. A field may nest one level deeper than a value,
  // because the field may be a list of values.
  const deep = text.length > 2 * maxDepth && Object.keys(body).find((name) => !nestsWithin(body[name], maxDepth + 1))
  if (Predicate.isString(deep)) return Issue.withPath([deep], `nested deeper than ${maxDepth} levels`)
  return mayBeImprecise.test(text) ? findImpreciseNumber(text) : undefined
}

/**
 * Parses a value that a user typed. If the text is not JSON, it fails with `hint`. If the text cannot be parsed
 * exactly, it fails with the description from {@link findFlaw}, in which the value is called `name`.
 */
export const readValue = (text: string, name: string, hint: string): Result.Result<Schema.Json, string> =>
  Result.flatMap(Result.try({ try: () => JsonParse.parse(text), catch: () => hint }), (value) => {
    const flaw = findFlaw(`{"body":{"${name}":${text}}}`, { [name]: value })
    return flaw === undefined ? Result.succeed(value) : Result.fail(flaw)
  })
