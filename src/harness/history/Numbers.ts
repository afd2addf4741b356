/**
 * Exact numbers in histories.
 *
 * A 64-bit float would round a 64-bit id, so two different ids could become equal. A number that a float cannot hold is
 * therefore _sealed_: it becomes a string of a marker character and its digits. That suffices, because checkers only
 * compare values. {@link unseal} prints it as a number again.
 */
import * as Predicate from "effect/Predicate"
import { isPreserved } from "../../node/protocol/Literals.ts"

/** A Unicode noncharacter: these are reserved for a program's internal use, and JSON prints them unescaped. */
const marker = "\uFDD0"

/** Converts a decimal literal to a number, or seals it. Equal numbers give equal results, however they are spelled. */
export type ReadNumber = (literal: string) => number | string

/** A number with more trailing zeros than this is spelled with an exponent. */
const maxZeros = 100

/** The canonical spelling of a decimal literal that is not zero. */
const normalize = (literal: string): string => {
  const [mantissa = "", exponent = "0"] = literal.split(/e/i)
  const [whole = "", fraction = ""] = mantissa.replace(/^[-+]/, "").split(".")
  const padded = (whole + fraction).replace(/^0+/, "")
  const digits = padded.replace(/(?<!0)0+$/, "")
  const zeros = BigInt(exponent) + BigInt(padded.length - digits.length - fraction.length)
  const sign = literal.startsWith("-") ? "-" : ""
  return sign + digits + (zeros >= 0 && zeros <= maxZeros ? "0".repeat(Number(zeros)) : `e${zeros}`)
}

/** Reads numbers by their mathematical value: 1 and 1.0 are equal. */
export const byValue: ReadNumber = (literal) => {
  const number = Number(literal)
  const isExact = Math.abs(number) <= Number.MAX_SAFE_INTEGER && (String(number) === literal || isPreserved(literal))
  return isExact ? number : marker + normalize(literal)
}

/** Reads numbers as Clojure does: an integer is exact, anything else is a float, and no float equals an integer. */
export const asClojure: ReadNumber = (literal) => {
  if (!/[.eE]/.test(literal)) return byValue(literal)
  const float = Number(literal)
  if (!Number.isFinite(float)) return byValue(literal)
  return /^-?\d+$/.test(String(float)) ? `${marker}${float}.0` : float
}

/** Whether a value is a sealed number. */
export const isSealed = (value: unknown): value is string => Predicate.isString(value) && value.startsWith(marker)

/** Whether a value holds a sealed number, at any depth. */
export const hasSealed = (value: unknown): boolean => JSON.stringify(value).includes(marker)

/**
 * Whether input text contains the marker character, so that one of its strings could be mistaken for a sealed number.
 */
export const hasMarker = (text: string): boolean => /\uFDD0|\\u[fF][dD][dD]0/.test(text)

/** The digits of a sealed number; any other text stays as it is. */
export const digitsOf = (text: string): string => (isSealed(text) ? text.slice(marker.length) : text)

const quotedSeal = new RegExp(`\\\\?"${marker}(-?(?:0|[1-9]\\d*)(?:\\.0|e-?\\d+)?)\\\\?"`, "g")

/** Prints the sealed numbers in JSON, or in a text that quotes JSON, as numbers. */
export const unseal = (text: string): string => text.replaceAll(quotedSeal, "$1").replaceAll(marker, "")

/** Matches every number that may have to be sealed to stay exact: all but short integers. */
const suspect = /\d[.eE]|\d{16}/

const stringOrSuspect = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d+[.eE][\d.eE+-]*|-?\d{16,}/g

const jsonNumber = /^-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?$/

/** Parses JSON without rounding a number. Throws as `JSON.parse` does. */
export const parseJson = (text: string, readNumber: ReadNumber): unknown => {
  const seal = (token: string): string => {
    const number = jsonNumber.test(token) ? readNumber(token) : undefined
    return isSealed(number) ? `"${number}"` : token
  }
  return JSON.parse(suspect.test(text) ? text.replaceAll(stringOrSuspect, seal) : text)
}

/**
 * Makes a reader for the times of one history. Times beyond 2^53, such as ns since 1970, are made relative to the
 * history's first time, so that rounding does not make different times equal.
 */
export const makeTimeReader = (): ((time: number | string) => number) => {
  let origin: bigint | undefined
  return (time) => {
    const digits = Predicate.isString(time) ? digitsOf(time) : ""
    if (/^-?\d+$/.test(digits)) return Number(BigInt(digits) - (origin ??= BigInt(digits)))
    return Number(digits || time) - Number((origin ??= 0n))
  }
}
