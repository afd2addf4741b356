/**
 * `search`: tries varied runs until one fails, and shrinks that to a small script.
 */
import { availableParallelism } from "node:os"
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import * as Flag from "effect/cli/Flag"
import * as Settings from "../../node/gossip/Settings.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import { unsupportedReason } from "../../harness/drivers/Validation.ts"
import * as Faults from "../../harness/faults/Fault.ts"
import { flagOf, msPerUnit } from "../../harness/playground/Flags.ts"
import * as Programs from "../../harness/programs/Programs.ts"
import type { Tally } from "../../harness/search/Exploration.ts"
import * as Script from "../../harness/search/Script.ts"
import * as SearchText from "../../harness/search/SearchText.ts"
import * as Swarm from "../../harness/search/Swarm.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Range from "../../node/text/Range.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeFlags from "../flags/NodeFlags.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import type * as Node from "../node/Node.ts"
import * as Folder from "../output/Folder.ts"
import * as Process from "../Process.ts"
import * as Program from "../runs/Program.ts"
import * as ProgramSubject from "../runs/ProgramSubject.ts"
import * as Searches from "../runs/Searches.ts"
import * as SimulatedSubject from "../runs/SimulatedSubject.ts"

const { shared } = ScenarioFlags

/** A number whose default is not a constant. */
const optionalNumber = (
  name: string,
  description: string,
  range: Range.Range,
  defaultText: string
): Flags.Described<number | undefined> => ({
  flag: `--${flagOf(name)}`,
  description,
  accepts: Range.describe(range),
  defaultText,
  parser: Flags.number(flagOf(name), range).pipe(
    Flag.map((value) => value * (msPerUnit[name] ?? 1)),
    Flag.withDefault(undefined),
    Flag.withDescription(`${description}. ${Range.describe(range)} (${defaultText})`)
  )
})

/** A setting that each run draws, unless the flag fixes it. */
const drawn = (name: string, description: string, range: Range.Range) =>
  optionalNumber(name, description, range, "drawn")

const drawnChoice = <const Names extends ReadonlyArray<string>>(name: string, description: string, names: Names) => ({
  ...Flags.describe(`--${name}`, description, Flags.last(Flag.Literals(name, names)).pipe(Flag.withDefault(undefined))),
  accepts: Flags.codes(names),
  defaultText: "drawn"
})

/** The flags, apart from those of the simulated nodes. */
export const described = {
  workload: ScenarioFlags.workload(Programs.workloads, "broadcast"),
  bin: Flags.describe(
    "--bin FILE",
    "The program that each node runs, as for test --virtual-time; without it, the nodes of simulate",
    Flags.optionalText("bin", "file")
  ),
  lockstep: Flags.toggle("lockstep", "The program speaks the lock-step protocol itself"),
  nemesis: ScenarioFlags.nemesis([...Faults.kinds, "kill"]),
  budget: optionalNumber(
    "budget",
    "How long to search, in seconds; shrinking may take as long again, and at least 120 s",
    Range.number(0, 1e9),
    "120, or no limit with --runs"
  ),
  runs: optionalNumber("runs", "The most runs to try", Range.integer(1, 1e9), "no limit"),
  jobs: optionalNumber("jobs", "How many runs are tried in parallel", Range.integer(1, 256), "all cores"),
  seed: ScenarioFlags.numeric("seed", "The seed of the first run"),
  node_count: drawn("node_count", "The number of nodes", Range.integer(1, 100)),
  concurrency: drawn("concurrency", "The number of clients, in total", Range.integer(1, 99_999)),
  rate: drawn("rate", "Client requests per second, in total", Scenario.ranges.rate),
  time_limit: drawn("time_limit", "The duration of each run's workload, in seconds", Range.number(0.001, 86_400)),
  latency: drawn("latency", "The mean latency between nodes in ms", Scenario.ranges.latency),
  latency_dist: drawnChoice("latency-dist", "The latency distribution", Scenario.latencyDistributions),
  topology: drawnChoice("topology", "The topology that is suggested to the nodes", Scenario.topologies),
  nemesis_interval: drawn("nemesis_interval", "The mean duration of a fault, in seconds", Range.number(0.001, 86_400)),
  availability: shared.availability,
  service_faults: shared.service_faults,
  publish: Flags.toggle("publish", "Without --bin: spreads values as serve does over NATS"),
  consistency_models: Flags.describe(
    "--consistency-models",
    "With --bin: the models that transactions must satisfy, as for test",
    Flag.withDefault(ScenarioFlags.consistencyModels, undefined)
  ),
  out: ScenarioFlags.out("script.json, the page and the other files of the shrunk run"),
  force: shared.force,
  json: Flags.toggle("json", "Prints the result as one JSON object")
}

const flags = {
  node: NodeFlags.options,
  ...Flags.parsers(described),
  args: Argument.String("args").pipe(
    Argument.withDescription("Arguments for the program; they follow --"),
    Argument.variadic()
  )
}

const refuse = (message: string) => new Process.UsageError({ message })

/** Fails if the nodes cannot have one of these kinds of fault. */
const checkFaults = (nemesis: ReadonlyArray<Faults.Kind>, hasBin: boolean) => {
  const kinds: ReadonlyArray<Faults.Kind> = hasBin ? Faults.lockstepKinds : Faults.kinds
  const other = nemesis.find((kind) => !kinds.includes(kind))
  return other === undefined
    ? Effect.void
    : refuse(`--nemesis: ${other} is not a fault ${hasBin ? "with" : "without"} --bin; those are ${kinds.join(", ")}`)
}

/** Fails if a flag of the simulated nodes was given. Their variables are allowed, because a program inherits them. */
const refuseNodeFlags = Effect.fnUntraced(function* ({ peers, profile, settings }: Node.Options) {
  const withoutFlags: Readonly<Record<string, unknown>> = {
    ...(yield* SimulatedSubject.nodeDefaults),
    ...(yield* Effect.orElseSucceed(Config.all(Settings.config), () => ({})))
  }
  const given = Object.entries({ profile, ...settings, peers }).find(([name, value]) => value !== withoutFlags[name])
  if (given !== undefined) return yield* refuse(`--${flagOf(given[0])}: works only without --bin`)
})

/** The subject for `--bin`, and the quiet period that `test` gives its workload. */
const prepareProgram = Effect.fnUntraced(function* (
  given: Pick<Program.Program, "args" | "bin" | "speaksLockstep"> & Pick<Program.Run, "options">,
  name: string
) {
  const workload = Workloads.names.find((known) => known === name)
  if (workload === undefined) return yield* refuse(`--workload: ${name} works only without --bin`)
  const program = yield* Effect.mapError(
    Program.inVirtualTime(yield* Program.locate(given.bin, given.args), given.speaksLockstep),
    ({ message }) => new Process.NoResult({ message })
  )
  return {
    subject: ProgramSubject.make(program, { options: given.options, workload }),
    quiet: Program.quietMs(workload)
  }
})

/** The subcommand. */
export const search = Command.make(
  "search",
  flags,
  Effect.fnUntraced(
    function* ({ args, bin, budget, consistency_models, force, jobs, json, lockstep, nemesis, node, out, ...rest }) {
      const { latency_dist, publish, runs, seed, service_faults, topology, workload, ...numbers } = rest
      yield* checkFaults(nemesis, bin !== undefined)
      if (bin === undefined && (args.length > 0 || lockstep || consistency_models !== undefined)) {
        return yield* refuse("arguments, --lockstep and --consistency-models are for a program; name it with --bin")
      }
      const [unsupported] = nemesis.flatMap((kind) => unsupportedReason(kind, { publish }) ?? [])
      if (unsupported !== undefined) return yield* refuse(`--nemesis: ${unsupported}`)
      if (bin !== undefined && publish) return yield* refuse("--publish: works only without --bin")
      if (bin !== undefined) yield* refuseNodeFlags(node)
      if (numbers.concurrency !== undefined && !(numbers.concurrency >= (numbers.node_count ?? Infinity))) {
        return yield* refuse("--concurrency: needs a --node-count that is not larger, so that every node has a client")
      }
      const options = consistency_models === undefined ? {} : { consistencyModels: consistency_models }
      const program =
        bin === undefined
          ? undefined
          : yield* prepareProgram({ args, bin, options, speaksLockstep: lockstep }, workload)
      const fixed: Swarm.Settings = {
        ...Record.filter(numbers, Predicate.isNumber),
        ...(latency_dist !== undefined && { latency_dist }),
        ...(topology !== undefined && { topology }),
        ...(publish && { publish }),
        ...(program !== undefined && { quiet: program.quiet, sync_time: Scenario.defaults.sync_time }),
        service_faults
      }
      const folder = Option.getOrUndefined(out)
      if (folder !== undefined) yield* Folder.prepare(folder, force)
      const printTally = (tally: Tally) =>
        Console.log(
          json ? JSON.stringify({ found: false, ...tally }) : SearchText.formatTally(tally, nemesis).join("\n")
        )
      const timeMs = budget === undefined ? (runs === undefined ? Searches.defaultBudgetMs : Infinity) : 1000 * budget
      const plan: Searches.Options = {
        scriptOf: (index) => Script.fromScenario(workload, Swarm.draw({ fixed, nemesis, seed }, index)),
        fixed,
        budget: { runs: runs ?? Infinity, timeMs },
        shrinkMs: Math.max(Searches.defaultBudgetMs, 1000 * (budget ?? 0)),
        jobs: jobs ?? availableParallelism(),
        folder,
        isJson: json,
        onInterrupt: printTally
      }
      if (program !== undefined) return yield* printTally(yield* Searches.execute(program.subject, plan))
      const subject = yield* SimulatedSubject.make(workload, node)
      yield* printTally(yield* Searches.execute(subject, plan))
    },
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`)),
    Effect.scoped
  )
).pipe(
  Command.withDescription(
    "Tries runs of varied size, load and faults in virtual time until one fails, and shrinks it to a small script. " +
      "Exit code 1 if it found one, 0 if not, 3 if the nodes cannot be run or files cannot be written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} search -w broadcast --bin ./node.py --nemesis partition,loss,kill --out bug`,
      description: "The smallest failing run of your node, in bug/script.json"
    },
    {
      command: `${Process.executablePath()} search -w g-set --nemesis partition,crash --runs 1000`,
      description: "A thousand runs of the nodes of simulate"
    }
  ])
)
