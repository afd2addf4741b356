/**
 * `npm run bench -- repair`: what repair costs at real size, on real processes over NATS. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Benchmark from "./Benchmark.ts"
import { install } from "./Nodes.ts"
import { joining, returning } from "./repair/CatchUp.ts"
import { difference } from "./repair/Difference.ts"
import { saturation } from "./repair/Saturation.ts"
import { copies, slowLink } from "./repair/Transfer.ts"

const allScenarios = [difference, returning, joining, copies(3), copies(30), saturation, slowLink]

const method =
  "Values are objects of about 60 bytes, and nodes have `--data`. A silence is the processor time of the main thread between a " +
  "request and its reply. It includes garbage collection."

const command = Command.make(
  "npm run bench -- repair",
  {
    ...Benchmark.flags,
    scenarios: Benchmark.selection("only", allScenarios),
    scale: Benchmark.positive(Flag.Finite("scale"), 1, "A factor for the sizes of all sets"),
    idleSeconds: Benchmark.positive(Flag.Finite("idle"), 10, "Seconds for which nodes are left idle after their start"),
    deadlineSeconds: Benchmark.positive(Flag.Finite("deadline"), 120, "Seconds after which a repair is cut short")
  },
  Effect.fnUntraced(function* ({ runs, scenarios, ...given }) {
    const options = { ...given, dist: yield* install(given.dist) }
    const table = yield* Benchmark.measureScenarios(scenarios, options, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs)}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
