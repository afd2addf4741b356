/**
 * The map's soak test: many random runs of the map workload. It prints the commands that repeat those that fail, and then exits with code 1.
 */
import { availableParallelism } from "node:os"
import * as NodeRuntime from "@effect/platform-node/NodeRuntime"
import * as NodeServices from "@effect/platform-node/NodeServices"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Stream from "effect/Stream"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import manifest from "../../../package.json" with { type: "json" }
import { number } from "../../../src/cli/flags/Flags.ts"
import * as Range from "../../../src/node/text/Range.ts"
import * as Workers from "./Workers.ts"

const flags = {
  seeds: number("seeds", Range.integer(1, 1_000_000)).pipe(
    Flag.withDefault(1000),
    Flag.withDescription("How many runs, 1 to 1,000,000 (1000)")
  ),
  first: number("first-seed", Range.integer(0, 1_000_000_000)).pipe(
    Flag.withDefault(1),
    Flag.withDescription("The first of the seeds, 0 to 1,000,000,000 (1)")
  ),
  jobs: number("jobs", Range.integer(1, 256)).pipe(
    Flag.withDefault(availableParallelism()),
    Flag.withDescription("How many runs are simulated in parallel, 1 to 256 (all cores)")
  )
}

const progressInterval = 100

const soak = Command.make(
  "npm run soak -- map",
  flags,
  Effect.fnUntraced(function* ({ first, jobs, seeds }) {
    const all = Array.from({ length: seeds }, (_, index) => first + index)
    let done = 0
    let failed = 0
    yield* Stream.runForEach(
      Workers.reports<ReadonlyArray<string>>(new URL("MapWorker.mjs", import.meta.url), jobs, all),
      Effect.fnUntraced(function* (failures) {
        if (failures.length > 0) {
          failed++
          yield* Console.log(failures.join("\n  "))
        }
        if (++done % progressInterval === 0 || done === seeds) yield* Console.log(`${done} runs, ${failed} failed`)
      })
    )
    if (failed > 0) process.exitCode = 1
  })
).pipe(Command.withDescription("Runs the map workload in random clusters under random faults"))

Command.run(soak, { version: manifest.version }).pipe(Effect.provide(NodeServices.layer), NodeRuntime.runMain)
