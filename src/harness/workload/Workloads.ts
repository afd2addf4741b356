/**
 * Maelstrom's workloads by their names. Whoever runs or judges a workload that a person names finds it here.
 */
import * as Record from "effect/Record"
import type { Judgement } from "../checker/Verdict.ts"
import type { Operation } from "../history/History.ts"
import { broadcast } from "./Broadcast.ts"
import * as Counter from "./Counter.ts"
import { echo } from "./Echo.ts"
import { gSet } from "./GSet.ts"
import { kafka } from "./Kafka.ts"
import { linKv } from "./LinKv.ts"
import type { TransactionsOptions } from "./Transactions.ts"
import { txnListAppend } from "./TxnListAppend.ts"
import { txnRwRegister } from "./TxnRwRegister.ts"
import { uniqueIds } from "./UniqueIds.ts"
import type { Workload } from "./Workload.ts"

/** What some workloads are made with. The others ignore it. */
export type Options = TransactionsOptions

/** Does something with a workload, whatever its operations are. */
export type Use<A> = <Op extends Operation, Judged extends Judgement>(
  make: (options?: Options) => Workload<Op, Judged>
) => A

const entry =
  <Op extends Operation, Judged extends Judgement>(make: (options?: Options) => Workload<Op, Judged>) =>
  <A>(use: Use<A>): A =>
    use(make)

/** Each workload, for whoever uses it. */
export const workloads = {
  broadcast: entry(() => broadcast),
  echo: entry(() => echo),
  "unique-ids": entry(() => uniqueIds),
  "g-set": entry(() => gSet),
  "g-counter": entry(() => Counter.gCounter),
  "pn-counter": entry(() => Counter.pnCounter),
  "lin-kv": entry(() => linKv),
  kafka: entry(kafka),
  "txn-rw-register": entry(txnRwRegister),
  "txn-list-append": entry(txnListAppend)
}

/** The name of a workload. */
export type Name = keyof typeof workloads

/** The names of all workloads. */
export const names = Record.keys(workloads)
