/**
 * The JSON of values in a client's requests, with numbers spelt as nodes accept them.
 */
import * as Result from "effect/Result"
import { Printed } from "../../node/protocol/JsonText.ts"
import { readValue } from "../../node/protocol/Literals.ts"
import type { Value } from "../../node/protocol/Value.ts"

const isAcceptedByNodes = (literal: string): boolean => Result.isSuccess(readValue(literal, "number", ""))

/** Rewrites a number that JavaScript printed into a form that nodes accept. Any other literal is unchanged. */
const respell = (literal: string): string => {
  const number = Number(literal)
  if (String(number) !== literal || isAcceptedByNodes(literal)) return literal
  const shortest = number.toExponential()
  return isAcceptedByNodes(shortest) ? shortest : number.toExponential(16)
}

/**
 * Respells the numbers in JSON that `JSON.stringify` writes and nodes refuse: integers beyond 2^53 without an exponent, and the shortest forms
 * of a few powers of two. Each is the very text that its float prints as, so no digit is lost.
 */
export const forNodes = (json: string): string =>
  /[\d.]{16}/.test(json)
    ? json.replaceAll(/"[^"\\]*(?:\\.[^"\\]*)*"?|-?\d[\d.eE+-]*/gs, (token) =>
        token.startsWith('"') ? token : respell(token)
      )
    : json

/** A value as the field of a request. */
export const forRequest = (value: Value): Printed => new Printed(() => forNodes(JSON.stringify(value)))
