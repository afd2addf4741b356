/**
 * Finds nodes that read each other's writes without having been sent anything. See ../SharedState.ts.
 */
import { key as canonical, type Value } from "../../../node/protocol/Value.ts"
import type { History } from "../../history/History.ts"
import type { Finding } from "../Finding.ts"
import * as SharedState from "../SharedState.ts"
import { steps, type Transaction } from "./Steps.ts"

const nameOf = (key: Value, value: Value): string => `value ${canonical(value)} of key ${canonical(key)}`

const findLeaks = SharedState.byName<Transaction>(
  (one) => one.request.txn.flatMap(([f, key, value]) => (f === "r" || value === null ? [] : [nameOf(key, value)])),
  // A list shows each of its elements.
  (one) => steps(one).flatMap(([f, key, value]) => (f === "r" ? [value].flat().map((shown) => nameOf(key, shown)) : []))
)

/** Reports the first such node. */
export const find = (history: History<Transaction>): ReadonlyArray<Finding> => SharedState.find(history, findLeaks)
