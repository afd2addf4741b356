/**
 * Numeric ranges for settings, so that a message, a flag and an environment variable accept the same values and give
 * the same error.
 */
import * as Schema from "effect/Schema"
import * as SchemaTransformation from "effect/SchemaTransformation"

/** The numbers from `minimum` to `maximum`, inclusive; only the integers if `isInteger`. */
export interface Range {
  readonly minimum: number
  readonly maximum: number
  readonly isInteger: boolean
}

/** The integers from `minimum` to `maximum`, inclusive. */
export const integer = (minimum: number, maximum: number): Range => ({ minimum, maximum, isInteger: true })

/** The numbers from `minimum` to `maximum`, inclusive. */
export const number = (minimum: number, maximum: number): Range => ({ minimum, maximum, isInteger: false })

/** Formats a number with thousands separators. */
export const format = (value: number): string => value.toLocaleString("en-US")

/** Formats a range: "1 to 1,000". */
export const describe = ({ maximum, minimum }: Range): string => `${format(minimum)} to ${format(maximum)}`

/** Whether a number is in a range. */
export const includes = ({ isInteger, maximum, minimum }: Range, n: number): boolean =>
  (isInteger ? Number.isInteger(n) : Number.isFinite(n)) && n >= minimum && n <= maximum

/**
 * The complaint about a number outside a range: "must be an integer from 1 to 1,000". Call it only when it is needed,
 * because the first `toLocaleString` takes 13 ms, which would delay the start of a node.
 */
export const describeExpected = (range: Range): string =>
  `must be ${range.isInteger ? "an integer" : "a number"} from ${describe(range)}`

/** The schema of the numbers in a range. Its error message always states the range. */
export const schema = (range: Range) =>
  // @effect-diagnostics-next-line schemaNumber:off -- the check refuses NaN and infinities, and states the range
  Schema.Number.check(Schema.makeFilter((n: number) => includes(range, n) || describeExpected(range)))

const numberFromText = SchemaTransformation.transform({
  decode: (text: string) => (text.trim() === "" ? Number.NaN : Number(text)),
  encode: String
})

/**
 * The schema of a number in a range that is given as text, as in flags and environment variables. Text that is not a
 * number gives the same error as a number outside the range.
 */
export const fromText = (range: Range) => Schema.String.pipe(Schema.decodeTo(schema(range), numberFromText))
