/**
 * `npm run bench -- map`: memory, journal, reads, expiry and startup of the map at real size, and blocklists beside
 * etcd. Linux only.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Benchmark from "./Benchmark.ts"
import { expiry } from "./map/Expiry.ts"
import { lists } from "./map/Lists.ts"
import { overwrites } from "./map/Overwrites.ts"
import { promises } from "./map/Promises.ts"
import { reads } from "./map/Reads.ts"
import { start } from "./map/Start.ts"
import { keyBytes, valueBytes } from "./Workloads.ts"

const method =
  "Except for `promises`, `start` and the lists, the benchmark steps the map's component itself, from the sources: without peers, a transport or the decoding of messages, and in " +
  "virtual time. Overwrites go to a real journal with `--durability process`. " +
  `A key has ${keyBytes} bytes and its value ${valueBytes}, and keys are written and read in random order. ` +
  "Processor time is that of the main thread, with its garbage collection. " +
  "The lists have keys and values of their own, count all threads, and take each ratio within a run."

const command = Command.make(
  "npm run bench -- map",
  {
    dist: Benchmark.flags.dist,
    runs: Benchmark.flags.runs,
    scenarios: Benchmark.selection("only", [overwrites, reads, promises, expiry, start, ...lists]),
    scale: Benchmark.positive(Flag.Finite("scale"), 1, "A factor for the numbers of keys"),
    rounds: Benchmark.positive(Flag.Int("rounds"), 50, "How often each key is overwritten")
  },
  Effect.fnUntraced(function* ({ runs, scenarios, ...options }) {
    const table = yield* Benchmark.measureScenarios(scenarios, options, runs)
    yield* Console.log(`${table}\n\n- ${Benchmark.describeSetup(runs).replace(", on loopback", "")}\n- ${method}`)
  })
)

Benchmark.runMain(Command.run(command, { version: "" }))
