/**
 * Measures a cluster in which one node is down or paused for the entire workload. Then the node returns and catches
 * up.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Faults from "../../../src/harness/faults/Fault.ts"
import * as Scenario from "../../../src/harness/drivers/Scenario.ts"
import type { Result } from "../../../src/harness/drivers/simulation/Simulation.ts"
import { broadcast } from "../../../src/harness/workload/Broadcast.ts"
import * as Markdown from "../tables/Markdown.ts"
import { standard } from "../../harness/drivers/simulation/Standard.ts"
import * as Rows from "./Rows.ts"
import * as Sample from "./Sample.ts"

const kinds = ["crash", "pause"] as const

/** The node's clients must not time out, or its late replies would silence it. */
const scenario = { ...standard, request_timeout: 60_000 }

/** The nemesis's first fault under this seed. */
const faultOf = Effect.fnUntraced(function* (kind: (typeof kinds)[number], seed: number) {
  const random = yield* Scenario.chance(seed, `nemesis/${kind}`)
  return Faults.draw(kind, random, Scenario.nodeIds(scenario.node_count), scenario)
})

/** The number of runs per kind of fault. */
const runCount = 20

/** The first seeds under which the nemesis targets exactly one node. */
const seedsOf = Effect.fnUntraced(function* (kind: (typeof kinds)[number]) {
  const seeds: Array<number> = []
  for (let seed = 1; seeds.length < runCount; seed++) {
    if (Faults.descriptorOf(yield* faultOf(kind, seed)).nodes.length === 1) seeds.push(seed)
  }
  return seeds
})

/**
 * The figures of a run, with latencies as seen by the clients of the other nodes. A paused node answers its pending
 * read on resume, with stale values.
 */
const figures = (result: Result): Sample.Run => {
  const { history } = result
  const absent = new Set(history.faults.flatMap(({ fault }) => ("nodes" in fault ? fault.nodes : [])))
  const operations = history.operations.filter(({ node }) => !absent.has(node))
  const { set } = broadcast.check({ ...history, operations })
  return {
    ...Sample.run(result),
    median: set.stable_latencies?.["0.5"] ?? Infinity,
    slowest: set.stable_latencies?.["1"] ?? Infinity
  }
}

/** The figures of one run, in which the fault of this seed lasts for the entire workload. */
const measure = Effect.fnUntraced(function* (plan: Sample.Plan, kind: (typeof kinds)[number], seed: number) {
  const faults = [{ fault: yield* faultOf(kind, seed), from: 0, to: scenario.time_limit }]
  return yield* Sample.measure({ ...plan, scenario: { ...scenario, faults }, seeds: [seed] }, figures)
})

/** One host without a fault is the profile itself, which has its own table. */
const cases = [
  ...kinds.map((kind) => ({ hosts: 1, kind })),
  ...[undefined, ...kinds].map((kind) => ({ hosts: 2, kind }))
]

/** The table for the profile `fast` with one node absent, with one host and with two. */
export const table = Effect.gen(function* () {
  const rows = yield* Effect.forEach(
    cases,
    Effect.fnUntraced(function* ({ hosts, kind }) {
      yield* Console.error(`${hosts} hosts, ${kind ?? "no fault"}`)
      const plan: Sample.Plan = { profile: "fast", settings: { hosts }, seeds: runCount }
      const sample =
        kind === undefined
          ? yield* Sample.take(plan)
          : Sample.of((yield* Effect.forEach(yield* seedsOf(kind), (seed) => measure(plan, kind, seed))).flat())
      const what = kind === undefined ? "nothing" : kind === "crash" ? "one node is down" : "one node is paused"
      return [what, String(hosts), ...Rows.costsOf(sample), Rows.figure(sample.bytes), Rows.verdictOf(sample)]
    })
  )
  return Markdown.table(["fault", "H", ...Rows.costs, "bytes/op", Rows.verdict], rows)
})
