/**
 * `npm run bench -- service`: throughput, cost and latency of the service, beside etcd and JetStream KV. Linux only.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { formatNumber, formatRuns } from "../Results.ts"
import * as Markdown from "../tables/Markdown.ts"
import * as Benchmark from "./Benchmark.ts"
import { install } from "./Nodes.ts"
import { indices, supervise } from "./Processes.ts"
import { etcd } from "./systems/Etcd.ts"
import { gossipMap } from "./systems/GossipMap.ts"
import { gossipSet } from "./systems/GossipSet.ts"
import { jetStream } from "./systems/JetStream.ts"
import type { System } from "./systems/System.ts"
import * as Workloads from "./Workloads.ts"

const allSystems = [gossipSet, gossipMap, etcd, jetStream]
const allWorkloads = [Workloads.throughput(5), Workloads.latency(5), Workloads.latency(15)]

/** A system as a ratio to another one. */
interface Comparison {
  readonly system: System
  readonly baseline: System
}

const comparisons: ReadonlyArray<Comparison> = [
  { system: gossipSet, baseline: etcd },
  { system: gossipMap, baseline: gossipSet },
  { system: gossipMap, baseline: etcd }
]

/** One run of a workload, for each system. */
interface Round {
  readonly workload: Workloads.Workload
  readonly samples: ReadonlyMap<System, Benchmark.Sample>
}

const formatResults = (
  workloads: ReadonlyArray<Workloads.Workload>,
  systems: ReadonlyArray<System>,
  rounds: ReadonlyArray<Round>
): string => {
  const compared = comparisons.filter(({ baseline, system }) => systems.includes(system) && systems.includes(baseline))
  const formatRow = (workload: Workloads.Workload, { id, label }: Benchmark.Row) => {
    const values = (system: System) =>
      rounds.filter((round) => round.workload === workload).map(({ samples }) => samples.get(system)?.[id] ?? NaN)
    const formatComparison = ({ baseline, system }: Comparison) => {
      // Other work on the machine slows all systems of a round, so a ratio is taken within each round.
      const ratios = Arr.zipWith(values(system), values(baseline), (own, other) => own / other).filter(Number.isFinite)
      return formatRuns(ratios)
    }
    return [
      label,
      ...systems.map((system) => formatRuns(values(system).filter(Number.isFinite))),
      ...compared.map(formatComparison)
    ]
  }
  return Markdown.table(
    [
      "",
      ...systems.map(({ name }) => name),
      ...compared.map(({ baseline, system }) => `${system.name} ÷ ${baseline.name}`)
    ],
    workloads.flatMap((workload) => workload.rows.map((row) => formatRow(workload, row)))
  )
}

const describeMethod = (seconds: number, warmUpWrites: number): string =>
  `A key has ${Workloads.keyBytes} bytes and its value ${Workloads.valueBytes}. Writes go to the nodes in turn for ${seconds} s, ` +
  `after a warm-up of ${formatNumber(warmUpWrites)} writes; for latency, ${Workloads.pacedWritesPerSecond} a second. ` +
  "Processor time and bytes count until all nodes have all writes. Bytes are the TCP payload between all processes, the client included."

const command = Command.make(
  "npm run bench -- service",
  {
    ...Benchmark.flags,
    warmUpWrites: Flag.Int("warm-up").pipe(
      Flag.withDefault(20_000),
      Flag.withDescription("Writes before the measurement; 0 measures fresh processes (20000)")
    ),
    workloads: Benchmark.selection("only", allWorkloads),
    systems: Benchmark.selection("systems", allSystems)
  },
  Effect.fnUntraced(function* ({ dist, runs, seconds, systems, warmUpWrites, workloads }) {
    const options = { dist: yield* install(dist), seconds, warmUpWrites }
    const descriptions = yield* Effect.forEach(systems, ({ describe, name }) =>
      Effect.map(supervise(describe), (description) => `${name}: ${description}`)
    )
    const rounds: Array<Round> = []
    for (const run of indices(runs)) {
      for (const workload of workloads) {
        const samples = new Map<System, Benchmark.Sample>()
        // No system is always the first.
        for (const system of Arr.rotate(systems, -run)) {
          const title = `run ${run + 1} of ${runs}, ${workload.name}, ${system.name}`
          samples.set(system, yield* Benchmark.measure(title, workload.run(system, options)))
        }
        rounds.push({ workload, samples })
      }
    }
    const notes = [Benchmark.describeSetup(runs), describeMethod(seconds, warmUpWrites), ...descriptions]
    yield* Console.log(`${formatResults(workloads, systems, rounds)}\n\n${notes.map((note) => `- ${note}`).join("\n")}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
