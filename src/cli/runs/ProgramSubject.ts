/**
 * A program in virtual time as the subject of a search. Its processes do the work, so this thread drives all runs.
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import type * as Path from "effect/Path"
import * as Report from "../../harness/checker/Report.ts"
import * as Divergence from "../../harness/drivers/lockstep/Divergence.ts"
import * as LockstepRun from "../../harness/drivers/lockstep/LockstepRun.ts"
import type { Launch } from "../../harness/drivers/lockstep/SteppedProcess.ts"
import { clientCount } from "../../harness/drivers/Requests.ts"
import { type Script, toScenario } from "../../harness/search/Script.ts"
import { simplifierOf } from "../../harness/search/Shrinker.ts"
import { outcomeOf } from "../../harness/search/Trial.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import { quote } from "../../node/text/Shell.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Folder from "../output/Folder.ts"
import * as NodeLogs from "../output/NodeLogs.ts"
import * as Process from "../Process.ts"
import * as Job from "./Job.ts"
import type { Subject } from "./Searches.ts"

/** The program and its workload. */
export interface Options {
  readonly launch: Launch
  /** As the user gave it. */
  readonly bin: string
  readonly args: ReadonlyArray<string>
  readonly speaksLockstep: boolean
  readonly workload: Workloads.Name
  readonly options: Workloads.Options
}

/** Makes the subject. */
export const make = (program: Options): Subject<Folder.NotWritten, FileSystem.FileSystem | Path.Path> => {
  const { args, bin, launch, options, speaksLockstep, workload: name } = program
  const run = (script: Script, sinks: Pick<LockstepRun.Options<never>, "log"> = {}) =>
    Workloads.workloads[name]((makeWorkload) => {
      const [workload, scenario] = [makeWorkload(options), toScenario(script)]
      return LockstepRun.run({
        ...sinks,
        clients: clientCount(scenario),
        launch,
        nodes: script.nodes,
        scenario,
        workload
      }).pipe(
        Effect.map((history): Report.Report<typeof scenario> => Report.assess(scenario, workload, history)),
        Effect.orDie
      )
    })
  return {
    start: () => Effect.succeed((script) => Effect.map(run(script), outcomeOf)),
    simplify: Workloads.workloads[name]((makeWorkload) => simplifierOf(makeWorkload(options))),
    runTwice: Effect.fnUntraced(function* (script) {
      const first = yield* run(script)
      const couldRun = (first.history.failures ?? []).every(({ hasRun }) => hasRun)
      const divergence = couldRun ? Divergence.find(first.history, (yield* run(script)).history) : undefined
      return { outcome: outcomeOf(first), warning: divergence === undefined ? [] : Divergence.explain(divergence) }
    }),
    writeRun: Effect.fnUntraced(
      function* (script, folder, command) {
        const logs = yield* NodeLogs.make(folder, script.nodes, false)
        const report = yield* run(script, { log: logs.log })
        yield* Job.finish(report, { command, folder, scenario: report.scenario, workload: name }, { evidence: true })
        yield* logs.written
      },
      Effect.scoped,
      (effect, _script, folder) => Effect.catchTag(effect, "PlatformError", (error) => Folder.notWritten(folder, error))
    ),
    replayCommand: (file) => {
      const line = ScenarioFlags.formatCommand(`${Process.executablePath()} test`, [
        [speaksLockstep ? "lockstep" : "virtual_time", true],
        ["bin", bin],
        ["script", file]
      ])
      return args.length === 0 ? line : `${line} -- ${args.map(quote).join(" ")}`
    }
  }
}
