/**
 * Integers beyond ±(2^53 − 1) in a client's JSON.
 *
 * Nodes refuse them, because a float cannot hold most. But `JSON.stringify` writes a float such as 1e20 that way, so a
 * client gives it its exponent back.
 */
import { Printed, printCompact } from "../../node/protocol/JsonText.ts"
import type { Value } from "../../node/protocol/Value.ts"

/** Whether a literal is the text that JavaScript prints for such a float. */
const isPrintedFloat = (literal: string): boolean =>
  /^-?\d+$/.test(literal) && !Number.isSafeInteger(Number(literal)) && String(Number(literal)) === literal

/** 100000000000000000000 is exactly a float. 1234567890123456800 is only the nearest short form of …768. */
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
 * Rewrites an unsafe integer in exponent form if `read` prints that float with the same digits. Any other stays, and is
 * refused.
 */
export const fromUser = withExponents(() => true)

/**
 * Keeps the output of `JSON.stringify` from showing a float as an integer that it is not. {@link fromUser} takes the
 * result back.
 */
export const forUser = withExponents((literal) => !isExact(literal))

/** A value as the field of a request. */
export const forRequest = (value: Value): Printed => new Printed(() => printCompact(value))
