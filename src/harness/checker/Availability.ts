/**
 * Checks that enough requests of a run have succeeded.
 */
import { number } from "../../node/text/Words.ts"
import type { History, Operation } from "../history/History.ts"
import { causeOf } from "../history/OperationCause.ts"
import * as ExpectedErrors from "./ExpectedErrors.ts"
import { describe, unsuccessful } from "./Failures.ts"
import * as Finding from "./Finding.ts"

/** The share of requests that succeeded. */
export const successRate = (operations: ReadonlyArray<Operation>): number =>
  operations.length === 0 ? 1 : operations.filter(({ ending }) => ending === "ok").length / operations.length

/** The most decimals of a percentage that a 64-bit float can hold. */
const maxDecimals = 14

/** Formats two different fractions with as many decimals as it takes to tell them apart. */
const distinctPercents = (low: number, high: number, decimals = 1): ReadonlyArray<string> => {
  const texts = [low, high].map((fraction) => `${number(100 * fraction, decimals)} %`)
  return texts[0] === texts[1] && decimals < maxDecimals ? distinctPercents(low, high, decimals + 1) : texts
}

/** Says that only the fraction `availability` of `ops` requests succeeded. */
export const formatShortfall = (ops: number, availability: number, demanded: number): string => {
  const [reached, wanted] = distinctPercents(availability, demanded)
  return `${number(availability * ops)} of ${number(ops)} requests succeeded, ${reached}, but ${wanted} must`
}

/** A clause to append if the run misses the demanded availability only because of expected errors; otherwise empty. */
const expectedErrorsClause = (history: History, demanded: number): string => {
  const { operations } = history
  const { size } = ExpectedErrors.find(history)
  const answered = operations.length - unsuccessful(operations).length + size
  return size > 0 && answered >= demanded * operations.length
    ? `; the run falls short only because Maelstrom's availability counts expected errors as failures, such as a missing key or a failed cas (${number(size)} here)`
    : ""
}

/** If less than the fraction `demanded` of the requests succeeded, finds the first failure of each cause. */
export const find = (history: History, demanded: number): ReadonlyArray<Finding.Finding> => {
  const { operations } = history
  const availability = successRate(operations)
  if (availability >= demanded) return []
  const shortfall = formatShortfall(operations.length, availability, demanded)
  const clause = expectedErrorsClause(history, demanded)
  const expected = ExpectedErrors.find(history)
  // Name the requests that matter: the expected errors if they alone are the reason, and otherwise the others.
  const failed = unsuccessful(operations).filter((one) => expected.has(one) === (clause !== ""))
  return Finding.reportByKind(
    failed,
    (one) => `unavailable: ${causeOf(one)}`,
    (one) => ({
      category: "availability",
      text: one === failed[0] ? `${shortfall}: ${describe(one)}${clause}` : describe(one),
      operations: [one]
    }),
    1
  )
}
