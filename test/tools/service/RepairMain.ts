/**
 * `npm run bench:repair`: what repair costs at real size, on real processes over NATS. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Benchmark from "./Benchmark.ts"
import { install } from "./Nodes.ts"
import { indices } from "./Processes.ts"
import { joining, returning } from "./repair/CatchUp.ts"
import { difference } from "./repair/Difference.ts"
import { saturation } from "./repair/Saturation.ts"
import { copies, slowLink } from "./repair/Transfer.ts"
import * as Table from "./Table.ts"

const allScenarios = [difference, returning, joining, copies(3), copies(30), saturation, slowLink]

/** A run that was cut short has measured only a part, so it meets no goal. */
const formatRow = (name: string, { goal, id, label }: Table.Row, samples: ReadonlyArray<Table.Sample>) => {
  const values = samples.flatMap((sample) => sample[id] ?? [])
  const timeouts = samples.filter((sample) => (sample["timeouts"] ?? 0) > 0).length
  const met = timeouts > 0 ? `deadline in ${timeouts} of ${samples.length}` : Table.formatMet(goal, values)
  return [name, label, Table.formatRuns(values), Table.formatGoal(goal), met]
}

const method =
  "Values are objects of about 60 bytes, and nodes have `--data`. A silence is the processor time of the main thread between a " +
  "request and its reply. It includes garbage collection, which the goal leaves aside."

const command = Command.make(
  "bench:repair",
  {
    ...Benchmark.flags,
    scenarios: Benchmark.selection("only", allScenarios),
    scale: Benchmark.positive(Flag.Finite("scale"), 1, "A factor for the sizes of all sets"),
    idleSeconds: Benchmark.positive(Flag.Finite("idle"), 10, "Seconds for which nodes are left idle after their start"),
    deadlineSeconds: Benchmark.positive(Flag.Finite("deadline"), 120, "Seconds after which a repair is cut short")
  },
  Effect.fnUntraced(function* ({ runs, scenarios, ...given }) {
    const options = { ...given, dist: yield* install(given.dist) }
    const results = scenarios.map((scenario) => ({ ...scenario, samples: new Array<Table.Sample>() }))
    for (const index of indices(runs)) {
      for (const { name, run, samples } of results) {
        samples.push(yield* Benchmark.measure(`run ${index + 1} of ${runs}, ${name}`, run(options)))
      }
    }
    const table = Table.formatTable(
      ["scenario", "", "measured", "goal", "met"],
      results.flatMap(({ name, rows, samples }) =>
        rows(options).map((row, index) => formatRow(index === 0 ? name : "", row, samples))
      )
    )
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
