/**
 * Whether the time to judge a history grows with its length alone.
 *
 * The clients of each workload ask a store that answers rightly. Ten histories are judged, then one that is as long as all of them
 * together, five times in turns. So neither finds more in the processor's caches. Prints the medians of processor time, and ends with an
 * exit code of 1 if a history that is ten times as long takes more than twelve times as long.
 *
 * Each workload is measured twice: where every request is answered, and where one in a hundred is not, so that it is in doubt whether
 * it was carried out.
 */
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import type { Judgement } from "../../../src/harness/checker/Verdict.ts"
import * as Words from "../../../src/text/Words.ts"
import { kafka } from "../../../src/harness/workload/Kafka.ts"
import { linKv } from "../../../src/harness/workload/LinKv.ts"
import { txnListAppend } from "../../../src/harness/workload/TxnListAppend.ts"
import { txnRwRegister } from "../../../src/harness/workload/TxnRwRegister.ts"
import type { Workload } from "../../../src/harness/workload/Workload.ts"
import type { Operation } from "../../../src/harness/history/History.ts"
import { seeded } from "../../gossip/Seeded.ts"
import { type Answer, drive } from "../../harness/workload/Drive.ts"
import * as Stores from "../../harness/workload/Stores.ts"

const short = 5000
const times = 10
const runs = 5
const limit = 12

const median = (values: ReadonlyArray<number>): number => values.toSorted((a, b) => a - b)[runs >> 1] ?? Number.NaN

const row = (...[name, ...cells]: ReadonlyArray<string>): string =>
  (name ?? "").padEnd(17) + cells.map((cell) => cell.padStart(12)).join("")

/**
 * Measures a workload of which this share of the requests is in doubt, and prints its line. Returns whether the limit is met.
 */
const measure = Effect.fnUntraced(function* <Op extends Operation>(
  workload: Workload<Op>,
  store: () => Answer,
  share: number
) {
  const happen = Effect.fnUntraced(function* (requests: number, seed: number) {
    return yield* drive(workload, Stores.silent(store(), share, yield* seeded(`silence ${seed}`)), requests, seed)
  })
  const few = yield* Effect.forEach(Array.from({ length: times }).keys(), (seed) => happen(short, seed))
  const many = yield* happen(short * times, times)
  const judged = (histories: ReadonlyArray<typeof many>) => {
    const start = process.cpuUsage()
    for (const one of histories) {
      const { valid }: Judgement = workload.check(one)
      if (valid !== true) throw new Error(`a right history of ${workload.name} is not valid`)
    }
    const { system, user } = process.cpuUsage(start)
    return (user + system) / 1000 / histories.length
  }
  const pairs = Array.from({ length: runs }, () => [judged(few), judged([many])] as const)
  const [first, second] = [median(pairs.map(([one]) => one)), median(pairs.map(([, one]) => one))]
  const ratio = second / first
  yield* Console.log(
    row(workload.name, Words.percent(share), `${first.toFixed(0)} ms`, `${second.toFixed(0)} ms`, ratio.toFixed(1))
  )
  return ratio <= limit
})

const main = Effect.gen(function* () {
  yield* Console.log(row("operations", "in doubt", String(short), String(short * times), "times"))
  const met: Array<boolean> = []
  for (const share of [0, 0.01]) {
    met.push(yield* measure(kafka(), Stores.logs, share))
    met.push(yield* measure(linKv, Stores.registers, share))
    met.push(yield* measure(txnRwRegister(), Stores.transactions, share))
    met.push(yield* measure(txnListAppend(), Stores.transactions, share))
  }
  if (met.includes(false)) process.exitCode = 1
})

main.pipe(NodeRuntime.runMain)
