/**
 * One run of a command: performing it, formatting its report, and writing its files.
 *
 * The simulator is a service, because the executable uses worker threads and tests do not.
 */
import * as Context from "effect/Context"
import * as Data from "effect/Data"
import * as Effect from "effect/Effect"
import * as Runtime from "effect/Runtime"
import type * as Scope from "effect/Scope"
import * as Challenge from "../../harness/report/Challenge.ts"
import * as TextReport from "../../harness/report/TextReport.ts"
import { explain } from "../../harness/report/Explain.ts"
import * as Report from "../../harness/checker/Report.ts"
import type { Parent } from "../../harness/report/page/Html.ts"
import * as Summary from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import { type Outcome, outcomeOf } from "../../harness/search/Trial.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import type * as Simulation from "../../harness/drivers/simulation/Simulation.ts"
import type { Slice } from "../../harness/epidemic/Cluster.ts"
import type { Resolved } from "../../harness/epidemic/Resolved.ts"
import * as Folder from "../output/Folder.ts"
import type * as Node from "../node/Node.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as RunFiles from "../output/RunFiles.ts"

/** The specification of a run, simulated or real. */
export interface Spec {
  /** The name of its workload. */
  readonly workload: string
  readonly scenario: Scenario.Told
  /** The command that reproduces the run. */
  readonly command: string
  /** The folder for the files of the run; undefined if none are wanted. */
  readonly folder: string | undefined
  /** Whether the files include the run as a script, which only virtual time can replay. Default: false. */
  readonly hasScript?: boolean
  /** The comparison that the run belongs to, for its page. Default: none. */
  readonly parent?: Parent | undefined
  /** The challenge that the run must pass. Default: none. */
  readonly challenge?: Challenge.Goal | undefined
}

/** The specification of a simulated run. */
export interface Job extends Spec {
  readonly workload: Programs.WorkloadName
  readonly scenario: Scenario.Scenario
  /** The node names. Default: n0, n1, … */
  readonly nodes?: ReadonlyArray<string>
  readonly node: Node.Options
  /** The values to trace, from `--explain`. */
  readonly explain: ReadonlyArray<Value>
}

/** The result of a run. */
export interface Result extends Summary.Run {
  /** The lines of the text report. */
  readonly report: ReadonlyArray<string>
  /** What follows the report: the traces of the values given to `--explain`, or a warning. */
  readonly explanation: ReadonlyArray<string>
  /** Whether a second run in virtual time differed from this one. Default: false. */
  readonly hasDiverged?: boolean
  readonly files: ReadonlyArray<Folder.Written>
}

/** Called periodically with the progress of a run. */
export type OnProgress = (progress: Simulation.Progress) => Effect.Effect<void>

/** Formats the report of a run, and writes its files. Fails if they cannot be written. */
export const finish = Effect.fnUntraced(function* (
  result: Report.Report<Scenario.Told>,
  { challenge: goal, command, folder, hasScript, parent }: Spec,
  options: TextReport.Options,
  values: ReadonlyArray<Value> = []
) {
  const challenge = goal && Challenge.assess(goal, result)
  const files =
    folder === undefined
      ? []
      : yield* Effect.mapError(RunFiles.write(folder, result, command, hasScript, parent, challenge), (error) =>
          Folder.notWritten(folder, error)
        )
  const traces = Report.isBroadcast(result) ? values.flatMap((value) => explain(result, value)) : []
  const run = Summary.runOf(result)
  const done: Result = {
    ...run,
    outline: { ...run.outline, ...(challenge && { challenge }) },
    report: [
      ...TextReport.account(result, { ...options, settingNames: "flags" }),
      ...(challenge === undefined ? [] : Challenge.formatLines(result.verdict, challenge))
    ],
    explanation: traces.flatMap((sentence) => Terminal.paragraph(sentence)),
    files
  }
  return done
})

/** Simulates a run. Fails if the files cannot be written, or if the nodes cannot start. */
export const perform = Effect.fnUntraced(function* (job: Job, progress: OnProgress) {
  const { explain: values, node, nodes, scenario, workload } = job
  const result = yield* Programs.simulate(workload, scenario, node, { progress, ...(nodes && { nodes }) })
  return yield* finish(result, { ...job, hasScript: true }, { flags: true, evidence: true }, values)
})

/** Simulates a run of a search. */
export const attempt = ({ node, nodes, scenario, workload }: Job) =>
  Effect.map(Programs.simulate(workload, scenario, node, nodes && { nodes }), outcomeOf)

/** A run did not finish, for example because it ran out of memory. The message says how to reproduce it. */
export class NotFinished extends Data.TaggedError("NotFinished")<{ readonly message: string }> {
  override readonly [Runtime.errorExitCode] = 1
  override readonly [Runtime.errorReported] = false
}

/** Executes simulation jobs. */
export class Simulator extends Context.Service<
  Simulator,
  {
    /** Prepares `count` parallel workers. Returns a function that executes one job. */
    readonly start: (
      count: number
    ) => Effect.Effect<
      (job: Job, onProgress: OnProgress) => Effect.Effect<Result, NotFinished | Folder.NotWritten>,
      never,
      Scope.Scope
    >
    /** Like `start`, for the runs of a search. */
    readonly startTrials: (
      count: number
    ) => Effect.Effect<(job: Job) => Effect.Effect<Outcome, NotFinished | Folder.NotWritten>, never, Scope.Scope>
    /** Runs one variant of `spread` on a worker of its own. */
    readonly spread: <E, R>(
      options: Resolved,
      onSlice: (slice: Slice) => Effect.Effect<void, E, R>
    ) => Effect.Effect<void, E | NotFinished, R>
  }
>()("maelstrom-gossip/cli/Simulator") {}
