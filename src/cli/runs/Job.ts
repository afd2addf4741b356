/**
 * One run: it is made, judged, told to a person and written into files.
 *
 * Who simulates is a service, because the executable has threads for it and tests have none.
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Runtime from "effect/Runtime"
import type * as Scope from "effect/Scope"
import * as Account from "../../harness/report/TextReport.ts"
import { explain } from "../../harness/report/Explain.ts"
import * as Report from "../../harness/checker/Report.ts"
import { type Outline, outline } from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import type { Value } from "../../protocol/Value.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import type * as Simulation from "../../harness/drivers/simulation/Simulation.ts"
import * as Folder from "../output/Folder.ts"
import type * as Node from "../Node.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as RunFiles from "../output/RunFiles.ts"

/** A run to be made. */
export interface Plan {
  /** The name of its workload. */
  readonly workload: string
  readonly scenario: Scenario.Told
  /** The command that repeats the run. */
  readonly command: string
  /** The folder for the files of the run; undefined if none are wanted. */
  readonly folder: string | undefined
}

/** A run to be simulated. */
export interface Job extends Plan {
  readonly workload: Programs.WorkloadName
  readonly scenario: Scenario.Scenario
  readonly node: Node.Options
  /** Values whose courses are told as well. */
  readonly explain: ReadonlyArray<Value>
}

/** A run that was made. */
export interface Done {
  readonly outline: Outline
  /** The run, told to a person. */
  readonly account: ReadonlyArray<string>
  /** The courses of the values that were asked for. */
  readonly explanation: ReadonlyArray<string>
  readonly files: ReadonlyArray<Folder.Written>
}

/** Is called again and again with how far a run is. */
export type Watch = (progress: Simulation.Progress) => Effect.Effect<void>

/** Tells a run to a person, and writes its files. Fails if they cannot be written. */
export const finish = Effect.fnUntraced(function* (
  result: Report.Report<Scenario.Told>,
  { command, folder }: Plan,
  options: Account.Options,
  values: ReadonlyArray<Value> = []
) {
  const files =
    folder === undefined
      ? []
      : yield* Effect.mapError(RunFiles.write(folder, result, command), (error) => Folder.refusal(folder, error))
  const courses = Report.isBroadcast(result) ? values.flatMap((value) => explain(result, value)) : []
  const done: Done = {
    outline: outline(result),
    account: Account.account(result, options),
    explanation: courses.flatMap((sentence) => Terminal.paragraph(sentence)),
    files
  }
  return done
})

/** Simulates a run. Fails if the files cannot be written, or if the nodes cannot start. */
export const perform = Effect.fnUntraced(function* (job: Job, progress: Watch) {
  const { explain: values, node, scenario, workload } = job
  const result = yield* Programs.simulate(workload, scenario, node, { progress })
  return yield* finish(result, job, { flags: true }, values)
})

/** A run did not finish, for instance because there was not enough memory for it. The message says how to repeat it. */
export class NotFinished extends Data.TaggedError("NotFinished")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  override readonly [Runtime.errorReported] = false
}

/** Who does the jobs. */
export class Simulator extends Context.Service<
  Simulator,
  {
    /** Gets ready to do so many jobs side by side. Returns what does one. */
    readonly start: (
      count: number
    ) => Effect.Effect<
      (job: Job, watch: Watch) => Effect.Effect<Done, NotFinished | Folder.NotWritten>,
      never,
      Scope.Scope
    >
  }
>()("maelstrom-gossip/cli/Simulator") {}
