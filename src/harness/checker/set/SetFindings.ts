/**
 * The findings of the set checker: for each wrong value, the addition and the reads that prove it.
 */
import * as Arr from "effect/Array"
import type { NodeId } from "../../../node/protocol/Message.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import * as Words from "../../../node/text/Words.ts"
import type { History, Operation } from "../../history/History.ts"
import type { ListView } from "../../history/Replies.ts"
import { nodesWithoutFinalRead } from "../Failures.ts"
import * as Finding from "../Finding.ts"

/** A value, with the invocation times of the last read that shows it and of the last that misses it. */
interface Observed {
  readonly value: Value
  readonly shown: number
  readonly missed: number
}

/** The wrong values of a set. */
interface Violations<Op = Operation> {
  readonly lost: ReadonlyArray<Observed>
  readonly missing: ReadonlyArray<{ readonly value: Value; readonly nodes: ReadonlyArray<NodeId> }>
  readonly duplicated: ReadonlyArray<{ readonly value: Value; readonly read: Op }>
  readonly unexpected: ReadonlyArray<Observed>
  /** A duplicate makes a run incomplete only if it is in a final read. */
  readonly isFinalReadDuplicated: boolean
}

interface Accessors<Op> {
  readonly added: (operation: Op) => Value | undefined
  readonly shown: (operation: Op) => ReadonlyArray<Value> | ListView<Value> | undefined
}

/**
 * The values among `lost` that successful reads prove lost. If all final reads failed, there are none: the reads during
 * the workload may just have come before the value arrived.
 */
export const provenLost = <Lost>(
  history: Pick<History, "nodes" | "operations">,
  lost: ReadonlyArray<Lost>
): ReadonlyArray<Lost> =>
  nodesWithoutFinalRead(history).length === history.nodes.length && history.operations.some(({ final }) => final)
    ? []
    : lost

/** Numbers the clauses whose operation exists, and joins them into one occurrence. */
const narrate = (
  category: Finding.Category,
  value: Value,
  claim: string,
  clauses: ReadonlyArray<readonly [operation: Operation | undefined, text: string]>
): Finding.Occurrence => {
  const present = clauses.flatMap(([operation, text]) => (operation === undefined ? [] : [{ operation, text }]))
  const numbered = present.map(({ operation, text }, index) => `#${index + 1} at ${operation.node} ${text}`)
  return {
    category,
    text: `value ${key(value)} ${claim}: ${Words.list(numbered)}`,
    operations: present.map(({ operation }) => operation),
    value
  }
}

/** Makes the functions that look for a value among the operations. */
const makeLookups = <Op extends Operation>(operations: ReadonlyArray<Op>, { added, shown }: Accessors<Op>) => {
  const additionOf = (value: Value): Op | undefined => {
    const id = key(value)
    return operations.find((operation) => {
      const element = added(operation)
      return element !== undefined && key(element) === id
    })
  }
  /** How often an operation lists the value; undefined unless it is a successful read. */
  const countIn = (operation: Op, value: Value): number | undefined => {
    const id = key(value)
    const list = shown(operation)
    return list && Arr.countBy("source" in list ? list.get() : list, (element) => key(element) === id)
  }
  const shows = (operation: Op, value: Value): boolean | undefined => {
    const count = countIn(operation, value)
    return count === undefined ? undefined : count > 0
  }
  return { additionOf, countIn, shows }
}

/** Reports the values that a read shows although no client had begun to add them. `known` is when that read ended. */
export const findUnwritten = <Op extends Operation>(
  operations: ReadonlyArray<Op>,
  set: Accessors<Op>,
  unwritten: ReadonlyArray<{ readonly value: Value; readonly known: number; readonly addedAt: number }>
): ReadonlyArray<Finding.Finding> => {
  const { additionOf, shows } = makeLookups(operations, set)
  const firstReadOf = (value: Value, known: number): Op | undefined =>
    operations.find((operation) => operation.completed === known && shows(operation, value) === true)
  const neverAdded = unwritten.filter(({ addedAt }) => addedAt === Infinity)
  const addedLater = unwritten.filter(({ addedAt }) => addedAt < Infinity)
  return [
    ...Finding.reportValues("unexpected", "were never added", neverAdded, ({ known, value }) =>
      narrate("safety", value, "was never added", [[firstReadOf(value, known), "shows it"]])
    ),
    ...Finding.reportValues("read-before-add", "were read before they were added", addedLater, ({ known, value }) =>
      narrate("safety", value, "was read before it was added", [
        [firstReadOf(value, known), "shows it"],
        [additionOf(value), "added it only later"]
      ])
    )
  ]
}

/** Reports the first wrong values of each kind. */
export const find = <Op extends Operation>(
  operations: ReadonlyArray<Op>,
  set: Accessors<Op>,
  { duplicated, isFinalReadDuplicated, lost, missing, unexpected }: Violations<Op>
): ReadonlyArray<Finding.Finding> => {
  const { additionOf, countIn, shows } = makeLookups(operations, set)
  const readAt = (invoked: number, value: Value, isShown: boolean): Op | undefined =>
    operations.find((operation) => operation.invoked === invoked && shows(operation, value) === isShown)
  const finalReadOf = (value: Value, node: NodeId | undefined): Op | undefined =>
    operations.findLast((operation) => operation.final && operation.node === node && shows(operation, value) === false)

  const duplicates = Finding.reportValues(
    "duplicated",
    "are shown more than once",
    duplicated,
    ({ read: earlierRead, value }) => {
      // Prefer a final read, because only a final read makes the run incomplete.
      const read = operations.find((one) => one.final && (countIn(one, value) ?? 0) > 1) ?? earlierRead
      return narrate("safety", value, `is shown ${Words.times(countIn(read, value) ?? 0)}`, [
        [additionOf(value), "added it"],
        [read, "lists it more than once"]
      ])
    }
  )
  return [
    ...Finding.reportValues("lost", "are lost", lost, ({ missed, shown: lastShown, value }) =>
      narrate("convergence", value, "is lost", [
        [additionOf(value), "added it"],
        [readAt(lastShown, value, true), "was the last read to show it"],
        [readAt(missed, value, false), "misses it later"]
      ])
    ),
    ...Finding.reportValues("missing", "are missing in the end", missing, ({ nodes, value }) =>
      narrate("convergence", value, `is missing at ${Words.shortList(nodes)} in the end`, [
        [additionOf(value), "added it"],
        [finalReadOf(value, nodes[0]), "misses it"]
      ])
    ),
    ...(isFinalReadDuplicated ? duplicates : duplicates.map(Finding.asWarning)),
    ...Finding.reportValues("unexpected", "were never added", unexpected, ({ shown: lastShown, value }) =>
      narrate("safety", value, "was never added", [[readAt(lastShown, value, true), "shows it"]])
    ).map(Finding.asWarning)
  ]
}

const kinds: ReadonlySet<string> = new Set(["lost", "missing", "duplicated", "unexpected"])

/** Whether a finding has one of the kinds that {@link find} reports. */
export const isWrongValue = ({ kind }: Finding.Finding): boolean => kinds.has(kind)
