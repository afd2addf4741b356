/**
 * The program that `--bin` names, and its runs in real or in virtual time.
 */
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import { constVoid } from "effect/Function"
import * as Path from "effect/Path"
import * as Struct from "effect/Struct"
import { isPassed } from "../../harness/checker/Judgement.ts"
import * as Report from "../../harness/checker/Report.ts"
import type * as Driver from "../../harness/drivers/Driver.ts"
import * as Launcher from "../../harness/drivers/lockstep/Launcher.ts"
import * as LockstepRun from "../../harness/drivers/lockstep/LockstepRun.ts"
import type { Launch } from "../../harness/drivers/lockstep/SteppedProcess.ts"
import * as Machine from "../../harness/drivers/process/Machine.ts"
import * as ProcessRun from "../../harness/drivers/process/ProcessRun.ts"
import { clientCount } from "../../harness/drivers/Requests.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as RealTimeStorm from "../../harness/checker/storm/RealTimeStorm.ts"
import type { History, Operation } from "../../harness/history/History.ts"
import { type Script, toScenario } from "../../harness/search/Script.ts"
import { broadcast } from "../../harness/workload/Broadcast.ts"
import type { Workload } from "../../harness/workload/Workload.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import { quote } from "../../node/text/Shell.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Bin from "../input/Bin.ts"
import * as Process from "../Process.ts"

/** A program, and whether it runs in real or in virtual time. */
export interface Program {
  /** Its path, as the user gave it. */
  readonly bin: string
  /** Its absolute path. */
  readonly file: string
  readonly args: ReadonlyArray<string>
  /** Starts its processes in virtual time; undefined in real time. */
  readonly launch: Launch | undefined
  readonly speaksLockstep: boolean
}

/** Resolves `bin` to a program that runs in real time. Fails if `bin` looks like a shell command or source code. */
export const locate = Effect.fnUntraced(function* (bin: string, args: ReadonlyArray<string>) {
  const advice = (yield* Bin.adviseOnCommand(bin, args)) ?? (yield* Bin.adviseOnSource(bin))
  if (advice !== undefined) return yield* new Process.NoResult({ message: advice })
  const program: Program = {
    bin,
    args,
    file: (yield* Path.Path).resolve(bin),
    launch: undefined,
    speaksLockstep: false
  }
  return program
})

/** Fails if only virtual time can run the program. */
export const checkForRealTime = Effect.fnUntraced(function* ({ bin }: Program) {
  const advice = yield* Bin.adviseOnWebAssembly(bin)
  if (advice !== undefined) return yield* new Process.NoResult({ message: advice })
})

/** Prepares a program to run in virtual time until the scope closes. Fails if virtual time does not support it. */
export const inVirtualTime = (program: Program, speaksLockstep: boolean) =>
  Effect.map(Launcher.make({ ...program, speaksLockstep }), (launch): Program => ({
    ...program,
    launch,
    speaksLockstep
  }))

/** The `test` command that runs the program with these flags. */
export const formatCommand = (
  { args, bin, launch, speaksLockstep }: Program,
  flags: ScenarioFlags.FlagValues
): string => {
  const time: ScenarioFlags.FlagValues =
    launch === undefined ? [] : [[speaksLockstep ? "lockstep" : "virtual_time", true]]
  const line = ScenarioFlags.formatCommand(`${Process.executablePath()} test`, [...time, ["bin", bin], ...flags])
  return args.length === 0 ? line : `${line} -- ${args.map(quote).join(" ")}`
}

/** The quiet period of a workload. As in Maelstrom, it is 0 if the workload has no final requests. */
export const quietMs = (workload: Workloads.Name): number =>
  Workloads.asksLast(workload) ? Scenario.defaults.quiet : 0

/** The specification of one run. */
export interface Run extends Pick<Driver.Options<never>, "clients" | "nodes" | "scenario"> {
  readonly workload: Workloads.Name
  /** The options of the workload. */
  readonly options: Workloads.Options
}

/** The run of a script, which must have been validated. */
export const runOf = (script: Script, workload: Workloads.Name, options: Workloads.Options): Run => {
  const scenario = toScenario(script)
  return { workload, options, scenario, nodes: script.nodes, clients: clientCount(scenario) }
}

/** Optional callbacks for the logs, progress and messages of a run. */
export interface Observers extends Partial<Pick<ProcessRun.Options<never>, "log" | "progress" | "tap">> {
  /** The source of load measurements in real time. Default: the run measures the machine's load itself. */
  readonly machine?: Machine.Machine
}

const historyOf = Effect.fnUntraced(
  function* <Op extends Operation>(program: Program, spec: Run, workload: Workload<Op>, observers: Observers) {
    const { args, file, launch } = program
    const options = { ...spec, log: constVoid, ...observers, workload }
    if (launch !== undefined) return yield* LockstepRun.run({ ...options, launch })
    const folder = yield* FileSystem.FileSystem.use((fs) => fs.makeTempDirectoryScoped({ prefix: "maelstrom-gossip-" }))
    const machine = observers.machine ?? (yield* Machine.watch)
    const [history, load] = yield* machine.measure(ProcessRun.run({ ...options, args, file, folder }))
    const overload = Machine.explainOverload(load)
    return overload === undefined ? history : { ...history, overload }
  },
  Effect.scoped,
  Effect.orDie
)

/**
 * Checks a history. If a run in real time has failed and has a message storm, the report names that storm instead of
 * an overloaded machine: it is the storm that overloads any machine.
 */
const assessWith = <Op extends Operation, Assessed extends Report.Report<Driver.Scenario>>(
  { launch }: Program,
  history: History<Op>,
  assess: (history: History<Op>) => Assessed
): Assessed => {
  const report = assess(history)
  const hasPassed = isPassed(report.verdict)
  const storm = launch !== undefined || hasPassed ? undefined : RealTimeStorm.find(history)
  return storm === undefined ? report : assess({ ...Struct.omit(history, ["overload"]), storm })
}

/** The report of a run. */
export interface Result extends Report.Report<Driver.Scenario> {
  readonly history: LockstepRun.Result<Operation>
}

/** The history of a run, and the function that checks it. */
export interface Unchecked {
  readonly history: History
  readonly assess: () => Result
}

/**
 * Runs the program, and leaves the check to the caller. The check of a broadcast run also tells how values propagated,
 * if the messages show it.
 */
export const runUnchecked = (program: Program, spec: Run, observers: Observers) =>
  spec.workload === "broadcast"
    ? Effect.map(historyOf(program, spec, broadcast, observers), (history): Unchecked => ({
        history,
        assess: () => assessWith(program, history, (one) => Report.assessBroadcast(spec.scenario, broadcast, one))
      }))
    : Workloads.workloads[spec.workload]((make) => {
        const workload = make(spec.options)
        return Effect.map(historyOf(program, spec, workload, observers), (history): Unchecked => ({
          history,
          assess: () => assessWith(program, history, (one) => Report.assess(spec.scenario, workload, one))
        }))
      })

/** Runs the program, and checks the history. */
export const run = (program: Program, spec: Run, observers: Observers = {}) =>
  Effect.map(runUnchecked(program, spec, observers), ({ assess }) => assess())

/** Makes a run in virtual time again, and returns where it differs from `first`. Runs in real time are not compared. */
export const findDivergence = ({ launch }: Program, spec: Run, { history, verdict }: Report.Report) =>
  launch === undefined
    ? Effect.undefined
    : Workloads.workloads[spec.workload]((make) =>
        Effect.orDie(
          LockstepRun.findDivergence({ ...spec, launch, workload: make(spec.options) }, history, !isPassed(verdict))
        )
      )
