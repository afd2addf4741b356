/**
 * The nodes of `simulate` as the subject of a search. Their runs execute on worker threads.
 */
import * as Config from "effect/Config"
import * as Effect from "effect/Effect"
import * as Record from "effect/Record"
import type * as Programs from "../../harness/programs/Programs.ts"
import type { Script } from "../../harness/search/Script.ts"
import { simplifierOf } from "../../harness/search/Shrinker.ts"
import { toSimulated } from "../../harness/search/Validation.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as SavedSettings from "../input/SavedSettings.ts"
import * as Node from "../node/Node.ts"
import type { NotWritten } from "../output/Folder.ts"
import * as Process from "../Process.ts"
import { type Job, type NotFinished, Simulator } from "./Job.ts"
import type { Subject } from "./Searches.ts"

/** The node options without any flag or environment variable. */
export const builtInNodeDefaults: Readonly<Record<string, unknown>> = { profile: "default", peers: "all" }

/** The node options that apply if no flag is given: the defaults, unless environment variables override them. */
export const nodeDefaults = Config.all({ profile: Node.config.profile, peers: Node.config.peers }).pipe(
  Effect.orElseSucceed((): typeof builtInNodeDefaults => ({}))
)

/** The flags that reproduce the options of the nodes. */
export const nodeFlagsOf = (
  { peers, profile, settings }: Node.Options,
  localDefaults: typeof builtInNodeDefaults
): ScenarioFlags.FlagValues =>
  Object.entries({ profile, ...settings, peers }).filter(
    ([name, value]) => value !== undefined && !(value === builtInNodeDefaults[name] && value === localDefaults[name])
  )

/** The job that simulates the scenario of a script, without any output. */
export const jobOf = (
  workload: Programs.WorkloadName,
  node: Node.Options,
  scenario: Job["scenario"],
  nodes: Script["nodes"]
): Job => ({
  workload,
  scenario,
  nodes,
  node: scenario.publish === true ? { ...node, publish: true } : node,
  explain: [],
  command: `the same command (the run has seed ${scenario.seed})`,
  folder: undefined
})

/**
 * Makes the subject. Its replay command has the flags in `overrides` even with their default values, because they
 * override the settings that a script has saved.
 */
export const make = Effect.fnUntraced(function* (
  workload: Programs.WorkloadName,
  node: Node.Options,
  overrides: ReadonlyArray<string> = []
) {
  const simulator = yield* Simulator
  const nodeFlags = nodeFlagsOf(
    node,
    Record.filter(yield* nodeDefaults, (_, name) => !overrides.includes(name))
  )
  const toJob = (script: Script): Effect.Effect<Job> =>
    Effect.map(Effect.orDie(toSimulated(script)), (scenario) => jobOf(workload, node, scenario, script.nodes))
  const replayCommand = (file: string) =>
    ScenarioFlags.formatCommand(`${Process.executablePath()} simulate`, [...nodeFlags, ["script", file]])
  const name = Workloads.names.find((known) => known === workload)
  const subject: Subject<NotFinished | NotWritten, never> = {
    start: (count) =>
      Effect.map(simulator.startTrials(count), (run) => ({ trial: (script) => Effect.flatMap(toJob(script), run) })),
    simplify: name === undefined ? () => [] : Workloads.workloads[name]((makeOne) => simplifierOf(makeOne())),
    writeRun: Effect.fnUntraced(function* (script, folder, command) {
      const run = yield* simulator.start(1)
      yield* run({ ...(yield* toJob(script)), command, folder }, () => Effect.void)
    }, Effect.scoped),
    scriptFields: SavedSettings.toFields(node),
    replayCommand
  }
  return subject
})
