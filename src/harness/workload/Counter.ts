/**
 * Maelstrom's counters, `g-counter` (which only grows) and `pn-counter`: clients add numbers, and at the end every node is
 * to show the sum.
 *
 * Nobody knows whether an addition without an answer was made. Such an addition is in doubt. So a last read is right if it
 * shows the sum of all acknowledged additions, with or without each of those in doubt. Maelstrom lets nodes differ in that;
 * here a run is complete only if they all show the same.
 *
 * @module
 * @since 0.1.0
 */
import * as Schema from "effect/Schema"
import * as CounterChecker from "../checker/counter/Counter.ts"
import type { History, Operation } from "../history/History.ts"
import * as Message from "../../protocol/Message.ts"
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
 * Says that it was added.
 *
 * @category schemas
 * @since 0.1.0
 */
export const AddOk = Message.body("add_ok", {})

/**
 * Asks for the sum.
 *
 * @category schemas
 * @since 0.1.0
 */
export const Read = Message.body("read", {})
/**
 * The sum.
 *
 * @category schemas
 * @since 0.1.0
 */
export const ReadOk = Message.body("read_ok", { value: Schema.Int })

/**
 * A request of a counter and its outcome.
 *
 * @category models
 * @since 0.1.0
 */
export type CounterOperation =
  | Operation<typeof Add.Type, typeof AddOk.Type>
  | Operation<typeof Read.Type, typeof ReadOk.Type>

/**
 * Judges the history of a counter.
 *
 * @category validation
 * @since 0.1.0
 */
export const check: (history: History<CounterOperation>) => CounterChecker.CounterJudgement = CounterChecker.check

const counter = (name: string, suits: (delta: number) => boolean) =>
  Workload.make({
    name,
    calls: [Workload.attempt(Add, AddOk), Workload.query(Read, ReadOk)],
    requests: function* (random) {
      for (;;) {
        if (random.nextDoubleUnsafe() >= 0.5) {
          yield { type: "read" }
          continue
        }
        const delta = Math.floor(random.nextDoubleUnsafe() * 10) - 5
        if (suits(delta)) yield { type: "add", delta }
      }
    },
    final: { type: "read" },
    check
  })

/**
 * Maelstrom's `pn-counter`: half of the requests add a number from −5 to 4, and half of them read.
 *
 * @category workloads
 * @since 0.1.0
 */
export const pnCounter = counter("pn-counter", () => true)

/**
 * Maelstrom's `g-counter`: as {@link pnCounter} without negative numbers, so that a third of the requests add 0 to 4.
 *
 * @category workloads
 * @since 0.1.0
 */
export const gCounter = counter("g-counter", (delta) => delta >= 0)
