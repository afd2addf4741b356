/**
 * `npm run bench -- sites`: three sites that are apart, with the map, etcd and JetStream KV. Linux only.
 */
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import { formatRuns } from "../Results.ts"
import * as Benchmark from "../service/Benchmark.ts"
import { install } from "../service/Nodes.ts"
import { indices, supervise } from "../service/Processes.ts"
import * as Markdown from "../tables/Markdown.ts"
import { etcd, jetStream, map, type System } from "./Systems.ts"
import * as Workload from "./Workload.ts"

const delays = [1, 20, 75].map((delayMs) => ({ name: `${delayMs}ms`, delayMs }))

/** One run at one delay, for each system. */
interface Round {
  readonly delayMs: number
  readonly samples: ReadonlyMap<System, Benchmark.Sample>
}

const formatResults = (systems: ReadonlyArray<System>, rounds: ReadonlyArray<Round>): string => {
  const formatRow = (delayMs: number, { id, label }: Benchmark.Row) => {
    const values = (system: System) =>
      rounds.filter((round) => round.delayMs === delayMs).map(({ samples }) => samples.get(system)?.[id] ?? NaN)
    // Other work on the machine slows all systems of a round, so a ratio is taken within each round.
    const ratios = Arr.zipWith(values(map), values(etcd), (own, other) => own / other)
    return [
      `${delayMs} ms`,
      label,
      ...[...systems.map(values), ratios].map((runs) => formatRuns(runs.filter(Number.isFinite)))
    ]
  }
  return Markdown.table(
    ["one way", "", ...systems.map(({ name }) => name), "map ÷ etcd"],
    Arr.dedupe(rounds.map(({ delayMs }) => delayMs)).flatMap((delayMs) =>
      Workload.rows.map((row) => formatRow(delayMs, row))
    )
  )
}

const method = [
  "Writes of new keys go to the sites in turn, and count once all sites have them. To saturate a system, their number in flight is raised " +
    "from 64 to 256, 1,000 and 3,000, for as long as that gains a tenth. Half of the load is half of each system's own.",
  "A request during the cut counts if it is answered within a second."
]

const command = Command.make(
  "npm run bench -- sites",
  {
    ...Benchmark.flags,
    seconds: Benchmark.positive(
      Flag.Finite("seconds"),
      5,
      "How long each load lasts; half of the full load twice as long"
    ),
    warmUpWrites: Benchmark.positive(Flag.Int("warm-up"), 30_000, "Writes before the measurement"),
    cutSeconds: Benchmark.positive(Flag.Finite("cut"), 15, "For how many seconds a site is cut off"),
    selected: Benchmark.selection("only", delays),
    systems: Benchmark.selection("systems", [map, etcd, jetStream])
  },
  Effect.fnUntraced(function* ({ runs, selected, systems, ...given }) {
    const options = { ...given, dist: yield* install(given.dist) }
    const descriptions = yield* Effect.forEach(systems, ({ describe, name }) =>
      Effect.map(supervise(describe), (description) => `${name}: ${description}`)
    )
    const rounds: Array<Round> = []
    for (const run of indices(runs)) {
      for (const { delayMs } of selected) {
        const samples = new Map<System, Benchmark.Sample>()
        // No system is always the first.
        for (const system of Arr.rotate(systems, -run)) {
          const title = `run ${run + 1} of ${runs}, ${delayMs} ms, ${system.name}`
          samples.set(system, yield* Benchmark.measure(title, Workload.run(system, delayMs, options)))
        }
        rounds.push({ delayMs, samples })
      }
    }
    const notes = [Benchmark.describeSetup(runs), ...method, ...descriptions]
    yield* Console.log(`${formatResults(systems, rounds)}\n\n${notes.map((note) => `- ${note}`).join("\n")}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
