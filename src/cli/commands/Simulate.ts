/**
 * `simulate`: simulates a cluster under a scenario, and checks the history.
 */
import * as Arr from "effect/Array"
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
import { flagOf } from "../../node/text/FlagNames.ts"
import { applyScript } from "../../harness/drivers/ActionScript.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Validation from "../../harness/drivers/Validation.ts"
import * as FailureTimeout from "../../service/nats/FailureTimeout.ts"
import * as FailureTimeoutFlag from "../flags/FailureTimeoutFlag.ts"
import * as ChallengeFlag from "../flags/ChallengeFlag.ts"
import * as FaultFlags from "../flags/FaultFlags.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeFlags from "../flags/NodeFlags.ts"
import * as OutputFlags from "../flags/OutputFlags.ts"
import * as Folder from "../output/Folder.ts"
import { type Job, Simulator, withSecondRuns } from "../runs/Job.ts"
import * as Memory from "../runs/Memory.ts"
import type * as Node from "../node/Node.ts"
import * as Process from "../Process.ts"
import type { Subject } from "../../harness/report/ScenarioText.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as Runs from "../runs/Runs.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as Searches from "../runs/Searches.ts"
import * as SimulatedSubject from "../runs/SimulatedSubject.ts"
import type { Goal } from "../../harness/challenge/Pass.ts"
import { type Challenge, secondRunOf } from "../../harness/challenge/Table.ts"
import * as Script from "../../harness/search/Script.ts"
import { toSimulated } from "../../harness/search/Validation.ts"
import * as NodeNames from "../../harness/world/nodes/NodeNames.ts"
import * as SavedSettings from "../input/SavedSettings.ts"
import * as ScriptFile from "../input/ScriptFile.ts"
import * as Vary from "../flags/Vary.ts"
import type { Series } from "../runs/Printer.ts"

const { defaults } = Scenario
const { builtInNodeDefaults, nodeDefaults, nodeFlagsOf } = SimulatedSubject
const { shared } = ScenarioFlags

const decodeJsonText = Schema.decodeUnknownEffect(Schema.fromJsonString(Value))

/** The flags, apart from the node's own. */
export const described = {
  workload: ScenarioFlags.workload(Programs.workloads, "broadcast"),
  challenge: ChallengeFlag.described,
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
  topology: ScenarioFlags.topology("With --peers topology, and -w broadcast or map"),
  network: shared.network,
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
  vary: Vary.described("a flag without its dashes"),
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
  ...OutputFlags.described
}

const flags = { node: NodeFlags.options, ...Flags.parsers(described) }

type ParsedFlags = Command.Command.Config.Infer<typeof flags>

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
  return [...FaultFlags.omitIdle(words, scenario.nemesis), ...nodeFlagsOf(node, localDefaults), ["seed", scenario.seed]]
}

/** The command that reproduces a run; see {@link flagsOf}. */
export const reproCommand = (
  scenario: Scenario.Scenario,
  node: Node.Options,
  workload: Programs.WorkloadName = "broadcast",
  localDefaults = builtInNodeDefaults,
  extraFlags: ScenarioFlags.FlagValues = [],
  challenge?: Challenge
): string =>
  ScenarioFlags.formatCommand(`${Process.executablePath()} simulate`, [
    ...ChallengeFlag.abbreviate(flagsOf(scenario, node, workload, localDefaults), challenge),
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

/** The runs of one command line, and the lines to print before them. */
interface Planned extends Series<Job> {
  readonly note: ReadonlyArray<string>
}

/** What a heading says about the nodes. Only broadcast and map send them a topology. */
const subjectOf = (
  { node, publish }: { readonly node: Node.Options; readonly publish: boolean },
  workload: Programs.WorkloadName
): Subject => ({
  settings: [
    ...nodeFlagsOf(node, builtInNodeDefaults).map(([name, value]) => `${flagOf(name)} ${String(value)}`),
    ...(publish ? ["publish"] : [])
  ],
  mayUseTopology: node.peers === "topology" && (workload === "broadcast" || workload === "map")
})

/** The flags that determine a run, apart from those of its nodes. */
const settingsOf = (given: ParsedFlags) =>
  Struct.omit(given, [
    "node",
    "challenge",
    "vary",
    "jobs",
    "explain",
    "script",
    "shrink",
    "out",
    "force",
    "json",
    "csv",
    "show"
  ])

/** The run of a JSON script. */
const fromScript = Effect.fnUntraced(function* (
  given: ParsedFlags,
  folder: string | undefined,
  path: string,
  { script, workload }: { readonly script: Script.Script; readonly workload: Programs.WorkloadName }
) {
  yield* ScenarioFlags.refuseBesideScript(yield* ScenarioFlags.changed(described, settingsOf(given)), workload)
  const scenario = yield* Effect.mapError(toSimulated(script), ({ message }) => Process.usage(`--script: ${message}`))
  yield* Memory.ensureEnough(scenario, undefined)
  const written = Vary.writtenNames(given.vary)
  const node = yield* SavedSettings.restore(script, given.node, written)
  const { replayCommand } = yield* SimulatedSubject.make(workload, node, written)
  const job: Job = {
    ...SimulatedSubject.jobOf(workload, node, scenario, script.nodes),
    command: replayCommand(path),
    explain: Option.toArray(given.explain),
    folder
  }
  const subject = subjectOf({ ...given, node }, workload)
  const planned: Planned = { jobOf: () => job, command: job.command, subject, folder, note: Programs.note(workload) }
  return planned
})

/** The runs that the flags describe, with consecutive seeds. `--script` may add a list of actions. */
const fromFlags = Effect.fnUntraced(function* (given: ParsedFlags, folder: string | undefined, challenge?: Goal) {
  const { explain, node, script } = given
  const { failure_timeout, publish, random_names, runs, workload, zone_latency, zones, ...settings } = settingsOf(given)
  if (Option.isSome(explain) && workload !== "broadcast") {
    return yield* Process.usage(`--explain: works only with the workload broadcast, not with ${workload}`)
  }
  if (Option.isSome(script) && workload !== "broadcast" && workload !== "map") {
    return yield* Process.usage(`--script: works only with the workloads broadcast and map, not with ${workload}`)
  }
  const { quiet, request_timeout } = defaults
  const base: Scenario.Scenario = {
    ...settings,
    ...(yield* ScenarioFlags.zonesOf({ zones, zone_latency })),
    ...(challenge && { concurrency: challenge.clientsPerNode * challenge.node_count }),
    ...(publish && { publish }),
    ...(random_names && { random_names }),
    ...(failure_timeout !== FailureTimeout.defaultMs && { failure_timeout }),
    request_timeout,
    quiet,
    faults: []
  }
  const lines = Option.isSome(script) ? yield* ScriptFile.read(script.value) : []
  const scripted = yield* Effect.mapError(applyScript(base, lines), ({ message }) =>
    Process.usage(`--script: ${message}`)
  )
  if (workload !== "broadcast" && (scripted.requests ?? []).length > 0) {
    return yield* Process.usage(`--script: the workload ${workload} has no broadcast`)
  }
  yield* Effect.mapError(Validation.validate(scripted, NodeNames.of(scripted)), ({ message }) => Process.usage(message))
  const gossipSettings = Settings.change(Settings.profiles[node.profile], node.settings)
  yield* Memory.ensureEnough(base, workload === "broadcast" ? gossipSettings : undefined)
  const localDefaults = yield* nodeDefaults
  const extraFlags = Option.toArray(script).map((path) => ["script", path] as const)
  const second = challenge && secondRunOf(challenge)
  const runOf = (scenario: Scenario.Scenario, goal: Challenge | undefined) => ({
    scenario,
    command: reproCommand(scenario, node, workload, localDefaults, extraFlags, goal)
  })
  const jobOf = (index: number): Job => {
    const scenario = { ...scripted, seed: given.seed + index }
    return {
      workload,
      ...runOf(scenario, challenge),
      node: publish ? { ...node, publish } : node,
      challenge,
      secondRun: second && runOf({ ...scenario, nemesis: second.nemesis }, second),
      explain: Option.toArray(explain),
      folder: folder === undefined ? undefined : Folder.pathOfRun(folder, runs === 1, scenario.seed)
    }
  }
  // The playground has no zones.
  const note =
    Option.isSome(script) && workload === "broadcast" && zones === undefined
      ? [`In the playground: #${fragmentOf(scripted, node, lines)}`, ""]
      : Programs.note(workload)
  const subject = subjectOf(given, workload)
  const planned: Planned = { jobOf, command: `${jobOf(0).command} --runs ${runs}`, subject, folder, note }
  return planned
})

/** The flags of a challenge that only `test` has. */
const isOnlyOfTest = (flag: string): boolean => /^--(?:concurrency|consistency-models) /.test(flag)

/** The flags of `simulate` alone that leave a challenge intact. */
const intactFlags = ["explain", "failure-timeout", "profile", "peers", ...Settings.names.map(flagOf)]

/** The runs of a challenge. */
const fromChallenge = Effect.fnUntraced(function* (given: ParsedFlags, folder: string | undefined, named: Challenge) {
  const { node_count } = named
  const goal = yield* ChallengeFlag.toGoal(named, {
    written: Vary.writtenNames(given.vary),
    given,
    fixed: { node_count },
    intact: intactFlags,
    formatPlain: (words) =>
      [`${Process.executablePath()} simulate`, ...words.filter((word) => !isOnlyOfTest(word))].join(" ")
  })
  return yield* fromFlags({ ...given, ...ChallengeFlag.settingsOf(goal), node_count }, folder, goal)
})

/** Validates a command line, and plans its runs. They write their files into `folder`. */
const plan = Effect.fnUntraced(function* (given: ParsedFlags, folder: string | undefined) {
  const [challenge] = given.challenge
  if (challenge !== undefined) return yield* fromChallenge(given, folder, challenge)
  const path = Option.getOrUndefined(given.script)
  const recorded = path === undefined ? undefined : yield* ScriptFile.readJson(path, Programs.workloads)
  return yield* path === undefined || recorded === undefined
    ? fromFlags(given, folder)
    : fromScript(given, folder, path, recorded)
})

const gossipCondition =
  "Gossip is used only by the workloads broadcast, g-set, map and the counters. " +
  "--publish replaces their forwarding and meetings"

const docs = [
  ...Object.values(described),
  ...[NodeFlags.profile, NodeFlags.peers, ...Object.values(NodeFlags.settings)].map((doc) => ({
    ...doc,
    description: `${doc.description}. ${gossipCondition}`
  }))
]

/** Executes and prints the runs, or with `--shrink` the first that fails. */
const execute = Effect.fnUntraced(function* (given: ParsedFlags) {
  const { force, jobs, json: isJson, runs, show, shrink, vary } = given
  const format = yield* OutputFlags.check(given)
  const folder = Option.getOrUndefined(given.out)
  const implied = yield* ChallengeFlag.toParameters(given)
  const { all, origin } = yield* Vary.plan(
    { command: "simulate", config: flags, docs, given, vary, implied, args: [], runs, folder },
    plan
  )
  yield* FaultFlags.checkVariants(vary, all)
  const { jobOf, note } = Arr.getUnsafe(all, 0)
  if (folder !== undefined) yield* Folder.prepare(folder, force)
  const { node, workload } = jobOf(0)
  if (shrink) {
    const subject = yield* SimulatedSubject.make(workload, node)
    const tried = withSecondRuns(jobOf, runs)
    const scriptOf = (index: number) => Script.fromScenario(workload, tried.jobOf(index).scenario, jobOf(0).nodes)
    yield* Searches.shrinkFirstFailure(subject, { folder, isJson, jobs, runs: tried.runs, scriptOf })
  }
  const { start } = yield* Simulator
  yield* Runs.execute(all, {
    runs,
    start,
    threads: jobs,
    time: "virtual",
    note:
      all.length === 1 && vary.texts.length === 0
        ? note
        : Arr.dedupe(all.map((series) => series.jobOf(0).workload)).flatMap(Programs.note),
    format,
    show,
    folder,
    origin
  })
})

/** The subcommand. */
export const simulate = Command.make("simulate", flags, (given) =>
  execute(given).pipe(
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Runs a cluster of nodes in one process in virtual time and checks it as Maelstrom does. " +
      "Exit code 0 if every run is valid and complete and within the limits of its --challenge, 1 if not, 3 if files cannot be written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} simulate --latency 50 --nemesis crash --out run`,
      description: "A run in which nodes crash, with an HTML report in the folder run"
    },
    {
      command: `${Process.executablePath()} simulate --latency 50 --runs 20 --jobs 4`,
      description: "Twenty seeds in a table, on four cores"
    },
    {
      command: `${Process.executablePath()} simulate --latency 50 --vary fanout=1,2,3 --runs 10`,
      description: "Three values of K, compared on the same ten seeds"
    }
  ])
)
