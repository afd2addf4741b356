/**
 * A program as the subject of a search. Its processes do the work, so this thread drives all runs.
 */
import * as Effect from "effect/Effect"
import type * as FileSystem from "effect/FileSystem"
import type * as Path from "effect/Path"
import * as Divergence from "../../harness/drivers/lockstep/Divergence.ts"
import type { Script } from "../../harness/search/Script.ts"
import { simplifierOf } from "../../harness/search/Shrinker.ts"
import { outcomeOf } from "../../harness/search/Trial.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Folder from "../output/Folder.ts"
import * as NodeLogs from "../output/NodeLogs.ts"
import * as Job from "./Job.ts"
import * as Program from "./Program.ts"
import type { Subject } from "./Searches.ts"

/** Makes the subject. */
export const make = (
  program: Program.Program,
  { options, workload }: Pick<Program.Run, "options" | "workload">
): Subject<Folder.NotWritten, FileSystem.FileSystem | Path.Path> => {
  const runOf = (script: Script) => Program.runOf(script, workload, options)
  return {
    start: () => Effect.succeed((script) => Effect.map(Program.run(program, runOf(script)), outcomeOf)),
    simplify: Workloads.workloads[workload]((makeWorkload) => simplifierOf(makeWorkload(options))),
    runTwice: Effect.fnUntraced(function* (script) {
      const first = yield* Program.run(program, runOf(script))
      const divergence = yield* Program.findDivergence(program, runOf(script), first.history)
      return { outcome: outcomeOf(first), warning: divergence === undefined ? [] : Divergence.explain(divergence) }
    }),
    writeRun: Effect.fnUntraced(
      function* (script, folder, command) {
        const logs = yield* NodeLogs.make(folder, script.nodes, false)
        const report = yield* Program.run(program, runOf(script), { log: logs.log })
        yield* Job.finish(report, { command, folder, scenario: report.scenario, workload }, { evidence: true })
        yield* logs.written
      },
      Effect.scoped,
      (effect, _script, folder) => Effect.catchTag(effect, "PlatformError", (error) => Folder.notWritten(folder, error))
    ),
    replayCommand: (file) => Program.formatCommand(program, [["script", file]])
  }
}
