/**
 * Checks at run time that what a part has returned is a list of outputs.
 *
 * The types cannot ensure that. A handler may return an `Effect<void>`, which can have any value: `Ref.set`, for
 * example, succeeds with an object. And a part may be written in plain JavaScript.
 */
import * as Predicate from "effect/Predicate"
import type { Cases } from "../../protocol/Wire.ts"
import type { Call, Output } from "../contract/Output.ts"

/** Whether a value is an output or a call. The tag is not enough, because a user's own data may have the same tag. */
const isOutput = (value: unknown): boolean => {
  if (!Predicate.isObject(value)) return false
  switch (value["_tag"]) {
    case "Reply":
      return "body" in value
    case "Send":
    case "Call":
      return "to" in value && "body" in value
    case "Count":
      return Predicate.hasProperty(value["metric"], "updateUnsafe")
    case "Note":
      return "text" in value
    default:
      return false
  }
}

/** Whether a value is an output or a list with one, as in the result of an `Effect.forEach` that returns lists. */
const hasOutput = (value: unknown): boolean => (Array.isArray(value) ? value.some(isOutput) : isOutput(value))

/** Describes a value without its content, which may be large or secret: the client gets the text of a defect. */
const describe = (value: unknown): string => {
  if (Predicate.isNullish(value) || Predicate.isBoolean(value)) return String(value)
  if (Array.isArray(value)) return "a list"
  if (isOutput(value)) return "a single output"
  if (Predicate.isPromiseLike(value)) return "a Promise"
  return typeof value === "object" ? "an object" : `a ${typeof value}`
}

/** Throws unless `outputs` is a list that has only outputs and calls. */
export const assertList = (outputs: unknown): void => {
  if (!Array.isArray(outputs)) {
    throw new TypeError(
      `expected a list of outputs, but got ${describe(outputs)}: return a list, such as [reply(body)]`
    )
  }
  const index = outputs.findIndex((output) => !isOutput(output))
  if (index === -1) return
  throw new TypeError(
    `the list of outputs has ${describe(outputs[index])} at index ${index}, which is not an output: ` +
      "return a flat list of outputs, as `reply` and `send` make them"
  )
}

/**
 * Throws on a reply without a header, in a step that has no request to answer. Such a reply could never be sent.
 * `event` names the step's input.
 */
export const assertAddressed = <Body>(outputs: ReadonlyArray<Output<Body> | Call<Body>>, event: string): void => {
  if (!outputs.some((output) => output._tag === "Reply" && output.received?.from === undefined)) return
  throw new TypeError(
    `reply(body) has no request to answer at ${event}: store the request's input in the state, and pass it as in ` +
      "reply(body, storedInput)"
  )
}

/**
 * The outputs in a handler's result. Returns undefined if the result is that of an `Effect<void>`. Throws if it was
 * meant to be sent, but is no list of outputs: a Promise, a bare body of a type in `sends`, an output outside a list or
 * in a list of lists, a list that mixes outputs with other values, or a call.
 */
export const fromHandler = <Body>(
  result: ReadonlyArray<Output<Body>> | void,
  sends: Cases
): ReadonlyArray<Output<Body>> | undefined => {
  if (result === undefined) return undefined
  const values: ReadonlyArray<unknown> = Array.isArray(result) ? result : [result]
  const isMeantToBeSent = (value: unknown): boolean =>
    hasOutput(value) ||
    (Predicate.isPromiseLike(value) && Object.keys(sends).length > 0) ||
    (Predicate.isObject(value) && Predicate.isString(value["type"]) && Object.hasOwn(sends, value["type"]))
  if (values.length > 0 && !values.some(isMeantToBeSent)) return undefined
  assertList(result)
  if (values.some((output) => Predicate.isTagged(output, "Call"))) {
    throw new TypeError("only a component can return the output `call`: in a handler, use `Rpc.call`")
  }
  return result
}
