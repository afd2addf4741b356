/**
 * `judge`: runs a workload's checker on a saved history.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Flags from "../flags/Flags.ts"
import * as Operations from "../input/Operations.ts"
import { defaultModel } from "../judge/Report.ts"
import * as Thread from "../judge/Thread.ts"
import * as Process from "../Process.ts"
import { RunFailed } from "../runs/Runs.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"

const flags = {
  workload: Flags.last(Flag.Literals("workload", Workloads.names)).pipe(
    Flag.withAlias("w"),
    Flag.optional,
    Flag.withDescription(
      "The workload whose checker to run (by default the saved run's workload, or the workload that fits the operations)"
    )
  ),
  consistencyModels: ScenarioFlags.consistencyModels.pipe(
    Flag.optional,
    Flag.withDescription(
      `The consistency models that transactions must satisfy, separated by commas (by default the saved run's models, or ${defaultModel})`
    )
  ),
  json: Flags.last(Flag.Boolean("json")).pipe(
    Flag.withDefault(false),
    Flag.withDescription("Prints the verdict as one JSON object")
  ),
  file: Argument.String("file").pipe(
    Argument.optional,
    Argument.withDescription("A run folder or history file; else standard input")
  )
}

/** The subcommand. */
export const judge = Command.make(
  "judge",
  flags,
  Effect.fnUntraced(function* ({ consistencyModels, file, json, workload }) {
    const input = yield* Operations.open(file)
    const { hasPassed, output, warnings } = yield* Thread.makeReport(input, {
      consistencyModels: Option.getOrUndefined(consistencyModels),
      json,
      workload: Option.getOrUndefined(workload)
    })
    for (const warning of warnings) yield* Console.error(`maelstrom-gossip: ${input.source}: warning: ${warning}`)
    yield* Console.log(output)
    if (!hasPassed) return yield* new RunFailed({ message: "the history is not valid, or its run is not complete" })
  }, Process.withDefaultSignals)
).pipe(
  Command.withDescription(
    "Checks a saved history with its workload's checker, and shows the operations that prove each anomaly. " +
      "It reads a folder that --out wrote, Maelstrom's store or one of its runs, an operations.jsonl, or a Jepsen history as EDN or JSON; " +
      "a file may be gzipped. " +
      "Exit code 0 if the history is valid and, for a folder of --out, complete; 1 if not; 2 if it cannot be read."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} judge run`,
      description: "The run that test --out run or simulate --out run wrote"
    },
    { command: `${Process.executablePath()} judge store`, description: "Maelstrom's newest run" },
    {
      command: `${Process.executablePath()} judge --consistency-models read-committed history.edn`,
      description: "Transactions that need not be serializable"
    }
  ])
)
