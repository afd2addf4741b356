/**
 * `npm run bench -- judging`: checks that the time to check a history is linear in its length.
 *
 * The clients of each workload run against a correct store. Ten short histories and one of their total length are
 * checked, interleaved, five times, so that neither benefits more from CPU caches. Prints the median CPU times, and
 * exits with code 1 if a history ten times as long takes more than twelve times as long.
 *
 * Each workload is measured twice: with every request answered, and with one in a hundred indeterminate.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Effect from "effect/Effect"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import * as Words from "../../../src/node/text/Words.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import { seeded } from "../../node/gossip/Seeded.ts"
import { type Answer, drive } from "../../harness/workload/Drive.ts"
import * as Stores from "../../harness/workload/Stores.ts"
import { median, printTable, reportFailure } from "../Results.ts"

const short = 5000
const times = 10
const runs = 5
const limit = 12

/** Measures a workload with this fraction of indeterminate requests, and returns its row. */
const measure = Effect.fnUntraced(function* <Op extends Operation>(
  workload: Workload<Op>,
  store: () => Answer,
  fraction: number
) {
  const generate = Effect.fnUntraced(function* (requests: number, seed: number) {
    return yield* drive(workload, Stores.silent(store(), fraction, yield* seeded(`silence ${seed}`)), requests, seed)
  })
  const few = yield* Effect.forEach(Array.from({ length: times }).keys(), (seed) => generate(short, seed))
  const many = yield* generate(short * times, times)
  const judged = (histories: ReadonlyArray<typeof many>) => {
    const start = process.cpuUsage()
    for (const one of histories) {
      const { valid }: Judgement = workload.check(one)
      if (valid !== true) throw new Error(`a correct history of ${workload.name} is not valid`)
    }
    const { system, user } = process.cpuUsage(start)
    return (user + system) / 1000 / histories.length
  }
  const pairs = Array.from({ length: runs }, () => [judged(few), judged([many])] as const)
  const first = median(pairs.map(([one]) => one))
  const second = median(pairs.map(([, one]) => one))
  const ratio = second / first
  if (!(ratio <= limit))
    yield* reportFailure(`${workload.name}: ${ratio.toFixed(1)} times as long; the limit is ${limit}`)
  return [workload.name, Words.percent(fraction), `${first.toFixed(0)} ms`, `${second.toFixed(0)} ms`, ratio.toFixed(1)]
})

const main = printTable(
  ["workload", "indeterminate", `${short} operations`, `${short * times} operations`, "ratio"],
  [0, 0.01].flatMap((fraction) => [
    measure(kafka(), Stores.logs, fraction),
    measure(linKv, Stores.registers, fraction),
    measure(txnRwRegister(), Stores.transactions, fraction),
    measure(txnListAppend(), Stores.transactions, fraction)
  ])
)

NodeRuntime.runMain(main)
