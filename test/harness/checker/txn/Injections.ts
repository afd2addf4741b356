/**
 * Generates serial histories of transactions, and injects anomalies into them.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ListAppend from "../../../../src/harness/checker/txn/ListAppend.ts"
import * as Models from "../../../../src/harness/checker/txn/Models.ts"
import * as RwRegister from "../../../../src/harness/checker/txn/RwRegister.ts"
import { steps, type Transaction, type TxnStep } from "../../../../src/harness/checker/txn/Steps.ts"
import { check } from "../../../../src/harness/checker/txn/Transactions.ts"
import { txnListAppend } from "../../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../../src/harness/workload/TxnRwRegister.ts"
import { seeded } from "../../../node/gossip/Seeded.ts"
import { drive } from "../../workload/Drive.ts"
import * as Stores from "../../workload/Stores.ts"

type Access = readonly [transaction: Transaction, index: number, step: TxnStep]

/** Every step of the transactions, except on keys that the same transaction accesses more than once. */
const accesses = (transactions: ReadonlyArray<Transaction>): ReadonlyArray<Access> =>
  transactions.flatMap((one) =>
    steps(one).flatMap((step, index, all) =>
      all.filter(([, key]) => key === step[1]).length > 1 ? [] : [[one, index, step] as const]
    )
  )

/** Replaces the value that one step of a transaction read. */
const reading = (transaction: Transaction, index: number, value: TxnStep[2]): Transaction => {
  const [f = "r", key = null] = steps(transaction)[index] ?? []
  const txn = steps(transaction).with(index, [f, key, value])
  return { ...transaction, ending: "ok", reply: { type: "txn_ok", txn }, reason: undefined }
}

const aborted = (transaction: Transaction): Transaction => ({
  ...transaction,
  ending: "fail",
  reply: undefined,
  reason: "refused"
})

/** An anomaly that is injected by altering one transaction. */
interface Injection {
  readonly what: string
  /** The acceptable names of the anomaly. */
  readonly names: RegExp
  /** The candidates: each transaction that can be altered, with its altered form. */
  readonly candidates: (all: ReadonlyArray<Transaction>) => ReadonlyArray<readonly [Transaction, Transaction]>
}

const isShown = (value: TxnStep[2], by: TxnStep[2]): boolean =>
  value === by || (Array.isArray(by) && by.includes(value))

const injections: ReadonlyArray<Injection> = [
  {
    what: "a transaction failed, though another one has read what it wrote",
    names: /^G1a$/,
    candidates: (all) => {
      const reads = accesses(all).filter(([, , [f]]) => f === "r")
      return accesses(all).flatMap(([one, , [f, key, value]]) =>
        f !== "r" && reads.some(([, , read]) => read[1] === key && isShown(value, read[2]))
          ? [[one, aborted(one)] as const]
          : []
      )
    }
  },
  {
    what: "a read finds a key missing that had been written before",
    names: /^G-single-item|^G2-item|^G-nonadjacent-item/,
    candidates: (all) => {
      const writes = accesses(all).filter(([, , [f]]) => f !== "r")
      return accesses(all).flatMap(([one, index, [f, key]]) =>
        f === "r" && writes.some(([writer, , write]) => write[1] === key && writer.completed < one.invoked)
          ? [[one, reading(one, index, null)] as const]
          : []
      )
    }
  }
]

/** Anomalies that only list-append can show. */
const ofLists: ReadonlyArray<Injection> = [
  {
    what: "a read shows an element twice",
    names: /^duplicate-elements$/,
    candidates: (all) =>
      accesses(all).flatMap(([one, index, [f, , list]]) =>
        f === "r" && Array.isArray(list) ? [[one, reading(one, index, [...list, ...list.slice(0, 1)])] as const] : []
      )
  },
  {
    what: "two reads show elements in different orders",
    names: /^incompatible-order$/,
    candidates: (all) => {
      const reads = accesses(all).filter(([, , [f, , list]]) => f === "r" && Array.isArray(list) && list.length > 1)
      return reads.flatMap(([one, index, [, key, list]]) =>
        Array.isArray(list) && reads.some(([other, , read]) => other !== one && read[1] === key)
          ? [[one, reading(one, index, list.toReversed())] as const]
          : []
      )
    }
  }
]

/** Each checker, with a generator of serial histories. */
const checkers = [
  {
    name: "txn-rw-register",
    find: RwRegister.analyze,
    injections,
    run: (seed: number) =>
      Effect.map(
        drive(txnRwRegister(), Stores.transactions(), 100, seed),
        (one): ReadonlyArray<Transaction> => one.operations
      )
  },
  {
    name: "txn-list-append",
    find: ListAppend.analyze,
    injections: [...injections, ...ofLists],
    run: (seed: number) =>
      Effect.map(
        drive(txnListAppend(), Stores.transactions(), 100, seed),
        (one): ReadonlyArray<Transaction> => one.operations
      )
  }
]

/** Tests each checker on the serial history of each seed, as it is and with each anomaly. */
export const testInjections = (seeds: ReadonlyArray<number>) => {
  describe.each(checkers)("the checker of $name", ({ find, injections: all, name, run }) => {
    it.effect(`${name}: serial histories are valid under every model`, () =>
      Effect.gen(function* () {
        for (const seed of seeds) {
          const transactions = yield* run(seed)
          for (const model of Models.names) {
            const { problems, valid } = check(transactions, find(transactions), [model])
            assert.deepStrictEqual([valid, problems], [true, []], `seed ${seed}, ${model}`)
          }
        }
      })
    )

    it.effect.each(all)(`${name}: an anomaly is found if $what`, ({ candidates, names }) =>
      Effect.gen(function* () {
        for (const seed of seeds) {
          const random = yield* seeded(`injection ${seed}`)
          const transactions = yield* run(seed)
          const possible = candidates(transactions)
          const [before, after] = possible[Math.floor(random.nextDoubleUnsafe() * possible.length)] ?? []
          assert(before !== undefined && after !== undefined, `seed ${seed}: nothing can be altered`)
          const altered = transactions.map((one) => (one === before ? after : one))
          const { anomalies = [], valid } = check(altered, find(altered), ["strict-serializable"])
          assert.isFalse(valid, `seed ${seed}`)
          const found = anomalies.filter((anomaly) => names.test(anomaly.name) && anomaly.requests.includes(after))
          assert.isNotEmpty(found, `seed ${seed}: ${anomalies.map((anomaly) => anomaly.name).join()}`)
        }
      })
    )
  })
}
