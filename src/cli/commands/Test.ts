/**
 * `test`: runs executables in any language as a cluster, and checks the history.
 */
import { availableParallelism } from "node:os"
import * as Arr from "effect/Array"
import * as Console from "effect/Console"
import * as Effect from "effect/Effect"
import * as FileSystem from "effect/FileSystem"
import * as Option from "effect/Option"
import * as Record from "effect/Record"
import type { Scope } from "effect/Scope"
import * as Struct from "effect/Struct"
import * as Argument from "effect/cli/Argument"
import type { CliError } from "effect/cli/CliError"
import * as Command from "effect/cli/Command"
import * as Divergence from "../../harness/drivers/lockstep/Divergence.ts"
import * as Scenario from "../../harness/drivers/Scenario.ts"
import * as Validation from "../../harness/drivers/Validation.ts"
import { isPassed } from "../../harness/checker/Judgement.ts"
import type { Goal } from "../../harness/challenge/Pass.ts"
import { type Challenge, secondRunOf } from "../../harness/challenge/Table.ts"
import type { History } from "../../harness/history/History.ts"
import * as LoadGuard from "../../harness/search/LoadGuard.ts"
import * as Script from "../../harness/search/Script.ts"
import * as Workloads from "../../harness/workload/Workloads.ts"
import * as ChallengeFlag from "../flags/ChallengeFlag.ts"
import * as FaultFlags from "../flags/FaultFlags.ts"
import * as Flags from "../flags/Flags.ts"
import * as NodeNameFlags from "../flags/NodeNameFlags.ts"
import * as OutputFlags from "../flags/OutputFlags.ts"
import * as ScenarioFlags from "../flags/ScenarioFlags.ts"
import * as TestFlags from "../flags/TestFlags.ts"
import * as Bin from "../input/Bin.ts"
import * as ScriptFile from "../input/ScriptFile.ts"
import * as Folder from "../output/Folder.ts"
import * as NetLog from "../output/NetLog.ts"
import * as NodeLogs from "../output/NodeLogs.ts"
import * as Process from "../Process.ts"
import * as Job from "../runs/Job.ts"
import * as Program from "../runs/Program.ts"
import * as ProgramSubject from "../runs/ProgramSubject.ts"
import * as Runs from "../runs/Runs.ts"
import * as Searches from "../runs/Searches.ts"
import * as Vary from "../flags/Vary.ts"
import type * as Printer from "../runs/Printer.ts"
import { flagOf } from "../../node/text/FlagNames.ts"
import { quote } from "../../node/text/Shell.ts"

const flags = {
  ...Flags.parsers(TestFlags.described),
  ignored: TestFlags.ignored,
  args: Argument.String("args").pipe(
    Argument.withDescription("Arguments for the nodes; they follow --"),
    Argument.variadic()
  )
}

type ParsedFlags = Command.Command.Config.Infer<typeof flags>

/** The flags whose values are copied unchanged into the scenario. */
const scenarioFlags = [
  "time_limit",
  "rate",
  "latency",
  "latency_dist",
  "topology",
  "network",
  "nemesis",
  "nemesis_interval",
  "loss_rate",
  "duplicate_rate",
  "service_faults",
  "availability"
] as const

/** The flags that determine a run, apart from its nodes and its seed. */
const settingFlags = [
  "workload",
  ...scenarioFlags,
  "zones",
  "zone_latency",
  "concurrency",
  "consistency_models",
  "key_count",
  "max_txn_length",
  "max_writes_per_key"
] as const

const needsVirtualTime = "which needs --virtual-time; in real time, test cannot set the clock of a process"

/** The runs of a command. */
interface Series {
  /** The run with this index, from 0, and the command that repeats it. */
  readonly runAt: (index: number) => Program.Run & { readonly command: string }
  /** The command that repeats all runs. */
  readonly command: string
}

/** The runs that the flags describe, with consecutive seeds. */
const fromFlags = Effect.fnUntraced(function* (given: ParsedFlags, program: Program.Program, challenge?: Challenge) {
  const { flags: nodeFlags, names: nodes } = yield* NodeNameFlags.resolve(given)
  const settings = yield* ScenarioFlags.changed(TestFlags.described, Struct.pick(given, settingFlags))
  const runFlags = [...FaultFlags.omitIdle(settings, given.nemesis), ...nodeFlags]
  const commandOf = (...more: ScenarioFlags.FlagValues) =>
    Program.formatCommand(program, [...ChallengeFlag.abbreviate(runFlags, challenge), ...more])
  const { workload } = given
  const scenario = {
    ...Scenario.defaults,
    ...Struct.pick(given, scenarioFlags),
    ...(yield* ScenarioFlags.zonesOf(given)),
    node_count: nodes.length,
    quiet: Program.quietMs(workload),
    ...(challenge && { forbid_sharing: true })
  }
  const series: Series = {
    runAt: (index) => ({
      workload,
      options: TestFlags.workloadOptionsOf(given),
      nodes,
      clients: TestFlags.countClients(given.concurrency, nodes.length),
      scenario: { ...scenario, seed: given.seed + index },
      command: commandOf(["seed", given.seed + index])
    }),
    command: commandOf(["seed", given.seed], ["runs", given.runs])
  }
  return series
})

/** The run of a script. */
const fromScript = Effect.fnUntraced(function* (given: ParsedFlags, program: Program.Program, path: string) {
  const read = yield* ScriptFile.readJson(path, Workloads.names)
  if (read === undefined) {
    return yield* Process.usage(`--script: ${path} is not a file with a JSON object, as --out writes it`)
  }
  const { script, workload } = read
  const settings = yield* ScenarioFlags.changed(
    TestFlags.described,
    Struct.pick(given, [...settingFlags, "seed", "runs"])
  )
  yield* ScenarioFlags.refuseBesideScript([...settings, ...(yield* NodeNameFlags.resolve(given)).flags], workload)
  const hasClockFault =
    Validation.faultKinds(Script.toScenario(script)).includes("clock") || (script.clock_skew ?? 0) > 0
  if (hasClockFault && program.launch === undefined)
    return yield* Process.usage(`--script: ${path} has wrong clocks, ${needsVirtualTime}`)
  const options = TestFlags.workloadOptionsOf({ ...given, consistency_models: script.consistency_models })
  const command = Program.formatCommand(program, [
    ["script", path],
    ...(given.tries > 1 ? [["tries", given.tries] as const] : [])
  ])
  const series: Series = { runAt: () => ({ ...Program.runOf(script, workload, options), command }), command }
  return series
})

/** One run of a series, and what to show and keep of it. */
interface ProgramJob extends Program.Run, Omit<Job.Spec, "scenario" | "secondRun" | "workload"> {
  readonly secondRun: Pick<ProgramJob, "command" | "scenario"> | undefined
  readonly program: Program.Program
  /** Whether virtual time repeats it, to check that the nodes are deterministic. */
  readonly isRepeated: boolean
}

const isOnlyRun = ({ challenge, runs, vary }: ParsedFlags): boolean =>
  runs === 1 && vary.texts.length === 0 && challenge.length <= 1

/** How many runs are made at once. The logs of several runs could not be told apart on the terminal. */
const jobsOf = ({ jobs, lockstep, log_net_recv, log_net_send, log_stderr, virtual_time }: ParsedFlags): number =>
  jobs ?? (!(virtual_time || lockstep) || log_stderr || log_net_send || log_net_recv ? 1 : availableParallelism())

/** A run of this many messages is judged and reported within a second or two. */
const maxQuicklyJudged = 50_000

const killableIf = <A, E, R>(condition: boolean, work: Effect.Effect<A, E, R>): Effect.Effect<A, E, R> =>
  condition ? Process.withDefaultSignals(work) : work

/**
 * Whether judging a run is long work, during which a signal may kill the process. Not while other nodes are running.
 */
const isLong = (given: ParsedFlags, { transmissions }: History): boolean =>
  transmissions.length > maxQuicklyJudged && (isOnlyRun(given) || jobsOf(given) === 1)

/** Makes one run and checks it. The logs of its nodes go into `logFolder`. */
const runOnce = Effect.fnUntraced(function* (
  given: ParsedFlags,
  job: ProgramJob,
  logFolder: string | undefined,
  progress: Job.OnProgress
) {
  const { command, program } = job
  const logs = yield* NodeLogs.make(logFolder, job.nodes, given.log_stderr)
  const tap = NetLog.make({ showsSends: given.log_net_send, showsDeliveries: given.log_net_recv })
  const { assess, history } = yield* Program.runUnchecked(program, job, { log: logs.log, progress, tap })
  // Judging blocks the event loop, so a signal handler could not run. Let a signal kill the process instead. The nodes
  // have already ended, so at worst the summary of earlier runs is missing, and unfinished files stay behind.
  const report = yield* killableIf(isLong(given, history) || isOnlyRun(given), Effect.sync(assess))
  return { report, command, job, logFolder, logFiles: yield* logs.written }
}, Effect.scoped)

const perform = Effect.fnUntraced(
  function* (given: ParsedFlags, job: ProgramJob, progress: Job.OnProgress) {
    const { folder } = job
    const fs = yield* FileSystem.FileSystem
    // A second run is kept only if it fails, so until then its logs lie elsewhere.
    const runSecond = Effect.fnUntraced(function* (second: ProgramJob) {
      const logFolder = folder && (yield* fs.makeTempDirectoryScoped({ prefix: "maelstrom-gossip-" }))
      return yield* runOnce(given, second, logFolder, progress)
    })
    const shown = yield* Job.runAll(job, (one, isSecond) =>
      isSecond ? runSecond(one) : runOnce(given, one, folder, progress)
    )
    const { logFiles, logFolder, report } = shown.run
    const divergence = job.isRepeated ? yield* Program.findDivergence(job.program, shown.run.job, report) : undefined
    if (folder !== undefined && logFolder !== undefined && logFolder !== folder) {
      yield* NodeLogs.copy(logFolder, folder)
    }
    const done = yield* killableIf(
      isLong(given, report.history),
      Job.finish(shown, job, { evidence: true, script: {} })
    )
    const files = [...done.files, ...logFiles]
    return divergence === undefined
      ? { ...done, files }
      : { ...done, files, explanation: Divergence.explain(divergence), hasDiverged: true }
  },
  Effect.scoped,
  (effect, _given, { folder = "" }) =>
    Effect.catchTag(effect, "PlatformError", (error) => Folder.notWritten(folder, error))
)

/** Performs a job until it fails, at most `--tries` times. Only the last try is shown and kept. */
const performUntilFailed = Effect.fnUntraced(function* (given: ParsedFlags, job: ProgramJob, progress: Job.OnProgress) {
  for (let count = 1; ; count++) {
    const done = yield* perform(given, job, progress)
    const hasPassed = isPassed(done.outline)
    if (given.tries > 1) yield* Console.error(`Try ${count} of ${given.tries} ${hasPassed ? "passes" : "fails"}.`)
    if (!hasPassed || count === given.tries) return done
  }
})

/** Prints a hint for a program whose nodes never got a request, if the command line may be the reason. */
const hintAtStart = Effect.fnUntraced(function* (program: Program.Program) {
  const hint = yield* Bin.adviseOnStart(program)
  if (hint !== undefined) yield* Console.error(`hint: ${hint}`)
})

/** The program of `--bin`, prepared for real or for virtual time until the scope closes. */
const prepareProgram = Effect.fnUntraced(function* ({
  args,
  bin,
  jobs = 1,
  lockstep,
  nemesis,
  virtual_time
}: ParsedFlags) {
  if (bin === undefined)
    return yield* Process.usage("--bin: is missing; it names the program that each node runs (see --help)")
  const isVirtual = virtual_time || lockstep
  if (!isVirtual && nemesis.includes("clock")) return yield* Process.usage(`--nemesis: has clock, ${needsVirtualTime}`)
  if (!isVirtual && jobs > 1) {
    return yield* Process.usage("--jobs: needs --virtual-time; in real time, runs would slow each other down")
  }
  const located = yield* Program.locate(bin, args)
  if (!isVirtual) return yield* Effect.as(Program.checkForRealTime(located), located)
  return yield* Effect.mapError(
    Program.inVirtualTime(located, lockstep),
    ({ message }) => new Process.NoResult({ message })
  )
})

/** The flags of `test` alone that leave a challenge intact. */
const intactFlags = [
  ["bin", "virtual-time", "lockstep", "test-count", "log-stderr", "log-net-send", "log-net-recv"],
  TestFlags.ignoredNames
].flat()

/** The flags of a command line with those of its challenge. The nodes may have any names, if their number is right. */
const applyChallenge = Effect.fnUntraced(function* (parsed: ParsedFlags, challenge: Challenge) {
  const insertName = (text: string): string => text.replaceAll("{challenge}", challenge.name)
  const given = { ...parsed, bin: parsed.bin && insertName(parsed.bin), args: parsed.args.map(insertName) }
  const { clientsPerNode, consistencyModels = given.consistency_models, node_count } = challenge
  const written = Vary.writtenNames(given.vary)
  const { names } = yield* NodeNameFlags.resolve(given)
  const nodeFlags = Record.keys(NodeNameFlags.described)
  const forNodeFlags = (count: number) => Record.fromIterableWith(nodeFlags, (name) => [name, count])
  const goal = yield* ChallengeFlag.toGoal(challenge, {
    written,
    intact: intactFlags,
    given: {
      ...given,
      ...forNodeFlags(names.length),
      concurrency: TestFlags.countClients(given.concurrency, node_count)
    },
    fixed: {
      ...forNodeFlags(node_count),
      concurrency: clientsPerNode * node_count,
      consistency_models: consistencyModels
    },
    formatPlain: (words) =>
      [
        `${Process.executablePath()} test`,
        ...words,
        `--bin ${quote(given.bin ?? "FILE")}`,
        ...(given.args.length === 0 ? [] : ["--", ...given.args.map(quote)])
      ].join(" ")
  })
  const hasOwnNodes = nodeFlags.some((name) => written.includes(flagOf(name)))
  const applied: ParsedFlags = {
    ...given,
    ...ChallengeFlag.settingsOf(goal),
    node_count: hasOwnNodes ? given.node_count : Option.some(node_count),
    concurrency: `${clientsPerNode}n`,
    consistency_models: consistencyModels
  }
  return { given: applied, goal }
})

/** Validates a command line, and plans its runs. They write their files into `folder`. */
const plan = Effect.fnUntraced(function* (parsed: ParsedFlags, folder: string | undefined) {
  const [challenge] = parsed.challenge
  const { given, goal }: { readonly given: ParsedFlags; readonly goal?: Goal } =
    challenge === undefined ? { given: parsed } : yield* applyChallenge(parsed, challenge)
  const { runs, script, tries } = given
  if (tries > 1 && script === undefined) {
    return yield* Process.usage("--tries: is for --script; --runs tries several seeds")
  }
  const program = yield* prepareProgram(given)
  const { command, runAt } = yield* script === undefined
    ? fromFlags(given, program, goal)
    : fromScript(given, program, script)
  const secondGoal = goal && secondRunOf(goal)
  const second = secondGoal && (yield* fromFlags({ ...given, nemesis: secondGoal.nemesis }, program, secondGoal))
  const jobOf = (index: number): ProgramJob => {
    const run = runAt(index)
    return {
      ...run,
      program,
      challenge: goal,
      secondRun: second?.runAt(index),
      folder: folder && Folder.pathOfRun(folder, runs === 1, run.scenario.seed),
      isRepeated: index === 0
    }
  }
  const subject = {
    settings: program.args.length === 0 ? [] : [program.args.map(quote).join(" ")],
    mayUseTopology: runAt(0).workload === "broadcast"
  }
  const series: Printer.Series<ProgramJob> = { jobOf, command, subject, folder }
  return series
})

/** A single run reports a missing program itself. A comparison would do so only after the runs of other variants. */
const checkExists = Effect.fnUntraced(function* ({ bin }: Program.Program) {
  if (!(yield* Bin.isFile(bin))) return yield* Process.usage(`--bin: there is no such file as ${quote(bin)}`)
})

const shrinkFirstFailure = (given: ParsedFlags, series: Printer.Series<ProgramJob>) => {
  const { jobOf, runs } = Job.withSecondRuns(series.jobOf, given.runs)
  const scriptOf = (index: number) => {
    const { clients, nodes, scenario, workload } = jobOf(index)
    return Script.fromScenario(workload, { ...scenario, concurrency: clients }, nodes)
  }
  const { program } = jobOf(0)
  return Searches.shrinkFirstFailure(ProgramSubject.make(program, jobOf(0)), {
    folder: series.folder,
    isJson: given.json,
    jobs: program.launch === undefined ? LoadGuard.defaultJobs() : 1,
    searchJobs: 1,
    runs: runs * given.tries,
    scriptOf
  })
}

const docs = Object.values(TestFlags.described)

type Failure = CliError | Folder.NotWritten | Process.NoResult | Process.UsageError | Runs.NotRun | Runs.RunFailed

/** Executes and prints the runs, or with `--shrink` the first that fails. */
const execute = Effect.fnUntraced(function* (
  given: ParsedFlags
): Effect.fn.Return<void, Failure, Command.Environment | Scope> {
  const { args, runs, show, vary } = given
  const format = yield* OutputFlags.check(given)
  const folder = Option.getOrUndefined(given.out)
  const implied = yield* ChallengeFlag.toParameters(given)
  const { all, origin } = yield* Vary.plan(
    { command: "test", config: flags, docs, given, vary, implied, args, runs, folder },
    plan
  )
  yield* FaultFlags.checkVariants(vary, all)
  const programs = all.map(({ jobOf }) => jobOf(0).program)
  if (all[0]?.variant !== undefined) yield* Effect.forEach(programs, checkExists)
  if (folder !== undefined) yield* Folder.prepare(folder, given.force)
  if (given.shrink) yield* shrinkFirstFailure(given, Arr.getUnsafe(all, 0))
  let notStarted: Program.Program | undefined
  const run = (job: ProgramJob, progress: Job.OnProgress) =>
    Effect.tap(performUntilFailed(given, job, progress), ({ outline: { failures = [], ops } }) =>
      Effect.sync(() => (notStarted ??= failures.length > 0 && ops === 0 ? job.program : undefined))
    )
  yield* Runs.execute(all, {
    origin,
    folder,
    format,
    show,
    note: [],
    runs,
    start: () => Effect.succeed(run),
    threads: jobsOf(given),
    showsFirstFailure: true,
    time: programs.some(({ launch }) => launch === undefined) ? "real" : "virtual"
  }).pipe(
    Effect.tapErrorTag(["NotRun", "RunFailed"], () =>
      notStarted === undefined ? Effect.void : hintAtStart(notStarted)
    )
  )
})

/** The subcommand. */
export const test = Command.make("test", flags, (given) =>
  execute(given).pipe(
    Effect.tapErrorTag("NotWritten", ({ message }) => Console.error(`maelstrom-gossip: ${message}`)),
    Effect.scoped
  )
).pipe(
  Command.withDescription(
    "Runs executables as the nodes of a cluster and checks them as Maelstrom does. " +
      "Exit code 0 if every run is valid and complete and within the limits of its --challenge, 1 if not, 3 if the nodes cannot be run or files cannot be written. " +
      "In real time, two runs with one seed are similar; with --virtual-time, they are identical."
  ),
  Command.withExamples([
    {
      command: `${Process.executablePath()} test --challenge 3d --bin ./node.py`,
      description: "A challenge of Gossip Glomers, with its limits"
    },
    {
      command: `${Process.executablePath()} test -w echo --bin ./node.py --time-limit 5`,
      description: "Five nodes of your own, in any language"
    },
    {
      command: `${Process.executablePath()} test -w broadcast --bin ./node.py --virtual-time`,
      description: "A minute of few requests in seconds, and the same run every time"
    },
    {
      command: `${Process.executablePath()} test -w g-set --bin ./node -- --loud`,
      description: "Arguments after -- go to the nodes"
    },
    {
      command: `${Process.executablePath()} test -w g-set --bin ./node --vary k=2,4 -- -k {k}`,
      description: "Two values of the node's own flag, compared on the same requests"
    }
  ])
)
