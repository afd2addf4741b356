/**
 * `simulate`: simulates a cluster under a scenario, and checks the history.
 */
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Struct from "effect/Struct"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Range from "../../node/text/Range.ts"
import * as Settings from "../../node/gossip/Settings.ts"
import { Value } from "../../node/protocol/Value.ts"
import * as Address from "../../harness/playground/Address.ts"
import { flagOf } from "../../harness/playground/Flags.ts"
import { applyScript } from "../../harness/playground/Script.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Validation from "../../harness/drivers/Validation.ts"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as FailureTimeoutFlag from "../flags/FailureTimeoutFlag.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeFlags from "../flags/NodeFlags.ts"
import * as Folder from "../output/Folder.ts"
import { type Job, Simulator } from "../runs/Job.ts"
import * as Memory from "../runs/Memory.ts"
import type * as Node from "../node/Node.ts"
import * as Process from "../Process.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as Runs from "../runs/Runs.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Searches from "../runs/Searches.ts"
import * as SimulatedSubject from "../runs/SimulatedSubject.ts"
import * as Script from "../../harness/search/Script.ts"
import { toSimulated } from "../../harness/search/Validation.ts"
import * as NodeNames from "../../harness/world/nodes/NodeNames.ts"
import * as ScriptFile from "../input/ScriptFile.ts"

const { defaults } = Scenario
const { builtInNodeDefaults, nodeDefaults, nodeFlagsOf } = SimulatedSubject
const { shared } = ScenarioFlags

const decodeJsonText = Schema.decodeUnknownEffect(Schema.fromJsonString(Value))

/** The flags, apart from the node's own. */
export const described = {
  workload: ScenarioFlags.workload(Programs.workloads, "broadcast"),
  node_count: ScenarioFlags.numeric("node_count", "The number of nodes"),
  random_names: Flags.toggle(
    "random-names",
    "Adds a random suffix to each node's name, as Kubernetes does for pods: n0 becomes n0-k3x9, for example"
  ),
  rate: shared.rate,
  time_limit: ScenarioFlags.numeric(
    "time_limit",
    `The duration of the workload, in seconds; ${defaults.quiet / 1000} s without requests follow, and then the final reads, if the workload has any`
  ),
  latency: shared.latency,
  latency_dist: shared.latency_dist,
  zones: shared.zones,
  zone_latency: shared.zone_latency,
  scatter: ScenarioFlags.numeric(
    "scatter",
    "The mean CPU time that a node needs to send, in ms. Nodes that send at the same moment queue for the CPU, as on one machine. Has no effect with --network ideal"
  ),
  topology: shared.topology,
  network: ScenarioFlags.choice(
    "network",
    Scenario.networks,
    defaults.network,
    "The network model: maelstrom gives each node one inbox, with head-of-line blocking; in ideal, no message waits for another"
  ),
  service_faults: shared.service_faults,
  publish: Flags.toggle(
    "publish",
    "Connects the nodes through simulated NATS servers. As on a real NATS cluster, a node publishes each value to all nodes in one message; under faults, that message may reach only some nodes"
  ),
  failure_timeout: FailureTimeoutFlag.simulated,
  nemesis: ScenarioFlags.nemesis(Scenario.allFaults),
  nemesis_interval: shared.nemesis_interval,
  loss_rate: shared.loss_rate,
  duplicate_rate: shared.duplicate_rate,
  clock_offset: ScenarioFlags.numeric(
    "clock_offset",
    "With --nemesis clock: the maximum offset of a faulty clock, ahead or behind, in ms"
  ),
  sync_time: ScenarioFlags.numeric(
    "sync_time",
    "The maximum duration of an fsync, in ms; each fsync takes a random time up to this. Nodes have disks only in runs with a crash, restore or leave fault"
  ),
  timer_lateness: ScenarioFlags.numeric(
    "timer_lateness",
    "The maximum lateness of a node's timers, in ms; each timer fires late by a random time up to this"
  ),
  clock_skew: ScenarioFlags.numeric(
    "clock_skew",
    "The maximum skew of a node's clock, in ms; each clock is ahead or behind by a random, constant time up to this"
  ),
  availability: shared.availability,
  seed: shared.seed,
  runs: shared.runs,
  jobs: Flags.numeric("jobs", "How many runs are simulated in parallel, one per core", Range.integer(1, 256), 1),
  explain: Flags.describe(
    "--explain VALUE",
    "Traces a broadcast value: when, how and from whom each node learned it, or why it did not",
    Flags.last(Flag.String("explain")).pipe(
      Flag.withMetavar("value"),
      Flag.mapEffect((text) =>
        Effect.mapError(decodeJsonText(text), () =>
          Flags.invalid("explain", `${text} is not JSON; values are JSON, as in --explain 17`)
        )
      ),
      Flag.optional
    )
  ),
  script: Flags.describe(
    "--script FILE",
    "Replays the run in a script.json. For the workloads broadcast and map, the file may instead list actions, one per line. For example, the line '2000 cut-off n4' isolates node n4 at 2,000 ms",
    Flags.last(Flag.String("script")).pipe(Flag.withMetavar("file"), Flag.optional)
  ),
  shrink: Flags.toggle(
    "shrink",
    "Shrinks the first failing run to a small script that still fails, and shows the run of that script"
  ),
  out: ScenarioFlags.out("the script, results, operations, messages (compressed above 10 MB) and an HTML report"),
  force: shared.force,
  json: shared.json
}

const flags = { node: NodeFlags.options, ...Flags.parsers(described) }

/** The flags that reproduce a run. Defaults are omitted, unless an environment variable overrides them here. */
const flagsOf = (
  { faults: _faults, requests: _requests, ...scenario }: Scenario.Scenario,
  node: Node.Options,
  workload: Programs.WorkloadName,
  localDefaults: typeof builtInNodeDefaults
): ScenarioFlags.FlagValues => {
  const given = { workload, ...scenario, nemesis: scenario.nemesis.join() }
  const scenarioDefaults: Record<string, unknown> = { workload: "broadcast", ...defaults, nemesis: "" }
  const words = ScenarioFlags.nonDefault(given, scenarioDefaults).filter(([name]) => name !== "seed")
  return [...words, ...nodeFlagsOf(node, localDefaults), ["seed", scenario.seed]]
}

/** The command that reproduces a run; see {@link flagsOf}. */
export const reproCommand = (
  scenario: Scenario.Scenario,
  node: Node.Options,
  workload: Programs.WorkloadName = "broadcast",
  localDefaults = builtInNodeDefaults,
  extraFlags: ScenarioFlags.FlagValues = []
): string =>
  ScenarioFlags.formatCommand(`${Process.executablePath()} simulate`, [
    ...flagsOf(scenario, node, workload, localDefaults),
    ...extraFlags
  ])

/** The URL fragment that opens this broadcast run in the playground. */
const fragmentOf = (scenario: Scenario.Scenario, node: Node.Options, script: ReadonlyArray<string>): string => {
  const words = flagsOf(scenario, node, "broadcast", builtInNodeDefaults).filter(
    ([name, value]) => name !== "seed" || value !== defaults.seed
  )
  return Address.write({
    flags: Object.fromEntries(words.map(([name, value]) => [flagOf(name), String(value)])),
    script
  })
}

/** The flags that say how runs are executed and shown. */
interface Execution {
  readonly runs: number
  readonly jobs: number
  readonly shrink: boolean
  readonly folder: string | undefined
  readonly force: boolean
  readonly json: boolean
}

/** Executes and prints the runs, or with `--shrink` the first that fails. */
const execute = Effect.fnUntraced(function* (
  job: (index: number) => Job,
  execution: Execution,
  note: ReadonlyArray<string>
) {
  const { folder, force, jobs, json, runs, shrink } = execution
  const { command, node, workload } = job(0)
  if (folder !== undefined) yield* Folder.prepare(folder, force)
  if (shrink) {
    const subject = yield* SimulatedSubject.make(workload, node)
    const scriptOf = (index: number) => Script.fromScenario(workload, job(index).scenario, job(index).nodes)
    yield* Searches.shrinkFirstFailure(subject, { folder, isJson: json, jobs, runs, scriptOf })
  }
  const { start } = yield* Simulator
  yield* Runs.execute(job, {
    runs,
    start,
    threads: jobs,
    time: "virtual",
    note,
    isJson: json,
    folder,
    command: `${command} --runs ${runs}`
  })
})

/** Replays a JSON script. */
const replay = Effect.fnUntraced(function* (
  path: string,
  { script, workload }: { readonly script: Script.Script; readonly workload: Programs.WorkloadName },
  { explain, node }: Pick<Job, "explain" | "node">,
  execution: Execution
) {
  const scenario = yield* Effect.mapError(
    toSimulated(script),
    ({ message }) => new Process.UsageError({ message: `--script: ${message}` })
  )
  yield* Memory.ensureEnough(scenario, undefined)
  const { replayCommand } = yield* SimulatedSubject.make(workload, node)
  const job: Job = {
    ...SimulatedSubject.jobOf(workload, node, scenario, script.nodes),
    command: replayCommand(path),
    explain,
    folder: execution.folder
  }
  yield* execute(() => job, execution, Programs.note(workload))
})

/** The subcommand. */
export const simulate = Command.make(
  "simulate",
  flags,
  Effect.fnUntraced(
    function* ({
      explain,
      force,
      jobs,
      json,
      node,
      out,
      failure_timeout,
      publish,
      random_names,
      runs,
      script,
      shrink,
      workload: name,
      ...given
    }) {
      const folder = Option.getOrUndefined(out)
      const execution = { folder, force, jobs, json, runs, shrink }
      const recorded = Option.isSome(script) ? yield* ScriptFile.readJson(script.value, Programs.workloads) : undefined
      if (Option.isSome(script) && recorded !== undefined) {
        const changed = yield* ScenarioFlags.changed(described, {
          workload: name,
          ...given,
          failure_timeout,
          publish,
          random_names,
          runs
        })
        yield* ScenarioFlags.refuseBesideScript(changed, recorded.workload)
        return yield* replay(script.value, recorded, { explain: Option.toArray(explain), node }, execution)
      }
      if (Option.isSome(explain) && name !== "broadcast") {
        const message = `--explain: works only with the workload broadcast, not with ${name}`
        return yield* new Process.UsageError({ message })
      }
      if (Option.isSome(script) && name !== "broadcast" && name !== "map") {
        const message = `--script: works only with the workloads broadcast and map, not with ${name}`
        return yield* new Process.UsageError({ message })
      }
      const { quiet, request_timeout } = defaults
      const base: Scenario.Scenario = {
        ...Struct.omit(given, ["zones", "zone_latency"]),
        ...(yield* ScenarioFlags.zonesOf(given)),
        ...(publish && { publish }),
        ...(random_names && { random_names }),
        ...(failure_timeout !== FailureTimeout.defaultMs && { failure_timeout }),
        request_timeout,
        quiet,
        faults: []
      }
      const lines = Option.isSome(script) ? yield* ScriptFile.read(script.value) : []
      const scripted = yield* Effect.mapError(
        applyScript(base, lines),
        ({ message }) => new Process.UsageError({ message: `--script: ${message}` })
      )
      if (name !== "broadcast" && (scripted.requests ?? []).length > 0) {
        return yield* new Process.UsageError({ message: `--script: the workload ${name} has no broadcast` })
      }
      yield* Effect.mapError(
        Validation.validate(scripted, NodeNames.of(scripted)),
        ({ message }) => new Process.UsageError({ message })
      )
      const settings = Settings.change(Settings.profiles[node.profile], node.settings)
      yield* Memory.ensureEnough(base, name === "broadcast" ? settings : undefined)
      const localDefaults = yield* nodeDefaults
      const extraFlags = Option.toArray(script).map((path) => ["script", path] as const)
      const job = (index: number): Job => {
        const scenario = { ...scripted, seed: given.seed + index }
        return {
          workload: name,
          scenario,
          node: publish ? { ...node, publish } : node,
          command: reproCommand(scenario, node, name, localDefaults, extraFlags),
          explain: Option.toArray(explain),
          folder: folder === undefined ? undefined : Folder.pathOfRun(folder, runs === 1, scenario.seed)
        }
      }
      const note =
        Option.isSome(script) && name === "broadcast" && base.zones === undefined
          ? [`In the playground: #${fragmentOf(scripted, node, lines)}`, ""]
          : Programs.note(name)
      yield* execute(job, execution, note)
    },
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Runs a cluster of nodes in one process in virtual time and checks it as Maelstrom does. " +
      "Exit code 0 if every run is valid and complete, 1 if not, 3 if files cannot be written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} simulate --latency 50 --nemesis crash --out run`,
      description: "A run in which nodes crash, with an HTML report in the folder run"
    },
    {
      command: `${Process.executablePath()} simulate --latency 50 --runs 20 --jobs 4`,
      description: "Twenty seeds in a table, on four cores"
    }
  ])
)
