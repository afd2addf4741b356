/**
 * What the workloads of transactions share: what clients ask, and how a run is judged.
 */
import * as Schema from "effect/Schema"
import * as Models from "../checker/txn/Models.ts"
import * as Judge from "../checker/txn/Transactions.ts"
import * as Message from "../../protocol/Message.ts"
import { Value } from "../../protocol/Value.ts"
import * as Keys from "./Keys.ts"
import * as Workload from "./Workload.ts"

/**
 * The name of a consistency model, as Jepsen's `--consistency-models` takes it.
 *
 * @category models
 * @since 0.2.0
 */
export type ConsistencyModel = Models.Name

/**
 * How transactions are made and judged. Whatever is left out is as with Maelstrom.
 *
 * @category models
 * @since 0.2.0
 */
export interface TransactionsOptions {
  /** The models that the run must keep to; strict-serializable. */
  readonly consistencyModels?: ReadonlyArray<ConsistencyModel>
  /** How many keys are in use at a time; 10. */
  readonly keyCount?: number
  /** How many steps a transaction has at most; 4. */
  readonly maxTxnLength?: number
  /** After how many writes another key takes a key's place; 16. */
  readonly maxWritesPerKey?: number
}

/** The messages of a workload whose transactions write by this step. */
const messages = <const Write extends string>(write: Write) => {
  const steps = Schema.Array(Schema.Tuple([Schema.Literals(["r", write]), Value, Value]))
  return { Txn: Message.body("txn", { txn: steps }), TxnOk: Message.body("txn_ok", { txn: steps }) }
}

/** Makes the workload whose transactions write by this step; `find` tells what a history says of the versions. */
export const make =
  <const Write extends string>(
    name: string,
    write: Write,
    find: (transactions: ReadonlyArray<Judge.Transaction>) => Judge.Findings
  ) =>
  ({
    consistencyModels = ["strict-serializable"],
    keyCount = 10,
    maxTxnLength = 4,
    maxWritesPerKey = 16
  }: TransactionsOptions = {}) => {
    const { Txn, TxnOk } = messages(write)
    return Workload.make({
      name,
      calls: [Workload.update(Txn, TxnOk)],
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
      check: ({ operations }) => Judge.judge(operations, find(operations), consistencyModels)
    })
  }
