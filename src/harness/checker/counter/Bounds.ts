/**
 * Checks every read of a counter, not only the final ones. A node may lag, so a read may show any choice of the
 * additions that had begun when it ended. Such a sum lies between that of the negative additions and that of the
 * positive ones.
 */
import { number } from "../../../node/text/Words.ts"
import type { Operation } from "../../history/History.ts"
import * as Finding from "../Finding.ts"
import type { FindLeaks } from "../SharedState.ts"

/** An operation on a counter. */
export type CounterOperation =
  | Operation<{ readonly type: "add"; readonly delta: number }>
  | Operation<{ readonly type: "read" }, { readonly type: "read_ok"; readonly value: number }>

/** A read whose sum is outside the bounds. */
interface Violation {
  readonly read: CounterOperation
  readonly value: number
  readonly lowest: number
  readonly highest: number
}

const findViolations = (
  reads: ReadonlyArray<CounterOperation>,
  operations: ReadonlyArray<CounterOperation>
): ReadonlyArray<Violation> => {
  // An addition sorts before a read that ended at the instant at which the addition began, because they have no order.
  const events = [
    ...operations.flatMap((one) => (one.f === "add" ? [{ at: one.invoked, one }] : [])),
    ...reads.flatMap((one) => (one.f === "read" ? [{ at: one.completed, one }] : []))
  ].toSorted((a, b) => a.at - b.at)
  const violations: Array<Violation> = []
  let lowest = 0
  let highest = 0
  for (const { one } of events) {
    if (one.f === "add") {
      lowest += Math.min(0, one.request.delta)
      highest += Math.max(0, one.request.delta)
    } else if (one.ending === "ok" && (one.reply.value < lowest || one.reply.value > highest)) {
      violations.push({ read: one, value: one.reply.value, lowest, highest })
    }
  }
  return violations
}

/** Reports those of `reads` that show a sum which no choice of the additions gives. */
export const find = (
  reads: ReadonlyArray<CounterOperation>,
  operations: ReadonlyArray<CounterOperation>
): ReadonlyArray<Finding.Finding> =>
  Finding.report("impossible-sum", findViolations(reads, operations), ({ highest, lowest, read, value }) => ({
    category: "safety",
    text:
      `#1 at ${read.node} shows ${number(value)}, but the additions that had begun by then make ` +
      (value > highest ? `at most ${number(highest)}` : `at least ${number(lowest)}`),
    operations: [read],
    value
  }))

/** Finds the reads whose sums are possible, but not from the additions at their own nodes alone. */
export const findLeaks: FindLeaks<CounterOperation> = (isolated, begun) => {
  const impossible = new Set(findViolations(isolated, begun).map(({ read }) => read))
  const byNode = Map.groupBy(begun, ({ node }) => node)
  return [...Map.groupBy(isolated, ({ node }) => node)].flatMap(([node, reads]) => {
    const leak = findViolations(reads, byNode.get(node) ?? []).find(({ read }) => !impossible.has(read))
    if (leak === undefined) return []
    const { highest, read, value } = leak
    const sign = value > highest ? 1 : -1
    const write = begun.find((one) => one.f === "add" && one.node !== node && Math.sign(one.request.delta) === sign)
    return write === undefined ? [] : [{ what: `a part of the sum ${number(value)}`, write, read }]
  })
}
