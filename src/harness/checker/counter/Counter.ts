/**
 * The counter checker: every final read must show the sum of the acknowledged additions, plus any subset of the
 * indeterminate ones.
 */
import * as Arr from "effect/Array"
import type * as Message from "../../../node/protocol/Message.ts"
import * as Words from "../../../node/text/Words.ts"
import { survivors } from "../../faults/Fault.ts"
import * as Completeness from "../Completeness.ts"
import type { History, Operation } from "../../history/History.ts"
import * as Failures from "../Failures.ts"
import * as Finding from "../Finding.ts"
import * as Problems from "../Problems.ts"
import type { Judgement } from "../Verdict.ts"
import * as SharedState from "../SharedState.ts"
import * as Bounds from "./Bounds.ts"
import type { CounterOperation } from "./Bounds.ts"
import * as Sums from "./Sums.ts"

/**
 * The result of a node's final read.
 *
 * @category models
 * @since 0.1.0
 */
export interface LastRead {
  readonly node: Message.NodeId
  readonly value: number
}

/**
 * The counter checker's result: valid if every final read shows a possible sum, unknown if none succeeded; complete if
 * the final read of every node succeeded, all agree, and no read shows an impossible sum.
 *
 * @category models
 * @since 0.1.0
 */
export interface CounterJudgement extends Judgement {
  readonly counter: {
    readonly attempt_count: number
    readonly acknowledged_count: number
    /** How many additions are indeterminate: they may or may not have taken effect. */
    readonly doubtful_count: number
    /** The sum of the acknowledged additions. */
    readonly sum: number
    /** The sums that are possible. */
    readonly possible: Sums.Sums
    readonly last_reads: ReadonlyArray<LastRead>
  }
}

const formatSums = ({ exact, intervals }: Sums.Sums): string =>
  Words.shortList(
    intervals.map(([first, last]) =>
      first === last ? Words.number(first) : `${Words.number(first)} to ${Words.number(last)}`
    ),
    "or"
  ) + (exact ? "" : " at most")

interface FinalRead extends LastRead {
  /** What sentences call the read. Each client makes a final read, so a node can have several. */
  readonly name: string
  readonly operation: CounterOperation
}

/**
 * Reports each distinct sum that is not possible, with the first read that shows it. A node that lags shows the sum of
 * some of the additions. No lag explains a sum outside the range of such partial sums, so that is a safety violation,
 * and is reported first.
 */
const findWrongSums = (
  wrong: ReadonlyArray<FinalRead>,
  deltas: ReadonlyArray<number>,
  expected: string
): ReadonlyArray<Finding.Finding> => {
  const lowest = deltas.reduce((sum, delta) => sum + Math.min(0, delta), 0)
  const highest = deltas.reduce((sum, delta) => sum + Math.max(0, delta), 0)
  const mayLag = ({ value }: FinalRead): boolean => lowest <= value && value <= highest
  const ordered = wrong.toSorted((a, b) => Number(mayLag(a)) - Number(mayLag(b)))
  return Finding.report("wrong-sum", Object.values(Arr.groupBy(ordered, ({ value }) => `sum ${value}`)), (same) => {
    const [{ name, operation, value }] = same
    const others = [...new Set(same.map((read) => read.node))].slice(1)
    return {
      category: mayLag(same[0]) ? "convergence" : "safety",
      text: `#1, ${name}, shows ${Words.number(value)}${Failures.asAt(others)}, but ${expected}`,
      operations: [operation],
      value
    }
  })
}

const formatRead = ({ node, value }: LastRead): string => `${Words.number(value)} at ${node}`

/** Reports two final reads that disagree, and what the other nodes show. */
const findDivergence = ([first, ...rest]: ReadonlyArray<FinalRead>): ReadonlyArray<Finding.Finding> => {
  if (first === undefined) return []
  const differing = rest.filter(({ value }) => value !== first.value)
  const others = Arr.dedupe(differing.map(formatRead)).slice(1)
  return Finding.report(
    "diverged",
    differing,
    (read) => ({
      category: "convergence",
      text:
        `two last reads differ: #1 shows ${formatRead(first)}, and #2 shows ${formatRead(read)}` +
        (others.length === 0 ? "" : `; others show ${Words.shortList(others)}`),
      operations: [first.operation, read.operation]
    }),
    1
  )
}

const finalReadsOf = (operations: ReadonlyArray<CounterOperation>): ReadonlyArray<FinalRead> => {
  const reads = operations.filter((one) => one.f === "read" && one.ending === "ok").filter(({ final }) => final)
  const byNode = Arr.groupBy(reads, ({ node }) => node)
  return reads.map((operation) => {
    const { node, reply } = operation
    const name = `${byNode[node]?.length === 1 ? "the" : "a"} last read of ${node}`
    return { name, node, operation, value: reply.value }
  })
}

/** Checks the history of a counter. */
export const check = (history: History<CounterOperation>): CounterJudgement => {
  const { faults, nodes, operations } = history
  const additions = operations.filter((operation) => operation.f === "add")
  const deltas = (ending: Operation["ending"]) =>
    additions.filter((addition) => addition.ending === ending).map(({ request }) => request.delta)
  const acknowledged = deltas("ok")
  const indeterminate = deltas("info")
  const sum = acknowledged.reduce((total, delta) => total + delta, 0)
  const possible = Sums.of(sum, indeterminate)
  const finalReads = finalReadsOf(operations)
  const verdicts = finalReads.map((read) => ({ read, isPossible: Sums.has(possible, read.value) }))
  const wrong = verdicts.filter(({ isPossible }) => isPossible === false)
  const isUnknown = verdicts.every(({ isPossible }) => isPossible === "unknown")
  const unread = survivors(nodes, faults).filter((node) => finalReads.every((read) => read.node !== node))
  const [first] = finalReads
  const others = finalReads.filter(({ value }) => value !== first?.value)
  const inDoubt =
    indeterminate.length === 0
      ? ""
      : `, and with ${Words.number(indeterminate.length)} in doubt the sum may be ${formatSums(possible)}`
  const expected = `the acknowledged additions make ${Words.number(sum)}${inDoubt}`
  const result = Problems.derive({
    valid: wrong.length > 0 ? false : isUnknown ? "unknown" : true,
    ...(isUnknown && {
      unknown_reason:
        first === undefined
          ? "no final read succeeded, so there was no sum to check"
          : `${Words.number(indeterminate.length)} additions are in doubt, which allows too many sums to check`
    }),
    complete: unread.length === 0 && others.length === 0,
    findings: [
      ...findWrongSums(
        wrong.map(({ read }) => read),
        [...acknowledged, ...indeterminate],
        expected
      ),
      ...findDivergence(finalReads),
      ...Failures.findFailedFinalReads(unread, operations)
    ],
    figures: {
      additions: additions.length,
      acknowledged: acknowledged.length,
      in_doubt: indeterminate.length,
      sum
    },
    counter: {
      attempt_count: additions.length,
      acknowledged_count: acknowledged.length,
      doubtful_count: indeterminate.length,
      sum,
      possible,
      last_reads: finalReads.map(({ node, value }): LastRead => ({ node, value }))
    }
  })
  const reported = new Set(wrong.map(({ read }) => read.operation))
  return Completeness.add(result, [
    ...Bounds.find(
      operations.filter((one) => !reported.has(one)),
      operations
    ),
    ...SharedState.find(history, Bounds.findLeaks)
  ])
}
