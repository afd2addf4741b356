/**
 * Transactions that happened one after the other are valid by every model, and what is altered in their histories is found.
 */
import { assert, describe, it } from "@effect/vitest"
import * as Effect from "effect/Effect"
import * as ListAppend from "../../../../src/harness/checker/txn/ListAppend.ts"
import * as Models from "../../../../src/harness/checker/txn/Models.ts"
import * as RwRegister from "../../../../src/harness/checker/txn/RwRegister.ts"
import { judge, type Step, steps, type Transaction } from "../../../../src/harness/checker/txn/Transactions.ts"
import { txnListAppend } from "../../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../../src/harness/workload/TxnRwRegister.ts"
import { seeded } from "../../../gossip/Seeded.ts"
import { drive } from "../../workload/Drive.ts"
import * as Stores from "../../workload/Stores.ts"

const seeds = Array.from({ length: 20 }, (_, seed) => seed)

type Access = readonly [transaction: Transaction, place: number, step: Step]

/** Every step of the transactions, but those of keys to which the same transaction did something else, too. */
const accesses = (transactions: ReadonlyArray<Transaction>): ReadonlyArray<Access> =>
  transactions.flatMap((one) =>
    steps(one).flatMap((step, place, all) =>
      all.filter(([, key]) => key === step[1]).length > 1 ? [] : [[one, place, step] as const]
    )
  )

/** The same transaction if a step of it had read this. */
const reading = (transaction: Transaction, place: number, value: Step[2]): Transaction => {
  const [f = "r", key = null] = steps(transaction)[place] ?? []
  const txn = steps(transaction).with(place, [f, key, value])
  return { ...transaction, ending: "ok", reply: { type: "txn_ok", txn }, reason: undefined }
}

const refused = (transaction: Transaction): Transaction => ({
  ...transaction,
  ending: "fail",
  reply: undefined,
  reason: "refused"
})

/** A way to alter one transaction. */
interface Injection {
  readonly what: string
  /** What the anomalies may be called. */
  readonly names: RegExp
  /** The transactions that can be altered so, each with what becomes of it. */
  readonly choices: (all: ReadonlyArray<Transaction>) => ReadonlyArray<readonly [Transaction, Transaction]>
}

const isShown = (value: Step[2], by: Step[2]): boolean => value === by || (Array.isArray(by) && by.includes(value))

const injections: ReadonlyArray<Injection> = [
  {
    what: "a transaction was refused, though another one has read what it wrote",
    names: /^G1a$/,
    choices: (all) => {
      const reads = accesses(all).filter(([, , [f]]) => f === "r")
      return accesses(all).flatMap(([one, , [f, key, value]]) =>
        f !== "r" && reads.some(([, , read]) => read[1] === key && isShown(value, read[2]))
          ? [[one, refused(one)] as const]
          : []
      )
    }
  },
  {
    what: "a read finds a key missing that had been written before",
    names: /^G-single-item|^G2-item|^G-nonadjacent-item/,
    choices: (all) => {
      const writes = accesses(all).filter(([, , [f]]) => f !== "r")
      return accesses(all).flatMap(([one, place, [f, key]]) =>
        f === "r" && writes.some(([writer, , write]) => write[1] === key && writer.completed < one.invoked)
          ? [[one, reading(one, place, null)] as const]
          : []
      )
    }
  }
]

/** What only lists show. */
const ofLists: ReadonlyArray<Injection> = [
  {
    what: "a read shows an element twice",
    names: /^duplicate-elements$/,
    choices: (all) =>
      accesses(all).flatMap(([one, place, [f, , list]]) =>
        f === "r" && Array.isArray(list) ? [[one, reading(one, place, [...list, ...list.slice(0, 1)])] as const] : []
      )
  },
  {
    what: "two reads show elements in different orders",
    names: /^incompatible-order$/,
    choices: (all) => {
      const reads = accesses(all).filter(([, , [f, , list]]) => f === "r" && Array.isArray(list) && list.length > 1)
      return reads.flatMap(([one, place, [, key, list]]) =>
        Array.isArray(list) && reads.some(([other, , read]) => other !== one && read[1] === key)
          ? [[one, reading(one, place, list.toReversed())] as const]
          : []
      )
    }
  }
]

/** A judge, and transactions that happened one after the other. */
const judges = [
  {
    name: "txn-rw-register",
    find: RwRegister.find,
    injections,
    run: (seed: number) =>
      Effect.map(
        drive(txnRwRegister(), Stores.transactions(), 100, seed),
        (one): ReadonlyArray<Transaction> => one.operations
      )
  },
  {
    name: "txn-list-append",
    find: ListAppend.find,
    injections: [...injections, ...ofLists],
    run: (seed: number) =>
      Effect.map(
        drive(txnListAppend(), Stores.transactions(), 100, seed),
        (one): ReadonlyArray<Transaction> => one.operations
      )
  }
]

describe.each(judges)("the judge of $name", ({ find, injections: all, name, run }) => {
  it.effect(`${name}: transactions that happened one after the other are valid by every model`, () =>
    Effect.gen(function* () {
      for (const seed of seeds) {
        const transactions = yield* run(seed)
        for (const model of Models.names) {
          const { problems, valid } = judge(transactions, find(transactions), [model])
          assert.deepStrictEqual([valid, problems], [true, []], `seed ${seed}, ${model}`)
        }
      }
    })
  )

  it.effect.each(all)(`${name}: it is found if $what`, ({ choices, names }) =>
    Effect.gen(function* () {
      for (const seed of seeds) {
        const random = yield* seeded(`injection ${seed}`)
        const transactions = yield* run(seed)
        const possible = choices(transactions)
        const [before, after] = possible[Math.floor(random.nextDoubleUnsafe() * possible.length)] ?? []
        assert(before !== undefined && after !== undefined, `seed ${seed}: nothing can be altered`)
        const altered = transactions.map((one) => (one === before ? after : one))
        const { anomalies = [], valid } = judge(altered, find(altered), ["strict-serializable"])
        assert.isFalse(valid, `seed ${seed}`)
        const found = anomalies.filter((anomaly) => names.test(anomaly.name) && anomaly.requests.includes(after))
        assert.isNotEmpty(found, `seed ${seed}: ${anomalies.map((anomaly) => anomaly.name).join()}`)
      }
    })
  )
})
