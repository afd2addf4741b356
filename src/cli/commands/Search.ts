/**
 * `search`: tries varied runs until one fails, and shrinks that to a small script.
 */
import { availableParallelism } from "node:os"
import * as Clock from "effect/Clock"
import * as Config from "effect/Config"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as Option from "effect/Option"
import * as Predicate from "effect/Predicate"
import * as Record from "effect/Record"
import * as Struct from "effect/Struct"
import * as Argument from "effect/cli/Argument"
import * as Command from "effect/cli/Command"
import type { Unsupported } from "../../harness/drivers/lockstep/Unsupported.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import { unsupportedReason } from "../../harness/drivers/Validation.ts"
import * as Faults from "../../harness/faults/Fault.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import { type State, summarize } from "../../harness/search/Exploration.ts"
import * as LoadGuard from "../../harness/search/LoadGuard.ts"
import * as Script from "../../harness/search/Script.ts"
import * as SearchText from "../../harness/search/SearchText.ts"
import * as Swarm from "../../harness/search/Swarm.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as Settings from "../../node/api/Settings.ts"
import * as FaultFlags from "../flags/FaultFlags.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeFlags from "../flags/NodeFlags.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import { described } from "../flags/SearchFlags.ts"
import * as TestFlags from "../flags/TestFlags.ts"
import * as Bin from "../input/Bin.ts"
import type * as Node from "../node/Node.ts"
import * as Folder from "../output/Folder.ts"
import * as Process from "../Process.ts"
import * as Program from "../runs/Program.ts"
import * as ProgramSubject from "../runs/ProgramSubject.ts"
import * as Searches from "../runs/Searches.ts"
import * as SimulatedSubject from "../runs/SimulatedSubject.ts"

const flags = {
  node: NodeFlags.options,
  ...Flags.parsers(described),
  args: Argument.String("args").pipe(
    Argument.withDescription("Arguments for the program; they follow --"),
    Argument.variadic()
  )
}

type ParsedFlags = Command.Command.Config.Infer<typeof flags>

/** Fails if the nodes cannot have one of these kinds of fault. */
const checkFaults = (nemesis: ReadonlyArray<Faults.Kind>, hasBin: boolean) => {
  const kinds: ReadonlyArray<Faults.Kind> = hasBin ? Faults.lockstepKinds : Faults.kinds
  const other = nemesis.find((kind) => !kinds.includes(kind))
  return other === undefined
    ? Effect.void
    : Process.usage(
        `--nemesis: ${other} is not a fault ${hasBin ? "with" : "without"} --bin; those are ${kinds.join(", ")}`
      )
}

/**
 * Fails if a flag of the simulated nodes was given. The corresponding environment variables are allowed, because a
 * program inherits them.
 */
const refuseNodeFlags = Effect.fnUntraced(function* ({ peers, profile, settings }: Node.Options) {
  const withoutFlags: Readonly<Record<string, unknown>> = {
    ...(yield* SimulatedSubject.nodeDefaults),
    ...(yield* Effect.orElseSucceed(Config.all(Settings.config), () => ({})))
  }
  const given = Object.entries({ profile, ...settings, peers }).find(([name, value]) => value !== withoutFlags[name])
  if (given !== undefined) return yield* Process.usage(`--${flagOf(given[0])}: works only without --bin`)
})

/** The flags that work only with `--bin`. */
const programFlags = [
  "real_time",
  "lockstep",
  "consistency_models",
  "key_count",
  "max_txn_length",
  "max_writes_per_key"
] as const

/** The numeric flags that fix a setting for all runs. */
const numberFlags = [
  "node_count",
  "rate",
  "time_limit",
  "latency",
  "nemesis_interval",
  "loss_rate",
  "duplicate_rate",
  "availability"
] as const

/** Fails if flags contradict each other. */
const checkFlags = Effect.fnUntraced(function* (given: ParsedFlags) {
  const { args, bin, nemesis, node_count, publish } = given
  yield* checkFaults(nemesis, bin !== undefined)
  const pinned = numberFlags.filter((name) => given[name] !== undefined)
  yield* FaultFlags.check(pinned, nemesis)
  const [unsupported] = nemesis.flatMap((kind) => unsupportedReason(kind, { publish }) ?? [])
  if (unsupported !== undefined) return yield* Process.usage(`--nemesis: ${unsupported}`)
  const clients = given.concurrency === undefined ? undefined : TestFlags.parseConcurrency(given.concurrency)
  if (clients?.isPerNode === false && clients.count < (node_count ?? 1)) {
    return yield* Process.usage("--concurrency: is less than --node-count, but every node needs a client")
  }
  if (bin === undefined) {
    const [[name] = []] = yield* ScenarioFlags.changed(described, Struct.pick(given, programFlags))
    if (name === undefined && args.length === 0) return
    return yield* Process.usage(
      `${name === undefined ? "arguments are" : `--${flagOf(name)} is`} for a program; name it with --bin`
    )
  }
  if (publish) return yield* Process.usage("--publish: works only without --bin")
  if (given.real_time && (given.virtual_time || given.lockstep || nemesis.includes("clock"))) {
    return yield* Process.usage("--real-time: excludes --virtual-time, --lockstep and the fault clock")
  }
  yield* refuseNodeFlags(given.node)
})

/** The space of scenarios that the search chooses from, given the settings that the flags fix. */
const spaceOf = (given: ParsedFlags): Swarm.Space<Faults.Kind> => {
  const { latency_dist, nemesis, publish, seed, service_faults, topology, workload } = given
  const clients = given.concurrency === undefined ? undefined : TestFlags.parseConcurrency(given.concurrency)
  const fixed: Swarm.Settings = {
    ...Record.filter(Struct.pick(given, numberFlags), Predicate.isNumber),
    ...(clients?.isPerNode === false && { concurrency: clients.count }),
    ...(latency_dist !== undefined && { latency_dist }),
    ...(topology !== undefined && { topology }),
    ...(publish && { publish }),
    service_faults
  }
  return { workload, fixed, nemesis, seed, clientsPerNode: clients?.isPerNode === true ? clients.count : undefined }
}

/** The script of the run with this index. */
const drawScript = ({ bin, workload }: ParsedFlags, space: Swarm.Space<Faults.Kind>, index: number) => {
  const scenario = Swarm.draw(space, index)
  if (bin === undefined || !Swarm.usesTestDefaults(index)) return Script.fromScenario(workload, scenario)
  // As in `test`, each type of request must succeed at least once. That is waived if the run was shortened, or has so
  // few requests that correct nodes could fail by chance.
  const isCut = scenario.time_limit < (space.fixed.time_limit ?? TestFlags.defaultTimeLimitMs)
  const allow_inconclusive = isCut || Swarm.hasFewRequests(scenario)
  return Script.fromScenario(workload, { ...scenario, allow_inconclusive })
}

/** The options of one stage of a search. A search has a second stage if it falls back from virtual to real time. */
interface Stage extends Pick<Searches.Options, "from" | "onProgress"> {
  readonly space: Swarm.Space<Faults.Kind>
  readonly defaultJobs: number
  readonly startedAt: number
}

/** Searches a subject in what is left of the budget, and prints the result. */
const execute = Effect.fnUntraced(function* <E, R>(given: ParsedFlags, subject: Searches.Subject<E, R>, stage: Stage) {
  const { defaultJobs, space, startedAt, ...progress } = stage
  const { budget, json, nemesis, runs } = given
  const { clientsPerNode, fixed } = space
  const printTally = (state: State) =>
    Console.log(
      json
        ? JSON.stringify({ found: false, ...summarize(state, nemesis), overload: state.caveats.overload?.text })
        : SearchText.formatTally(state, nemesis).join("\n")
    )
  const budgetMs = budget === undefined ? (runs === undefined ? Searches.defaultBudgetMs : Infinity) : 1000 * budget
  const tally = yield* Searches.execute(subject, {
    ...progress,
    scriptOf: (index) => drawScript(given, space, index),
    conditions: (index) => ({
      fixed: { ...fixed, clientsPerNode },
      draw: ({ clientsPerNode: perNode, ...settings }) =>
        drawScript(given, { ...space, fixed: settings, clientsPerNode: perNode }, index)
    }),
    fixedOf: ({ nodes }) =>
      clientsPerNode === undefined ? fixed : { ...fixed, concurrency: clientsPerNode * nodes.length },
    budget: { runs: runs ?? Infinity, timeMs: startedAt + budgetMs - (yield* Clock.currentTimeMillis) },
    shrinkMs: Math.max(Searches.defaultBudgetMs, 1000 * (budget ?? 0)),
    jobs: given.jobs ?? defaultJobs,
    folder: Option.getOrUndefined(given.out),
    isJson: json,
    nemesis,
    printTally
  })
  // At least one run must end in this stage. After a fallback to real time, the earlier runs are not enough: they did
  // not test the behaviour that virtual time could not run.
  if (tally.runs === (stage.from?.tally.runs ?? 0)) {
    const time = stage.from === undefined ? "" : " in real time"
    return yield* new Process.NoResult({ message: `the budget was spent before the first run${time} ended` })
  }
  if (tally.succeeded === 0) {
    return yield* new Process.NoResult({
      message: "no request succeeded in any run; to see why, try test with the same flags"
    })
  }
  if (given.bin !== undefined && tally.inconclusive === tally.runs) {
    return yield* new Process.NoResult({
      message: "no run could be judged in full; to see why, try test with the same flags"
    })
  }
})

/** The line that says why a search is in real time, and what to change to use virtual time. */
const explainRealTime = ({ advice, reason, subject }: Unsupported, { lockstep, nemesis }: ParsedFlags): string =>
  [
    `${subject} ${reason}, so the search is in real time${nemesis.includes("clock") ? ", without the fault clock" : ""}.`,
    ...(lockstep ? [`Hint: ${Bin.lockstepAdvice}.`] : advice === undefined ? [] : [`For virtual time, ${advice}.`])
  ].join(" ")

/** Searches a program: in virtual time for as long as that can run it, and otherwise in real time. */
const searchProgram = Effect.fnUntraced(function* (given: ParsedFlags, bin: string, startedAt: number) {
  const workload = Workloads.names.find((known) => known === given.workload)
  if (workload === undefined) return yield* Process.usage(`--workload: ${given.workload} works only without --bin`)
  const located = yield* Program.locate(bin, given.args)
  const subjectOf = (program: Program.Program) =>
    ProgramSubject.make(program, { workload, options: TestFlags.workloadOptionsOf(given) })
  const drawn = spaceOf(given)
  const space = {
    ...drawn,
    fixed: { ...drawn.fixed, quiet: Program.quietMs(workload), sync_time: Scenario.defaults.sync_time }
  }
  const inRealTime = (from?: State) =>
    execute(given, subjectOf(located), {
      from,
      space: { ...space, nemesis: space.nemesis.filter((kind) => kind !== "clock") },
      defaultJobs: LoadGuard.defaultJobs(),
      startedAt
    })
  if (given.real_time) return yield* Effect.andThen(Program.checkForRealTime(located), inRealTime())
  let reached: State | undefined
  const onProgress = (state: State) => (reached = state)
  const fallBack = Effect.fnUntraced(function* (unsupported: Unsupported) {
    if (given.virtual_time || (yield* Bin.adviseOnWebAssembly(bin)) !== undefined) return yield* unsupported
    yield* Console.error(explainRealTime(unsupported, given))
    yield* inRealTime(reached)
  })
  yield* Program.inVirtualTime(located, given.lockstep).pipe(
    Effect.flatMap((program) =>
      execute(given, subjectOf(program), { space, defaultJobs: availableParallelism(), startedAt, onProgress })
    ),
    Effect.scoped,
    Effect.catchTag("Unsupported", fallBack)
  )
})

/** The subcommand. */
export const search = Command.make(
  "search",
  flags,
  Effect.fnUntraced(
    function* (given) {
      const startedAt = yield* Clock.currentTimeMillis
      yield* checkFlags(given)
      if (Option.isSome(given.out)) yield* Folder.prepare(given.out.value, given.force)
      if (given.bin !== undefined) return yield* searchProgram(given, given.bin, startedAt)
      const subject = yield* SimulatedSubject.make(given.workload, given.node)
      yield* execute(given, subject, { space: spaceOf(given), defaultJobs: availableParallelism(), startedAt })
    },
    Effect.catchTag("Unsupported", ({ message }) => new Process.NoResult({ message })),
    Effect.tapErrorTag(["NotWritten", "NotFinished"], ({ message }) => Console.error(`maelstrom-gossip: ${message}`))
  )
).pipe(
  Command.withDescription(
    "Tries runs of varied size, load and faults until one fails, and shrinks it to a small script. It takes any executable, and uses virtual time where it can. " +
      "Exit code 1 if it found one, 0 if not, 3 if it cannot tell or files cannot be written."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} search -w broadcast --bin ./node.py --nemesis partition,loss --out bug`,
      description: "The smallest failing run of your node, in bug/script.json"
    },
    {
      command: `${Process.executablePath()} search -w g-set --nemesis partition,crash --runs 1000`,
      description: "A thousand runs of the nodes of simulate"
    }
  ])
)
