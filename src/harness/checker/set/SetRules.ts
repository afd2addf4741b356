/**
 * The checker of the workloads `broadcast` and `g-set`: `set-full`, and the rules that need more than the operations.
 */
import { key, type Value } from "../../../node/protocol/Value.ts"
import type { History, Operation } from "../../history/History.ts"
import * as Completeness from "../Completeness.ts"
import * as SharedState from "../SharedState.ts"
import * as Unanswered from "../Unanswered.ts"
import * as SetFull from "./SetFull.ts"

const nameOf = (value: Value): string => `value ${key(value)}`

const findLeaks =
  <Op extends Operation>({ added, shown }: SetFull.SetOperations<Op>): SharedState.FindLeaks<Op> =>
  (isolated, begun) => {
    // A set only grows, so the last of a node's reads shows the most.
    const lastReads = new Map(isolated.flatMap((one) => (added(one) === undefined ? [[one.node, one] as const] : [])))
    const written = (operation: Op): ReadonlyArray<string> => {
      const value = added(operation)
      return value === undefined ? [] : [nameOf(value)]
    }
    const listed = (read: Op): Iterable<string> => {
      const list = shown(read) ?? []
      return ("source" in list ? list.get() : list).values().map(nameOf)
    }
    return SharedState.byName(written, listed)([...lastReads.values()], begun)
  }

/**
 * Checks the history of a grow-only set. Simulated nodes have no reason to share a set, so there that fails the run.
 */
export const check = <Op extends Operation>(
  history: History<Op>,
  set: SetFull.SetOperations<Op>
): SetFull.SetJudgement =>
  Completeness.add(SetFull.check(history, set), [
    ...SharedState.find(history, findLeaks(set), history.isSimulated === true),
    ...Unanswered.find(history)
  ])
