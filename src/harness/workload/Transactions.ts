/**
 * The generator and checker that the two transaction workloads share.
 */
import * as Schema from "effect/Schema"
import * as Completeness from "../checker/Completeness.ts"
import * as FinalReads from "../checker/txn/FinalReads.ts"
import * as Models from "../checker/txn/Models.ts"
import * as Reads from "../checker/txn/Reads.ts"
import * as SharedKeys from "../checker/txn/SharedKeys.ts"
import type { Transaction } from "../checker/txn/Steps.ts"
import * as TxnChecker from "../checker/txn/Transactions.ts"
import * as Message from "../../node/protocol/Message.ts"
import { Value } from "../../node/protocol/Value.ts"
import * as Keys from "./Keys.ts"
import { nullAsEmpty } from "./MaelstromClient.ts"
import * as Workload from "./Workload.ts"

/**
 * The name of a consistency model, as Jepsen's `--consistency-models` takes it.
 *
 * @category models
 * @since 0.2.0
 */
export type ConsistencyModel = Models.Name

/**
 * Options of the transaction generator and checker. The defaults are Maelstrom's.
 *
 * @category models
 * @since 0.2.0
 */
export interface TransactionsOptions {
  /** The consistency models that the run must satisfy. Default: strict-serializable. */
  readonly consistencyModels?: ReadonlyArray<ConsistencyModel>
  /** How many keys are active at a time. Default: 10. */
  readonly keyCount?: number
  /** The maximum number of micro-operations in a transaction. Default: 4. */
  readonly maxTxnLength?: number
  /** How many writes a key gets before a new key replaces it. Default: 16. */
  readonly maxWritesPerKey?: number
}

/** The message schemas of a workload whose write micro-operation is named `write`. */
export const messages = <const Write extends string>(write: Write) => {
  const step = Schema.Tuple([Schema.Literals(["r", write]), Value, Value])
  const readsList = Schema.makeFilter(
    ([f, , value]: typeof step.Type) =>
      f !== "r" || value === null || Array.isArray(value) || "a read must show a list or null"
  )
  const completed = Schema.Array(write === "append" ? step.check(readsList) : step)
  return { Txn: Message.body("txn", { txn: Schema.Array(step) }), TxnOk: Message.body("txn_ok", { txn: completed }) }
}

/**
 * Makes a workload whose write micro-operation is named `write`. `analyze` infers the versions of each key from a
 * history.
 */
export const make =
  <const Write extends string>(
    name: string,
    write: Write,
    analyze: (transactions: ReadonlyArray<Transaction>) => TxnChecker.Analysis
  ) =>
  ({
    consistencyModels = ["strict-serializable"],
    keyCount = 10,
    maxTxnLength = 4,
    maxWritesPerKey = 16
  }: TransactionsOptions = {}) => {
    const { Txn, TxnOk } = messages(write)
    const isStrict = consistencyModels.includes("strict-serializable")
    return Workload.make({
      name,
      calls: [Workload.update(Txn, Message.body("txn_ok", { txn: nullAsEmpty(TxnOk.fields.txn) }))],
      takesLateAnswers: true,
      requests: function* (random) {
        let keys = Keys.make(keyCount)
        for (;;) {
          const length = 1 + Math.floor(random.nextDoubleUnsafe() * maxTxnLength)
          const txn = Array.from({ length }, () => {
            const [{ key, value }, next] = Keys.draw(keys, maxWritesPerKey, random)
            keys = next
            return [value === null ? ("r" as const) : write, key, value] as const
          })
          yield { type: "txn", txn }
        }
      },
      simplify: ({ txn, type }) =>
        txn.length < 2 ? [] : txn.map((_, index) => ({ type, txn: txn.toSpliced(index, 1) })),
      neverBlocks: true,
      // Under strict serializability every read must already show the latest writes.
      replicaReads: isStrict
        ? undefined
        : (operations) =>
            FinalReads.choose(operations, maxTxnLength).map(({ countWrong, keys }) => ({
              request: { type: "txn" as const, txn: keys.map((key) => ["r", key, null] as const) },
              countWrong
            })),
      check: (history) => {
        const analysis = analyze(history.operations)
        const result = TxnChecker.check(history.operations, analysis, consistencyModels)
        return Completeness.add(result, [
          ...Reads.find(analysis, result, isStrict && write === "w"),
          ...FinalReads.find(history, analysis.writes),
          ...SharedKeys.find(history)
        ])
      }
    })
  }
