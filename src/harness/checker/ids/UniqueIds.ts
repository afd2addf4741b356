/**
 * The uniqueness checker: no two generated ids may be equal.
 */
import * as Arr from "effect/Array"
import * as Record from "effect/Record"
import type * as Message from "../../../node/protocol/Message.ts"
import { key, type Value } from "../../../node/protocol/Value.ts"
import * as Words from "../../../node/text/Words.ts"
import type { History, Operation } from "../../history/History.ts"
import * as Completeness from "../Completeness.ts"
import * as Unanswered from "../Unanswered.ts"
import * as Finding from "../Finding.ts"
import * as Problems from "../Problems.ts"
import type { Judgement } from "../Verdict.ts"

type GenerateOperation = Operation<{ readonly type: "generate" }, { readonly type: "generate_ok"; readonly id: Value }>

/**
 * An id that was generated more than once.
 *
 * @category models
 * @since 0.1.0
 */
export interface Duplicate {
  readonly id: Value
  /** The nodes that generated it, one entry per occurrence. */
  readonly nodes: ReadonlyArray<Message.NodeId>
}

/**
 * The uniqueness checker's result: valid if no two ids are equal, unknown if there are none.
 *
 * @category models
 * @since 0.1.0
 */
export interface IdsJudgement extends Judgement {
  readonly ids: {
    readonly attempt_count: number
    readonly acknowledged_count: number
    readonly duplicated_count: number
    readonly duplicated: ReadonlyArray<Duplicate>
    /**
     * The lowest and the highest id. Numbers compare numerically and sort before all other ids, which compare as JSON
     * text.
     */
    readonly range: readonly [lowest: Value, highest: Value] | null
  }
}

const isBelow = (a: Value, b: Value): boolean => {
  if (typeof a === "number" && typeof b === "number") return a < b
  if (typeof a === "number" || typeof b === "number") return typeof a === "number"
  return key(a) < key(b)
}

/** Checks the history of a unique-ids workload. */
export const check = (history: History<GenerateOperation>): IdsJudgement => {
  const { operations } = history
  const generated = operations.flatMap((operation) =>
    operation.ending === "ok" ? [{ id: operation.reply.id, node: operation.node, operation }] : []
  )
  const repeated = Record.values(Arr.groupBy(generated, ({ id }) => key(id))).filter(({ length }) => length > 1)
  const duplicated = repeated.map((group): Duplicate => ({ id: group[0].id, nodes: group.map(({ node }) => node) }))
  const occurrences = repeated.map((group) => ({ value: group[0].id, group }))
  const [first] = generated
  const result = Problems.derive({
    valid: duplicated.length > 0 ? false : generated.length === 0 ? "unknown" : true,
    ...(generated.length === 0 && { unknown_reason: "no id was generated, so there was nothing to check" }),
    complete: true,
    findings: Finding.reportValues("duplicate-id", "are duplicate ids", occurrences, ({ group, value }) => {
      const pair = group.slice(0, 2)
      const by = Words.list([...new Set(pair.map(({ node }) => node))])
      const byAll = Words.shortList([...new Set(group.map(({ node }) => node))])
      const total = group.length > 2 ? `; it was generated ${Words.number(group.length)} times, by ${byAll}` : ""
      return {
        category: "safety",
        text: `#1 and #2 got the same id from ${by}: ${key(value)}${total}`,
        operations: pair.map(({ operation }) => operation),
        value
      }
    }),
    figures: { ids: generated.length, duplicated: duplicated.length },
    ids: {
      attempt_count: operations.length,
      acknowledged_count: generated.length,
      duplicated_count: duplicated.length,
      duplicated,
      range:
        first === undefined
          ? null
          : generated.reduce<readonly [Value, Value]>(
              ([lowest, highest], { id }) => [isBelow(id, lowest) ? id : lowest, isBelow(highest, id) ? id : highest],
              [first.id, first.id]
            )
    }
  })
  return Completeness.add(result, Unanswered.find(history))
}
