/**
 * `npm run bench:service`: throughput, cost and latency of the service, beside etcd and JetStream KV. Linux only.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Benchmark from "./Benchmark.ts"
import { install } from "./Nodes.ts"
import { indices, supervise } from "./Processes.ts"
import { etcd } from "./systems/Etcd.ts"
import { gossipSet } from "./systems/GossipSet.ts"
import { jetStream } from "./systems/JetStream.ts"
import type { System } from "./systems/System.ts"
import * as Table from "./Table.ts"
import * as Workloads from "./Workloads.ts"

/** The systems that the goals are for. */
const ours: ReadonlyArray<System> = [gossipSet]
const allSystems = [...ours, etcd, jetStream]
const allWorkloads = [Workloads.throughput(5), Workloads.latency(5), Workloads.latency(15)]

/** One run of a workload, for each system. */
interface Round {
  readonly workload: Workloads.Workload
  readonly samples: ReadonlyMap<System, Table.Sample>
}

const formatResults = (
  workloads: ReadonlyArray<Workloads.Workload>,
  systems: ReadonlyArray<System>,
  rounds: ReadonlyArray<Round>
): string => {
  const compared = systems.includes(etcd) ? systems.filter((system) => ours.includes(system)) : []
  const formatRow = (workload: Workloads.Workload, { goal, id, label }: Table.Row) => {
    const values = (system: System) =>
      rounds.filter((round) => round.workload === workload).map(({ samples }) => samples.get(system)?.[id] ?? NaN)
    // Other work on the machine slows all systems of a round, so a ratio is taken within each round.
    const ratios = (system: System) =>
      Arr.zipWith(values(system), values(etcd), (own, baseline) => own / baseline).filter(Number.isFinite)
    return [
      label,
      ...systems.map((system) => Table.formatRuns(values(system).filter(Number.isFinite))),
      Table.formatGoal(goal),
      ...compared.map(ratios).flatMap((runs) => [Table.formatRuns(runs), Table.formatMet(goal, runs)])
    ]
  }
  return Table.formatTable(
    [
      "",
      ...systems.map(({ name }) => name),
      "goal, × etcd",
      ...compared.flatMap(({ name }) => [`${name} ÷ etcd`, "met"])
    ],
    workloads.flatMap((workload) => workload.rows.map((row) => formatRow(workload, row)))
  )
}

const describeMethod = (seconds: number): string =>
  `A key has ${Workloads.keyBytes} bytes and its value ${Workloads.valueBytes}. Writes go to the nodes in turn for ${seconds} s, ` +
  `after a warm-up of ${Table.formatNumber(Workloads.warmUpShare * seconds)} s; for latency, ${Workloads.pacedWritesPerSecond} a second. ` +
  "Processor time and bytes count until all nodes have all writes. Bytes are the TCP payload between all processes, the client included."

const command = Command.make(
  "bench:service",
  {
    ...Benchmark.flags,
    workloads: Benchmark.selection("only", allWorkloads),
    systems: Benchmark.selection("systems", allSystems)
  },
  Effect.fnUntraced(function* ({ dist, runs, seconds, systems, workloads }) {
    const options = { dist: yield* install(dist), seconds }
    const descriptions = yield* Effect.forEach(systems, ({ describe, name }) =>
      Effect.map(supervise(describe), (description) => `${name}: ${description}`)
    )
    const rounds: Array<Round> = []
    for (const run of indices(runs)) {
      for (const workload of workloads) {
        const samples = new Map<System, Table.Sample>()
        // No system is always the first.
        for (const system of Arr.rotate(systems, -run)) {
          const title = `run ${run + 1} of ${runs}, ${workload.name}, ${system.name}`
          samples.set(system, yield* Benchmark.measure(title, workload.run(system, options)))
        }
        rounds.push({ workload, samples })
      }
    }
    const notes = [Benchmark.describeSetup(runs), describeMethod(seconds), ...descriptions]
    yield* Console.log(`${formatResults(workloads, systems, rounds)}\n\n${notes.map((note) => `- ${note}`).join("\n")}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
