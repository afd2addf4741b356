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
import * as Pass from "../../harness/challenge/Pass.ts"
import * as Challenge from "../../harness/report/ChallengeText.ts"
import * as TextReport from "../../harness/report/TextReport.ts"
import { explain } from "../../harness/report/Explain.ts"
import * as Report from "../../harness/checker/Report.ts"
import type { Parent } from "../../harness/report/page/Html.ts"
import * as Summary from "../../harness/report/Summary.ts"
import * as Terminal from "../../harness/report/Terminal.ts"
import * as Script from "../../harness/search/Script.ts"
import { type Outcome, outcomeOf } from "../../harness/search/Trial.ts"
import type { Value } from "../../node/protocol/Value.ts"
import type * as Scenario from "../../harness/drivers/Scenario.ts"
import type * as Simulation from "../../harness/drivers/simulation/Simulation.ts"
import type { Slice } from "../../harness/epidemic/Cluster.ts"
import type { Resolved } from "../../harness/epidemic/Resolved.ts"
import * as ChallengeFlag from "../flags/ChallengeFlag.ts"
import * as SavedSettings from "../input/SavedSettings.ts"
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
  /** The comparison that the run belongs to, for its page. Default: none. */
  readonly parent?: Parent | undefined
  /** The challenge that the run must pass. Default: none. */
  readonly challenge?: Pass.Goal | undefined
  /** What differs in the second run of its challenge. Default: there is no such run. */
  readonly secondRun?: Pick<this, "command" | "scenario"> | undefined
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

/** A run that has been checked. */
export interface Checked {
  readonly report: Report.Report<Scenario.Told>
  /** The command that reproduces this run. */
  readonly command: string
}

/** The run to show, and the outcome of its challenge if it has one. */
export interface Shown<Run extends Checked> {
  readonly run: Run
  readonly outcome?: Challenge.Outcome
}

/** Makes the run of a specification with `run`, and then the second run of its challenge if that is needed. */
export const runAll = Effect.fnUntraced(function* <One extends Spec, Run extends Checked, E, R>(
  spec: One,
  run: (spec: One, isSecond: boolean) => Effect.Effect<Run, E, R>
): Effect.fn.Return<Shown<Run>, E, R> {
  const first = yield* run(spec, false)
  if (spec.challenge === undefined) return { run: first }
  return yield* Pass.decide(spec.challenge, first, () => run({ ...spec, ...spec.secondRun }, true))
})

/**
 * The runs of a series, each followed by the second run of its challenge if that has one. `--shrink` tries them all.
 */
export const withSecondRuns = <One extends Spec>(
  jobOf: (index: number) => One,
  runs: number
): { readonly jobOf: (index: number) => One; readonly runs: number } => {
  const { challenge, secondRun } = jobOf(0)
  if (secondRun === undefined || (challenge?.changedBy ?? []).length > 0) return { jobOf, runs }
  const alternate = (index: number): One => {
    const job = jobOf(Math.floor(index / 2))
    return index % 2 === 0 ? job : { ...job, ...job.secondRun }
  }
  return { jobOf: alternate, runs: 2 * runs }
}

/** How a run is shown. */
export interface Options extends TextReport.Options {
  /** The fields that the run's script has besides the recording. Default: no script is written. */
  readonly script?: Pick<Script.Script, "node_settings">
  /** The values to trace. Default: none. */
  readonly values?: ReadonlyArray<Value>
}

/** Formats the report of a run, and writes its files. Fails if they cannot be written. */
export const finish = Effect.fnUntraced(function* (
  { outcome: challenge, run: { command, report } }: Shown<Checked>,
  { folder, parent }: Pick<Spec, "folder" | "parent">,
  { script: fields, values = [], ...options }: Options
) {
  const isChallenge = challenge !== undefined
  const result = isChallenge ? ChallengeFlag.dropRefusedAdvice(report) : report
  const write = (into: string) => {
    const script = fields && { ...Script.fromReport(result), ...fields }
    return Effect.mapError(RunFiles.write(into, result, command, script, parent, challenge), (error) =>
      Folder.notWritten(into, error)
    )
  }
  const files = folder === undefined ? [] : yield* write(folder)
  const traces = Report.isBroadcast(result) ? values.flatMap((value) => explain(result, value)) : []
  const run = Summary.runOf(result)
  const done: Result = {
    ...run,
    outline: { ...run.outline, ...(challenge && { challenge }) },
    report: [
      ...TextReport.account(result, { ...options, isChallenge, settingNames: "flags" }),
      ...(challenge === undefined ? [] : Challenge.formatLines(result.verdict, challenge))
    ],
    explanation: traces.flatMap((sentence) => Terminal.paragraph(sentence)),
    files
  }
  return done
})

/** Simulates a run. Fails if the files cannot be written, or if the nodes cannot start. */
export const perform = Effect.fnUntraced(function* (job: Job, progress: OnProgress) {
  const { explain: values, node, nodes, workload } = job
  const shown = yield* runAll(job, ({ command, scenario }) =>
    Effect.map(Programs.simulate(workload, scenario, node, { progress, ...(nodes && { nodes }) }), (report) => ({
      report,
      command
    }))
  )
  return yield* finish(shown, job, { flags: true, evidence: true, script: SavedSettings.toFields(node), values })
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
