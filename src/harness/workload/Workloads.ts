/**
 * The registry of Maelstrom's workloads by name, for the commands that run or check one.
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

/** The options of the workloads that take any. The others ignore them. */
export type Options = TransactionsOptions

/**
 * A callback that is generic in a workload's operations: it hides their type, so that one record can hold all
 * workloads.
 */
export type Use<A> = <Op extends Operation, Judged extends Judgement>(
  make: (options?: Options) => Workload<Op, Judged>
) => A

const entry =
  <Op extends Operation, Judged extends Judgement>(make: (options?: Options) => Workload<Op, Judged>) =>
  <A>(use: Use<A>): A =>
    use(make)

/** Each workload by name, as a function that passes its constructor to a {@link Use}. */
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

/** Whether a workload has final requests. As in Maelstrom, only such a workload has a quiet period. */
export const asksLast = (name: Name): boolean => workloads[name]((make) => make().asksLast === true)
