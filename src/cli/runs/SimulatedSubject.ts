/**
 * The nodes of `simulate` as the subject of a search. Their runs execute on worker threads.
 */
import * as Effect from "effect/Effect"
import type * as Programs from "../../harness/programs/Programs.ts"
import type { Script } from "../../harness/search/Script.ts"
import { simplifierOf } from "../../harness/search/Shrinker.ts"
import { toSimulated } from "../../harness/search/Validation.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import type * as Node from "../node/Node.ts"
import type { NotWritten } from "../output/Folder.ts"
import * as Process from "../Process.ts"
import { type Job, type NotFinished, Simulator } from "./Job.ts"
import type { Subject } from "./Searches.ts"

/** Makes the subject. `nodeFlags` reproduce the options of the nodes. */
export const make = Effect.fnUntraced(function* (
  workload: Programs.WorkloadName,
  node: Node.Options,
  nodeFlags: ScenarioFlags.FlagValues
) {
  const simulator = yield* Simulator
  const jobOf = (script: Script, command: string, folder?: string): Effect.Effect<Job> =>
    Effect.map(Effect.orDie(toSimulated(script)), (scenario) => ({
      workload,
      scenario,
      nodes: script.nodes,
      node: scenario.publish === true ? { ...node, publish: true } : node,
      explain: [],
      command,
      folder
    }))
  const replayCommand = (file: string) =>
    ScenarioFlags.formatCommand(`${Process.executablePath()} simulate`, [...nodeFlags, ["script", file]])
  const name = Workloads.names.find((known) => known === workload)
  const subject: Subject<NotFinished | NotWritten, never> = {
    start: (count) =>
      Effect.map(
        simulator.startTrials(count),
        (run) => (script) => Effect.flatMap(jobOf(script, `the same command (the run has seed ${script.seed})`), run)
      ),
    simplify: name === undefined ? () => [] : Workloads.workloads[name]((makeOne) => simplifierOf(makeOne())),
    writeRun: Effect.fnUntraced(function* (script, folder, command) {
      const run = yield* simulator.start(1)
      yield* run(yield* jobOf(script, command, folder), () => Effect.void)
    }, Effect.scoped),
    replayCommand
  }
  return subject
})
