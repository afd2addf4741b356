/**
 * `simulate`: a cluster of nodes under a scenario, and the verdict on it.
 */
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Schema from "effect/Schema"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Range from "../../text/Range.ts"
import * as Settings from "../../gossip/Settings.ts"
import { Value } from "../../protocol/Value.ts"
import * as Address from "../../harness/playground/Address.ts"
import { flagOf } from "../../harness/playground/Flags.ts"
import { applyScript } from "../../harness/playground/Script.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Flags from "../Flags.ts"
import * as Folder from "../output/Folder.ts"
import { type Job, Simulator } from "../runs/Job.ts"
import * as Memory from "../runs/Memory.ts"
import * as Node from "../Node.ts"
import * as Process from "../Process.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import * as Runs from "../runs/Runs.ts"
import * as ScenarioFlags from "../input/ScenarioFlags.ts"
import * as ScriptFile from "../input/ScriptFile.ts"

const { defaults } = Scenario

const { shared } = ScenarioFlags

const decodeJsonText = Schema.decodeUnknownEffect(Schema.fromJsonString(Value))

/** The flags besides those of the nodes. */
export const described = {
  workload: ScenarioFlags.workload(Programs.workloads, "broadcast"),
  node_count: ScenarioFlags.numeric("node_count", "How many nodes"),
  rate: shared.rate,
  time_limit: ScenarioFlags.numeric(
    "time_limit",
    `For how many seconds clients work; ${defaults.quiet / 1000} s of quiet and a last read on every node follow`
  ),
  latency: shared.latency,
  latency_dist: shared.latency_dist,
  scatter: ScenarioFlags.numeric(
    "scatter",
    "How long the turn of a node takes in which it writes, in ms in the mean; all nodes share one machine, unless the network is ideal"
  ),
  topology: shared.topology,
  network: ScenarioFlags.choice(
    "network",
    Scenario.networks,
    defaults.network,
    "How messages arrive: in one inbox a node, where a message holds up those behind it, or each on its own"
  ),
  service_faults: Flags.toggle(
    "service-faults",
    "Lets the network's faults affect seq-kv, lin-kv, lww-kv and lin-tso too; each shares the connection of a random node"
  ),
  publish: Flags.toggle(
    "publish",
    "Spreads values as serve does over NATS: each is published once to all, and a fault may keep a publish from some nodes only"
  ),
  nemesis: ScenarioFlags.nemesis(Scenario.faults),
  nemesis_interval: shared.nemesis_interval,
  loss_rate: shared.loss_rate,
  duplicate_rate: shared.duplicate_rate,
  clock_offset: ScenarioFlags.numeric(
    "clock_offset",
    "The most that the fault clock makes a clock fast or slow, in ms"
  ),
  sync_time: ScenarioFlags.numeric(
    "sync_time",
    "The most that a disk takes to sync, in ms; how long is drawn anew each time, and nodes have disks if they may crash"
  ),
  timer_lateness: ScenarioFlags.numeric(
    "timer_lateness",
    "The most that a timer of a node is late, in ms; how late is drawn anew each time"
  ),
  clock_skew: ScenarioFlags.numeric(
    "clock_skew",
    "The most that a node's clock is fast or slow, in ms; drawn once for each node"
  ),
  availability: shared.availability,
  seed: shared.seed,
  runs: shared.runs,
  jobs: Flags.counted(
    "jobs",
    "How many of the runs are simulated side by side, each on a core",
    Range.integer(1, 256),
    1
  ),
  explain: Flags.free(
    "--explain VALUE",
    "Tells from whom, when and how each node learned this value of a broadcast, or why it did not",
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
  script: Flags.free(
    "--script FILE",
    "Does by hand what this file says to a run of the workload broadcast, a line for each deed, such as 2000 cut-off n4",
    Flags.last(Flag.String("script")).pipe(Flag.withMetavar("file"), Flag.optional)
  ),
  out: ScenarioFlags.out("results, operations, messages (compressed above 10 MB) and a page for the browser"),
  force: shared.force,
  json: shared.json
}

const flags = { node: Flags.node, ...Flags.parsers(described) }

/** What nodes have without flags and variables. */
const usualNode: Readonly<Record<string, unknown>> = { profile: "default", peers: "all" }

/** What nodes have without flags here, where variables may say something else. */
export const nodeHere = Config.all({ profile: Node.config.profile, peers: Node.config.peers }).pipe(
  Effect.orElseSucceed((): typeof usualNode => ({}))
)

/**
 * The flags of a run of a workload under this scenario on nodes with these options. It leaves out defaults, unless a variable
 * takes their place here.
 */
const flagsOf = (
  { faults: _faults, requests: _requests, ...scenario }: Scenario.Scenario,
  { peers, profile, settings }: Node.Options,
  ofWorkload: Programs.WorkloadName,
  here: typeof usualNode
): ScenarioFlags.Words => {
  const given = { workload: ofWorkload, ...scenario, nemesis: scenario.nemesis.join() }
  const usual: Record<string, unknown> = { workload: "broadcast", ...defaults, nemesis: "" }
  const words = ScenarioFlags.unusual(given, usual).filter(([name]) => name !== "seed")
  const nodeWords = Object.entries({ profile, ...settings, peers }).filter(
    ([name, value]) => value !== undefined && !(value === usualNode[name] && value === here[name])
  )
  return [...words, ...nodeWords, ["seed", scenario.seed]]
}

/** The command that repeats a run; see {@link flagsOf}. */
export const repeat = (
  scenario: Scenario.Scenario,
  node: Node.Options,
  ofWorkload: Programs.WorkloadName = "broadcast",
  here = usualNode,
  more: ScenarioFlags.Words = []
): string => ScenarioFlags.line(`${Process.called()} simulate`, [...flagsOf(scenario, node, ofWorkload, here), ...more])

/** The part of the playground's address after `#` that shows a run of the workload broadcast. */
const addressOf = (scenario: Scenario.Scenario, node: Node.Options, script: ReadonlyArray<string>): string => {
  const words = flagsOf(scenario, node, "broadcast", usualNode).filter(
    ([name, value]) => name !== "seed" || value !== defaults.seed
  )
  return Address.write({
    flags: Object.fromEntries(words.map(([name, value]) => [flagOf(name), String(value)])),
    script
  })
}

/** The subcommand. */
export const simulate = Command.make(
  "simulate",
  flags,
  Effect.fnUntraced(
    function* ({ explain, force, jobs, json, node, out, publish, runs, script, workload: name, ...given }) {
      if (Option.isSome(explain) && name !== "broadcast") {
        const message = `--explain: works only with the workload broadcast, not with ${name}`
        return yield* new Process.UsageError({ message })
      }
      if (Option.isSome(script) && name !== "broadcast") {
        const message = `--script: works only with the workload broadcast, not with ${name}`
        return yield* new Process.UsageError({ message })
      }
      const { quiet, request_timeout } = defaults
      const unattended: Scenario.Scenario = {
        ...given,
        ...(publish && { publish }),
        request_timeout,
        quiet,
        faults: []
      }
      const lines = Option.isSome(script) ? yield* ScriptFile.read(script.value) : []
      const attended = yield* Effect.mapError(
        applyScript(unattended, lines),
        ({ message }) => new Process.UsageError({ message: `--script: ${message}` })
      )
      const settings = Settings.change(Settings.profiles[node.profile], node.settings)
      yield* Memory.suffices(unattended, name === "broadcast" ? settings : undefined)
      const folder = Option.getOrUndefined(out)
      const here = yield* nodeHere
      const more = Option.toArray(script).map((path) => ["script", path] as const)
      const job = (place: number): Job => {
        const scenario = { ...attended, seed: given.seed + place }
        return {
          workload: name,
          scenario,
          node: publish ? { ...node, publish } : node,
          command: repeat(scenario, node, name, here, more),
          explain: Option.toArray(explain),
          folder: folder === undefined ? undefined : Folder.place(folder, runs === 1, scenario.seed)
        }
      }
      if (folder !== undefined) yield* Folder.prepare(folder, force)
      const command = `${job(0).command} --runs ${runs}`
      const { start } = yield* Simulator
      return yield* Runs.execute(job, {
        runs,
        start,
        threads: jobs,
        time: "virtual",
        note: Option.isSome(script)
          ? [`In the playground: #${addressOf(attended, node, lines)}`, ""]
          : Programs.note(name),
        isJson: json,
        folder,
        command
      })
    },
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Runs a cluster of nodes in one process on virtual time and judges it as Maelstrom does. " +
      "Exit code 0 if every run is valid and complete, 1 if not, 3 if files cannot be written."
  ),
  Command.withExamples([
    {
      command: `${Process.called()} simulate --latency 50 --nemesis crash --out run`,
      description: "A run in which nodes crash, and a page about it in the folder run"
    },
    {
      command: `${Process.called()} simulate --latency 50 --runs 20 --jobs 4`,
      description: "Twenty seeds in a table, on four cores"
    }
  ])
)
