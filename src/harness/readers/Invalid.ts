/**
 * The error of a history that cannot be read, and the location in its file.
 */
import * as JsonKeys from "../../node/protocol/JsonKeys.ts"
import * as Data from "effect/Data"
import * as Words from "../../node/text/Words.ts"

/** Where an operation begins. */
export interface Location {
  /** Counts from 1. */
  readonly line: number
  /** Its number among the operations of that line, from 1. A JSON array often has all of them on one line. */
  readonly nth: number
}

/** A history cannot be read. The reason says what is wrong and what to do; the caller adds the file's name. */
export class Invalid extends Data.TaggedError("Invalid")<{ readonly reason: string; readonly at?: Location }> {}

/** Formats a location: "line 7", or "line 1, operation 5,302". */
export const formatLocation = ({ line, nth }: Location): string =>
  nth === 1 ? `line ${line}` : `line ${line}, operation ${Words.number(nth)}`

/** Formats the reason, after the location if there is one. */
export const format = ({ at, reason }: Invalid): string =>
  at === undefined ? reason : `${formatLocation(at)}: ${reason}`

/** Quotes the beginning of a text from the file, on one line. */
export const excerpt = (text: string): string => JSON.stringify(text.length > 40 ? `${text.slice(0, 40)}…` : text)

/** An error message for the first duplicate key in a valid JSON text; undefined if there is none. */
export const describeRepeatedKey = (json: string): string | undefined => {
  const key = JsonKeys.findRepeated(json)
  return key === undefined ? undefined : `an object has the key ${excerpt(key)} twice; remove one`
}
