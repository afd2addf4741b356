/**
 * Maelstrom's counter workloads, `g-counter` (grow-only) and `pn-counter`: clients add numbers, and at the end every
 * node must show the sum.
 *
 * An addition without a reply is indeterminate: it may or may not have taken effect. So a final read is correct if it
 * shows the sum of all acknowledged additions plus any subset of the indeterminate ones. Maelstrom lets nodes disagree
 * on that subset; here a run is complete only if all show the same sum.
 *
 * @module
 * @since 0.1.0
 */
import * as Schema from "effect/Schema"
import * as CounterChecker from "../checker/counter/Counter.ts"
import type { History, Operation } from "../history/History.ts"
import * as Message from "../../node/protocol/Message.ts"
import * as Aborted from "../checker/Aborted.ts"
import * as Workload from "./Workload.ts"

export type { CounterJudgement, LastRead } from "../checker/counter/Counter.ts"
export type { Interval, Sums } from "../checker/counter/Sums.ts"

/**
 * Adds a number to the counter.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Add = Message.body("add", { delta: Schema.Int })
/**
 * Acknowledges an `add`.
 *
 * @category schemas
 * @since 0.1.0
 */
export const AddOk = Message.body("add_ok", {})

/**
 * Reads the counter.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Read = Message.body("read", {})
/**
 * The reply to a `read`: the sum.
 *
 * @category schemas
 * @since 0.1.0
 */
export const ReadOk = Message.body("read_ok", { value: Schema.Int })

/**
 * An operation of a counter workload.
 *
 * @category models
 * @since 0.1.0
 */
export type CounterOperation =
  | Operation<typeof Add.Type, typeof AddOk.Type>
  | Operation<typeof Read.Type, typeof ReadOk.Type>

/**
 * Checks the history of a counter.
 *
 * @category validation
 * @since 0.1.0
 */
export const check: (history: History<CounterOperation>) => CounterChecker.CounterJudgement = (history) =>
  Aborted.check({ asksLast: true, check: CounterChecker.check }, history)

const counter = (name: string, isAllowed: (delta: number) => boolean) =>
  Workload.make({
    name,
    mustSucceed: true,
    calls: [Workload.attempt(Add, AddOk), Workload.query(Read, ReadOk)],
    requests: function* (random) {
      for (;;) {
        if (random.nextDoubleUnsafe() >= 0.5) {
          yield { type: "read" }
          continue
        }
        const delta = Math.floor(random.nextDoubleUnsafe() * 10) - 5
        if (isAllowed(delta)) yield { type: "add", delta }
      }
    },
    final: { type: "read" },
    neverBlocks: true,
    check: CounterChecker.check
  })

/**
 * Maelstrom's `pn-counter`: half of the requests add a number from −5 to 4, and half of them read.
 *
 * @category workloads
 * @since 0.1.0
 */
export const pnCounter = counter("pn-counter", () => true)

/**
 * Maelstrom's `g-counter`: like {@link pnCounter} without negative numbers, so that a third of the requests add 0 to 4.
 *
 * @category workloads
 * @since 0.1.0
 */
export const gCounter = counter("g-counter", (delta) => delta >= 0)
