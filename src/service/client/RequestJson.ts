/**
 * Integers beyond ±(2^53 − 1) in a client's JSON.
 *
 * Nodes refuse them, because a float cannot represent most of them exactly. But `JSON.stringify` prints a float such as
 * 1e20 as an integer, so the client rewrites it in exponent form.
 */
import { Printed, printCompact } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"

/** Whether a literal is an unsafe integer with exactly the digits that JavaScript prints for its float. */
const isPrintedFloat = (literal: string): boolean =>
  /^-?\d+$/.test(literal) && !Number.isSafeInteger(Number(literal)) && String(Number(literal)) === literal

/**
 * Whether a float represents this integer exactly. That holds for 100000000000000000000, but not for
 * 1234567890123456800, whose float is 1234567890123456768.
 */
const isExact = (literal: string): boolean => BigInt(literal) === BigInt(Number(literal))

const withExponents =
  (matches: (literal: string) => boolean) =>
  (json: string): string =>
    /\d{16}/.test(json)
      ? json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/gs, (token) =>
          isPrintedFloat(token) && matches(token) ? Number(token).toExponential() : token
        )
      : json

/**
 * Rewrites an unsafe integer in exponent form if JavaScript prints its float with the same digits, so that the output
 * of `read` is valid input. Other unsafe integers are left unchanged, and are refused later.
 */
export const fromUser = withExponents(() => true)

/**
 * Rewrites a float in exponent form if `JSON.stringify` has printed it as an integer that is not its exact value.
 * {@link fromUser} accepts the result.
 */
export const forUser = withExponents((literal) => !isExact(literal))

/** A value as the field of a request. */
export const forRequest = (value: Value): Printed => new Printed(() => printCompact(value))
